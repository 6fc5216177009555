/**
 * Counts the instructions of requests on three nodes, from the HTTP request to the store.
 *
 * What a request costs depends on how many others share its commit and its writes to peers. So requests
 * come in waves, and only one node runs at a time, until it has nothing left to do. That makes the same
 * batches in every run.
 */
import { join } from "node:path";
import { HttpConnection, httpRequest } from "../../../cli/bench/http_connection.ts";
import type { BenchOperation } from "../../../cli/bench/load.ts";
import { OPERATIONS } from "../../../cli/bench/rounds.ts";
import { onStopSignal } from "../../../cli/bench/stop_signal.ts";
import { freePorts } from "../../../nodes/system/ports.ts";
import { bundledNode } from "../checkouts.ts";
import { CountedNode } from "./counted_node.ts";

interface Load {
  readonly clients: number;
  /** So many waves give about the rate of real nodes on two cores. */
  readonly wavesInStep: number;
  /** The length of a pass of one operation. */
  readonly steps: number;
}

const HOST = "127.0.0.1";
const IDS = ["n1", "n2", "n3"];
/** These jobs are rare and long, and would fall into a count by chance. The trees are still kept. */
const RARE_JOBS_OFF = ["--anti-entropy-interval-ms", "600000", "--scrub-interval-ms", "0"];
const VALUE = { contentType: "application/octet-stream", text: "v".repeat(100) };
/** The nodes' time passes in steps of this length. */
const STEP_MS = 16;
/** A wave that takes more rounds waits for a timer, so time must pass. */
const ROUNDS_MAX = 20;
const CLIENTS_MAX = 64;
const LOADS: readonly Load[] = [
  { clients: CLIENTS_MAX, wavesInStep: 1, steps: 40 },
  { clients: 1, wavesInStep: 8, steps: 32 },
];
/** Only the last pass over the operations is counted. In the others, V8 compiles them. */
const PASSES = 3;

/** The instructions of all nodes for one operation, by a name such as "put, 64 at a time". */
export async function countRequests(checkout: string): Promise<Map<string, number>> {
  const program = await bundledNode(checkout);
  await using cleanUp = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "dynamo-count-" });
  cleanUp.defer(() => Deno.remove(directory, { recursive: true }));
  const cluster = cleanUp.adopt(new CountedCluster(), (cluster) => cluster.close());
  // A node that stands still would outlive this process. Its end makes the count fail, and clean up.
  cleanUp.use(onStopSignal(() => cluster.endNodes()));
  await cluster.start(checkout, program, directory);
  const counts = new Map<string, number>();
  for (const load of LOADS) {
    for (let pass = 0; pass < PASSES; pass++) {
      for (const operation of OPERATIONS) {
        const before = await cluster.count();
        const requests = await cluster.run(operation, load, `${load.clients}-${pass}`);
        const each = (await cluster.count() - before) / requests;
        counts.set(`${operation}, ${load.clients} at a time`, each);
      }
    }
  }
  return counts;
}

interface Client {
  readonly host: string;
  readonly connection: HttpConnection;
}

class CountedCluster {
  private readonly nodes: CountedNode[] = [];
  /** They take turns, so that each node coordinates a third of the requests. */
  private readonly clients: Client[] = [];
  private requests = 0;
  private readonly contexts = new Map<string, string>();

  async start(checkout: string, program: string, directory: string): Promise<void> {
    const ports = freePorts(HOST, IDS.length);
    const peers = IDS.map((id, i) => `${id}=http://${HOST}:${ports[i]}`).join(",");
    for (const id of IDS) {
      const flags = ["--id", id, "--peers", peers, "--kv", join(directory, id), "--seed", "count"];
      this.nodes.push(new CountedNode(checkout, [program, ...flags, ...RARE_JOBS_OFF]));
    }
    while (!this.nodes.every(({ isReady }) => isReady)) await this.step();
    for (let i = 0; i < CLIENTS_MAX; i++) {
      const port = ports[i % ports.length] as number;
      const connection = await HttpConnection.open(HOST, port);
      this.clients.push({ host: `${HOST}:${port}`, connection });
      await this.step();
    }
  }

  /** Returns the number of requests. Overwrites and gets use the keys of the puts with the same prefix. */
  async run(operation: BenchOperation, load: Load, prefix: string): Promise<number> {
    const waves = load.steps * load.wavesInStep;
    for (let wave = 0; wave < waves; wave++) {
      const keys = Array.from({ length: load.clients }, (_, i) => `${prefix}-${wave}-${i}`);
      await this.wave(operation, keys);
      if (wave % load.wavesInStep === 0) await this.step();
    }
    return waves * load.clients;
  }

  async count(): Promise<number> {
    let sum = 0;
    for (const node of this.nodes) sum += await node.count();
    return sum;
  }

  async close(): Promise<void> {
    for (const { connection } of this.clients) connection.close();
    await this.endNodes();
  }

  async endNodes(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  /** Sends a request for each key at once, and lets the nodes finish all that follows from them. */
  private async wave(operation: BenchOperation, keys: readonly string[]): Promise<void> {
    let isAnswered = false;
    const answers = Promise.all(keys.map((key) => this.request(operation, key)));
    answers.catch(() => {}).finally(() => isAnswered = true);
    // The requests are written before a node runs.
    await new Promise((resolve) => setTimeout(resolve, 1));
    for (let rounds = 1; !isAnswered; rounds++) {
      await (rounds <= ROUNDS_MAX ? this.round() : this.step());
    }
    await answers;
    // The third replica may not have answered yet.
    await this.round();
  }

  private async step(): Promise<void> {
    for (const node of this.nodes) await node.pass(STEP_MS);
    await this.round();
  }

  private async round(): Promise<void> {
    for (const node of this.nodes) await node.turn();
  }

  private async request(operation: BenchOperation, key: string): Promise<void> {
    const { host, connection } = this.clients[this.requests++ % CLIENTS_MAX] as Client;
    const context = this.contexts.get(key);
    const headers = context === undefined ? {} : { "X-Dynamo-Context": context };
    const { status } = await connection.exchange(
      operation === "get"
        ? httpRequest("GET", `/kv/${key}`, host)
        : httpRequest("PUT", `/kv/${key}`, host, VALUE, headers),
    );
    if (status !== 200) throw new Error(`The ${operation} of ${key} failed: ${connection.body()}`);
    this.contexts.set(key, connection.header("x-dynamo-context") ?? "");
  }
}
