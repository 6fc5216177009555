/**
 * Runs the nodes of the files in `deploy/` as plain processes, from the package that the
 * Dockerfile's own install command installs. Each node gets a loopback address, and a directory
 * that its paths are mapped into.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { freePorts } from "../../nodes/system/ports.ts";
import { outputOf, packed } from "../package/installed_package.ts";
import { runTask, type Task } from "../support/new_machine.ts";
import { until } from "../support/until.ts";
import { deployFile, type Launch, linesAfter } from "./deploy_files.ts";

export const SECRET = "a-secret-of-tests";
export const TOKEN = "a-token-of-tests";
const PREFIX = "/opt/dynamo";
/** A path at which no directory can be created, as on a read-only root file system. */
const UNWRITABLE = "/proc/none";

/** The machines of one cluster. Nodes are named by their index in `launches`. */
export class Machines implements AsyncDisposable {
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

  /** Returns the arguments with which `env` runs `command` as on the node's machine. */
  asOn(node: number, command: readonly string[]): string[] {
    const { env } = this.launches[node] ?? assert.fail();
    const variables = Object.entries({
      ...env,
      DYNAMO_DRAIN_MS: "0",
      HOME: UNWRITABLE,
      TMPDIR: UNWRITABLE,
    })
      .map(([name, value]) => `${name}=${this.mapped(node, value)}`);
    return ["-i", ...variables, ...command.map((word) => this.mapped(node, word))];
  }

  start(node: number): void {
    const args = this.asOn(node, this.launches[node]?.command ?? assert.fail());
    this.tasks.set(node, runTask("env", { args, cwd: "/", env: {} }));
  }

  /** Runs a command as on the node's machine, in the directory that holds the credentials. */
  run(node: number, command: readonly string[]): Promise<string> {
    return outputOf(this.root, "env", ...this.asOn(node, command));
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

  async untilLogged(node: number, text: string): Promise<void> {
    const task = this.tasks.get(node) ?? assert.fail();
    await until(`node ${node} logs ${text}`, () => (task.stdout() + task.stderr()).includes(text));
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

/** Installs the package in `root`, and writes the credentials there. */
export async function setUp(root: string): Promise<void> {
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
