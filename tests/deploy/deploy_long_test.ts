/**
 * Tests that the command lines and variables in `deploy/` start a working cluster. The nodes run as
 * plain processes, from the package that the Dockerfile's own install command installs. Each node
 * gets a loopback address, and a directory that its paths are mapped into.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { freePorts } from "../../nodes/system/ports.ts";
import {
  composeLaunches,
  deployFile,
  type Launch,
  linesAfter,
  podLaunch,
  statefulSet,
  unitLaunch,
} from "./deploy_files.ts";
import { fingerprintOf, outputOf, packed } from "../package/installed_package.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { runTask, type Task } from "../support/new_machine.ts";

const SECRET = "a-secret-of-tests";
const TOKEN = "a-token-of-tests";
const PREFIX = "/opt/dynamo";
/** A path at which no directory can be created, as on a read-only root file system. */
const UNWRITABLE = "/proc/none";

/** The machines of one cluster. Nodes are named by their index in `launches`. */
class Machines implements AsyncDisposable {
  private readonly port = freePorts("127.0.0.1", 1)[0];
  private readonly tasks = new Map<number, Task>();
  private readonly client: Deno.HttpClient;

  /** `root` is the directory that holds the installed package and the credentials. */
  constructor(
    private readonly root: string,
    private readonly launches: readonly Launch[],
    private readonly scheme = "http",
  ) {
    const caCerts = [Deno.readTextFileSync(join(root, "cert.pem"))];
    this.client = Deno.createHttpClient({ caCerts, poolMaxIdlePerHost: 0 });
  }

  url(node: number): string {
    return `${this.scheme}://${addressOf(node)}:${this.port}`;
  }

  /**
   * Replaces the hosts, the port and the paths in one of the node's arguments or variables with
   * local ones.
   */
  mapped(node: number, text: string): string {
    const own = text.replaceAll(/\b(0\.0\.0\.0|127\.0\.0\.1)\b/g, addressOf(node));
    return this.launches
      .reduce((each, { host }, i) => each.replaceAll(`//${host}:`, `//${addressOf(i)}:`), own)
      .replaceAll(":9101", `:${this.port}`)
      .replace(/^\/data|^\/var\/lib\/dynamo/, join(this.root, `${this.launches[node]?.host}`))
      .replace(/^\/etc\/dynamo/, this.root)
      .replace(PREFIX, join(this.root, "prefix"))
      .replace("$PATH", Deno.env.get("PATH") ?? "");
  }

  start(node: number): void {
    const { command, env } = this.launches[node] ?? assert.fail();
    const variables = Object.entries({
      ...env,
      DYNAMO_DRAIN_MS: "0",
      HOME: UNWRITABLE,
      TMPDIR: UNWRITABLE,
    })
      .map(([name, value]) => `${name}=${this.mapped(node, value)}`);
    const args = ["-i", ...variables, ...command.map((word) => this.mapped(node, word))];
    this.tasks.set(node, runTask("env", { args, cwd: "/", env: {} }));
  }

  /** Signals only the node's top process, as a container engine or systemd would. */
  signal(node: number, signal: Deno.Signal): void {
    Deno.kill(this.tasks.get(node)?.pid ?? assert.fail(), signal);
  }

  async stop(node: number): Promise<void> {
    this.signal(node, "SIGTERM");
    const task = this.tasks.get(node) ?? assert.fail();
    assert.equal((await task.ended).code, 0, task.stderr());
  }

  async call(node: number, path: string, init: RequestInit = {}): Promise<[number, string]> {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const answer = await fetch(this.url(node) + path, { headers, client: this.client, ...init });
    return [answer.status, await answer.text()];
  }

  async untilOk(node: number, path: string): Promise<void> {
    const isOk = () => this.call(node, path).then(([status]) => status === 200, () => false);
    await until(`${path} of node ${node} answers 200`, isOk)
      .catch((error) => assert.fail(`${error.message}\n${this.tasks.get(node)?.stderr()}`));
  }

