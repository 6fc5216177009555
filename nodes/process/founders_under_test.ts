/** For tests: node processes that are started with `--peers`, and have no cluster at first. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { ENVELOPE_HEADER, JSON_LINES, PROTOCOL_VERSION } from "../rpc/messages.ts";
import { CERT } from "../rpc/testing/certificates.ts";
import { askCluster } from "./ask_peers.ts";
import { freePorts } from "../system/ports.ts";

const PROGRAM = await nodeProgram();
const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
const ADMIN = fileURLToPath(new URL("../../cli/admin.ts", import.meta.url));
export const SECRET = "the-secret-of-this-test";
export const FOUNDERS = ["n1", "n2", "n3"];

class NodeProcess {
  log = "";
  readonly ended: Promise<number>;
  private hasEnded = false;

  constructor(private readonly child: Deno.ChildProcess) {
    const reading = [child.stdout, child.stderr].map(async (output) => {
      for await (const text of output.pipeThrough(new TextDecoderStream())) this.log += text;
    });
    child.status.then(() => this.hasEnded = true);
    this.ended = Promise.all(reading).then(async () => (await child.status).code);
  }

  async says(pattern: RegExp): Promise<void> {
    await until(`${pattern}`, () => pattern.test(this.log)).catch(() => match(this.log, pattern));
  }

  async kill(): Promise<void> {
    if (!this.hasEnded) this.child.kill("SIGKILL");
    await this.ended;
  }
}

class Nodes {
  readonly urls: Record<string, string> = {};
  readonly running = new Map<string, NodeProcess>();

  constructor(readonly directory: string, private readonly scheme: string) {
    this.move([...FOUNDERS, "n4"]);
  }

  move(ids: readonly string[]): void {
    const ports = freePorts("127.0.0.1", ids.length);
    ids.forEach((id, i) => this.urls[id] = `${this.scheme}://127.0.0.1:${ports[i]}`);
  }

  list(ids = FOUNDERS): string {
    return ids.map((id) => `${id}=${this.urls[id]}`).join(",");
  }

  /** Starts a node. The settings that all nodes share are passed as environment variables. */
  start(id: string, args: readonly string[] = [], env: Record<string, string> = {}): NodeProcess {
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", `--config=${CONFIG}`, PROGRAM, "--id", id, ...args],
      env: {
        DYNAMO_PEERS: this.list(),
        DYNAMO_KV: this.store(id),
        DYNAMO_SECRET: SECRET,
        DYNAMO_GOSSIP_INTERVAL_MS: "100",
        DYNAMO_PARTITIONS: "8",
        DYNAMO_PORT: "tcp://127.0.0.1:9101",
        ...env,
      },
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.running.set(id, new NodeProcess(child));
    return this.running.get(id)!;
  }

  async startAll(ids = FOUNDERS, args: readonly string[] = []): Promise<void> {
    await Promise.all(ids.map((id) => this.start(id, args).says(READY)));
  }

  /** Starts the founders, and creates their cluster, unless they find one. */
  async create(ids = FOUNDERS, args: readonly string[] = []): Promise<void> {
    const client = new ClusterClient({ secret: SECRET, fetch: directFetch(CERT) });
    await client.initDuring(this.urls.n1!, this.startAll(ids, args));
  }

  store(id: string): string {
    return `${this.directory}/${id}/node.sqlite3`;
  }

  async kill(...ids: string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.running.get(id)?.kill()));
  }

  async wipe(id: string): Promise<void> {
    await this.kill(id);
    await Deno.remove(`${this.directory}/${id}`, { recursive: true });
  }

  async status(
    id: string,
    path: string,
    init: { method?: string; body?: string } = {},
  ): Promise<number> {
    const response = await directFetch(CERT)(`${this.urls[id]}${path}`, init);
    await response.arrayBuffer();
    return response.status;
  }

  async isClaimed(id: string): Promise<boolean> {
    return (await (await directFetch(CERT)(`${this.urls[id]}/status`, {})).json()).claimed;
  }

  /** Runs `dynamo admin` against a node, and returns what it prints, followed by its exit code. */
  async admin(id: string, ...verb: string[]): Promise<string> {
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", `--config=${CONFIG}`, ADMIN, ...verb, "--url", this.urls[id]!],
      env: { DYNAMO_SECRET: SECRET, COLUMNS: "100" },
    }).output();
    const decoder = new TextDecoder();
    return `${decoder.decode(stdout)}${decoder.decode(stderr)}exit ${code}`;
  }

  /** Starts the founders, and waits until each of them has heard that no other has a cluster. */
  async startWaiting(): Promise<void> {
    await Promise.all(
      FOUNDERS.map((id) => this.start(id).says(/no node of --peers has a cluster/)),
    );
  }

  async cluster(id: string) {
    const answer = await askCluster(this.urls[id]!, { secret: SECRET, ca: CERT });
    ok(answer.kind === "cluster", JSON.stringify(answer));
    return answer;
  }

  /** Opens a stream to a waiting node as the member n4 does, unless `changes` say otherwise. */
  async callAsN4(id: string, changes: object = {}, secret = SECRET): Promise<void> {
    const n4 = { protocol: PROTOCOL_VERSION, cluster: "dynamo", sender: "n4", incarnation: 1 };
    const headers = {
      "authorization": `Bearer ${secret}`,
      "content-type": JSON_LINES,
      [ENVELOPE_HEADER]: JSON.stringify({ ...n4, to: id, url: this.urls.n4, ...changes }),
    };
    const init = { method: "POST", headers, body: "" };
    const response = await directFetch(CERT)(`${this.urls[id]}/rpc`, init);
    await response.arrayBuffer();
    equal(response.status, 503);
  }

  /** Founds a cluster that n4 joins. Returns its configuration. */
  async foundAndGrow(): Promise<InitialClusterConfig> {
    await Promise.all([this.create(), this.startN4().says(/is admitted;/)]);
    await until("the join to end", async () => {
      const client = new ClusterClient({ secret: SECRET, fetch: directFetch(undefined) });
      return (await client.transfers(this.urls.n4!)).left === 0;
    });
    return (await this.cluster("n4")).initialConfig;
  }

  startN4(): NodeProcess {
    return this.start("n4", ["--url", this.urls.n4!]);
  }

  /** Waits until n4 reaches every founder as a member of the cluster with this configuration. */
  async untilFoundersAreBack(initialConfig: InitialClusterConfig): Promise<void> {
    for (const id of FOUNDERS) {
      await until(`${id} to be back`, async () => {
        const answer = await askCluster(this.urls[id]!, { secret: SECRET, ca: CERT });
        return answer.kind === "cluster" && isDeepStrictEqual(answer.initialConfig, initialConfig);
      });
    }
    await until("a put to reach all owners", async () => {
      const puts = ["a", "b", "c", "d"].map((key) => this.status("n4", `/kv/${key}?w=3&pw=3`, PUT));
      return (await Promise.all(puts)).every((status) => status === 200);
    });
  }

  /** Asserts that every founder has the same configuration, and serves with all three copies. */
  async requireOneCluster(): Promise<void> {
    const first = await this.cluster("n1");
    for (const id of FOUNDERS) {
      deepEqual((await this.cluster(id)).initialConfig, first.initialConfig);
      const isWhole = async () => await this.status(id, "/kv/unwritten?r=3&pr=3") === 404;
      await until(`${id} to read three copies`, isWhole);
    }
  }
}

export const READY = /"ready":true/;
export const PUT = { method: "PUT", body: "value" };

export function test(name: string, use: (nodes: Nodes) => Promise<void>, scheme = "http"): void {
  Deno.test(name, () =>
    withDirectory(async (directory) => {
      const nodes = new Nodes(directory, scheme);
      await use(nodes).finally(() => nodes.kill(...nodes.running.keys()));
    }));
}