  /** Writes a key using the token, restarts one node, and reads the key from all three replicas. */
  async assertServes(): Promise<void> {
    for (const node of [0, 1, 2]) await this.untilOk(node, "/ready?quorum");
    const put = { method: "PUT", body: "hello" };
    assert.equal((await this.call(0, "/kv/greeting", { ...put, headers: {} }))[0], 401);
    assert.equal((await this.call(0, "/kv/greeting", put))[0], 200);
    await this.stop(2);
    this.start(2);
    await this.untilOk(2, "/kv/greeting?r=3");
    assert.deepEqual(await this.call(2, "/kv/greeting"), [200, "hello"]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    await Promise.all([...this.tasks.values()].map((task) => task.end()));
  }
}

const addressOf = (node: number): string => `127.0.0.${node + 2}`;

async function setUp(root: string): Promise<void> {
  const [installing] = linesAfter("RUN npm pack && ", deployFile("Dockerfile"));
  assert.ok(installing !== undefined, "the container must have what `npm pack` makes");
  const { file } = await packed();
  await outputOf(dirname(file), "sh", "-c", installing.replace(PREFIX, join(root, "prefix")));
  await Deno.writeTextFile(join(root, "secret"), SECRET);
  await Deno.writeTextFile(join(root, "token"), TOKEN);
  const request =
    "req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=test " +
    "-addext basicConstraints=CA:FALSE " +
    `-addext subjectAltName=${[0, 1, 2].map((node) => `IP:${addressOf(node)}`)}`;
  await outputOf(root, "openssl", ...request.split(" "));
}

async function runCompose(root: string): Promise<void> {
  const launches = composeLaunches({ DYNAMO_SECRET: SECRET, DYNAMO_KV_TOKEN: TOKEN });
  await using machines = new Machines(root, launches);
  const [program = "", ...args] = launches[0]?.healthcheck ?? [];
  const check = () => outputOf(root, program, ...args.map((word) => machines.mapped(0, word)));
  machines.start(0);
  await machines.untilOk(0, "/health");
  await assert.rejects(check());
  machines.start(1);
  machines.start(2);
  await machines.assertServes();
  await check();
}

async function runUnit(root: string): Promise<void> {
  await using machines = new Machines(root, ["n1", "n2", "n3"].map(unitLaunch), "https");
  for (const node of [0, 1, 2]) machines.start(node);
  await machines.untilOk(0, "/ready");
  machines.signal(0, "SIGHUP");
  await machines.assertServes();
  await machines.stop(0);
}

async function runPods(root: string): Promise<void> {
  const [container] = statefulSet().spec.template.spec.containers;
  await using machines = new Machines(root, [0, 1, 2, 3].map(podLaunch));
  // A pod that waits for its peers must not be restarted, and must get no clients.
  machines.start(1);
  await machines.untilOk(1, container.startupProbe.httpGet.path);
  await machines.untilOk(1, container.livenessProbe.httpGet.path);
  assert.equal((await machines.call(1, container.readinessProbe.httpGet.path))[0], 503);
  machines.start(0);
  machines.start(2);
  await machines.assertServes();

  machines.start(3);
  await machines.untilOk(3, container.readinessProbe.httpGet.path);
  await until("the fourth pod is a member", async () => {
    return JSON.parse((await machines.call(3, "/status"))[1]).memberStatus === "member";
  });
  assert.deepEqual(await machines.call(3, "/kv/greeting"), [200, "hello"]);

  // Imitate a rollout: each new pod must pass its readiness probe, and then serve.
  const probe = container.readinessProbe.httpGet.path;
  for (const pod of [3, 2, 1, 0]) {
    await machines.stop(pod);
    machines.start(pod);
    await machines.untilOk(pod, probe);
    assert.deepEqual(await machines.call(pod, "/kv/greeting"), [200, "hello"]);
  }

  // A pod that starts without peers must block a rollout, and a pod that has already served must
  // stay in the Service.
  await Promise.all([0, 1, 2].map((pod) => machines.stop(pod)));
  await until(
    "no quorum is left",
    async () => (await machines.call(3, "/ready?quorum"))[0] === 503,
  );
  assert.equal((await machines.call(3, probe))[0], 200);
  await machines.stop(3);
  machines.start(0);
  await machines.untilOk(0, container.livenessProbe.httpGet.path);
  assert.equal((await machines.call(0, probe))[0], 503);
  for (const pod of [1, 2, 3]) machines.start(pod);
  for (const pod of [0, 1, 2, 3]) await machines.untilOk(pod, probe);
}

Deno.test("deploy: the files' command lines and variables make clusters", (t) =>
  withDirectory(async (root) => {
    await setUp(root);
    const installed = fingerprintOf(join(root, "prefix"));
    await t.step("Compose", () => runCompose(root));
    await t.step("systemd, with TLS and a reload", () => runUnit(root));
    await t.step("Kubernetes, with a fourth pod, a rollout and an outage", () => runPods(root));
    assert.equal(fingerprintOf(join(root, "prefix")), installed);
  }));
