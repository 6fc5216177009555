/**
 * Counts the instructions of requests on three nodes, from the HTTP request to the store.
 *
 * The cost of a request depends on how many others share its commit and its writes to peers. So the
 * requests are sent in *waves*, one request for each client, and only one node runs at a time,
 * until it is idle. That forms the same batches in every run. In a *round*, each node runs once. A
 * *step* advances the nodes' clocks and then runs a round.
 */
import { join } from "node:path";
import { HttpConnection, httpRequest } from "../../../cli/bench/http_connection.ts";
import type { BenchOperation } from "../../../cli/bench/load.ts";
import { callAlone, type CallData, callTogether } from "../../../cli/bench/node_calls.ts";
import { OPERATIONS } from "../../../cli/bench/rounds.ts";
import { onStopSignal } from "../../../cli/bench/stop_signal.ts";
import { ClusterClient } from "../../../cluster/client/cluster_client.ts";
import { freePorts } from "../../../nodes/system/ports.ts";
import { bundledNode } from "../checkouts.ts";
import { CountedNode, SECRET } from "./counted_node.ts";

interface Load {
  readonly clients: number;
  /**
   * The number of waves per step of the clock, chosen to match the request rate of real nodes on
   * two cores.
   */
  readonly wavesInStep: number;
  /** The number of clock steps for which each operation runs in one pass. */
  readonly steps: number;
  /** True if each node gets its share of a wave as one batch request. */
  readonly isBatched?: true;
}

const HOST = "127.0.0.1";
const IDS = ["n1", "n2", "n3"];
/**
 * Flags that turn off anti-entropy and the scrub, which are rare and long and would distort a count
 * at random. The Merkle trees are still maintained.
 */
const RARE_JOBS_OFF = ["--anti-entropy-interval-ms", "600000", "--scrub-interval-ms", "0"];
const VALUE = "v".repeat(100);
/** The nodes' clocks advance in steps of this many milliseconds. */
const STEP_MS = 16;
/**
 * A wave that is unanswered after this many rounds must be waiting for a timer, so the clocks
 * advance.
 */
const ROUNDS_MAX = 20;
const CLIENTS_MAX = 64;
const LOADS: readonly Load[] = [
  { clients: CLIENTS_MAX, wavesInStep: 1, steps: 40 },
  { clients: 1, wavesInStep: 8, steps: 32 },
];
const BATCHES: Load = { clients: CLIENTS_MAX, wavesInStep: 1, steps: 40, isBatched: true };
/**
 * The number of passes over all operations. Only the last is counted; the others let V8 compile the
 * code.
 */
const PASSES = 3;

/**
 * Returns the instructions per operation, summed over all nodes, keyed by a name such as "put, 64
 * at a time". The map is empty if `isBatched` is true and the checkout has no batch requests.
 */
export async function countRequests(
  checkout: string,
  isBatched: boolean,
): Promise<Map<string, number>> {
  const program = await bundledNode(checkout);
  await using cleanUp = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "dynamo-count-" });
  cleanUp.defer(() => Deno.remove(directory, { recursive: true }));
  const cluster = cleanUp.adopt(new CountedCluster(), (cluster) => cluster.close());
  // A stopped node would outlive this process, so a signal kills the nodes. The count then fails
  // and cleans up.
  cleanUp.use(onStopSignal(() => cluster.endNodes()));
  await cluster.start(checkout, program, directory);
  const counts = new Map<string, number>();
  if (isBatched && !await cluster.takesBatches()) return counts;
  for (const load of isBatched ? [BATCHES] : LOADS) {
    for (let pass = 0; pass < PASSES; pass++) {
      for (const operation of OPERATIONS) {
        const before = await cluster.count();
        const requests = await cluster.run(operation, load, `${load.clients}-${pass}`);
        const each = (await cluster.count() - before) / requests;
        counts.set(
          `${operation}, ${load.clients} at a time${isBatched ? ", in batches" : ""}`,
          each,
        );
      }
    }
  }
  return counts;
}

class CountedCluster {
  private readonly nodes: CountedNode[] = [];
  /**
   * The clients' connections. They are used in turn, so that each node coordinates a third of the
   * requests.
   */
  private readonly clients: HttpConnection[] = [];
  private requests = 0;
  private readonly contexts = new Map<string, string>();

  async start(checkout: string, program: string, directory: string): Promise<void> {
    const ports = freePorts(HOST, IDS.length);
    const peers = IDS.map((id, i) => `${id}=http://${HOST}:${ports[i]}`).join(",");
    for (const id of IDS) {
      const flags = ["--id", id, "--peers", peers, "--kv", join(directory, id), "--seed", "count"];
      this.nodes.push(new CountedNode(checkout, [program, ...flags, ...RARE_JOBS_OFF]));
    }
    const untilReady = async () => {
      while (!this.nodes.every(({ isReady }) => isReady)) await this.step();
    };
    await new ClusterClient({ secret: SECRET }).initDuring(
      `http://${HOST}:${ports[0]}`,
      untilReady(),
    );
    for (let i = 0; i < CLIENTS_MAX; i++) {
      const port = ports[i % ports.length] as number;
      this.clients.push(await HttpConnection.open(HOST, port));
      await this.step();
    }
  }

  async takesBatches(): Promise<boolean> {
    const client = this.clients[0] as HttpConnection;
    const { status } = await this.wave(client.exchange(httpRequest("POST", "/kv", client.host)));
    return status !== 404 && status !== 405;
  }

  /**
   * Runs one pass of `operation`, and returns the number of requests sent. Overwrites and gets use
   * the keys that the puts with the same `prefix` wrote.
   */
  async run(operation: BenchOperation, load: Load, prefix: string): Promise<number> {
    const data = operation === "get"
      ? { value: null, contexts: null }
      : { value: VALUE, contexts: this.contexts };
    const waves = load.steps * load.wavesInStep;
    for (let wave = 0; wave < waves; wave++) {
      const keys = Array.from({ length: load.clients }, (_, i) => `${prefix}-${wave}-${i}`);
      const failures = await this.wave(
        load.isBatched ? this.sendBatched(keys, data) : this.sendSingly(keys, data),
      );
      const failure = failures.find((each) => each !== null);
      if (failure !== undefined) throw new Error(`A call to ${operation} failed: ${failure}`);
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
    for (const connection of this.clients) connection.close();
    await this.endNodes();
  }

  async endNodes(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  /**
   * Runs the nodes until they have answered the requests that were just sent, and have finished the
   * work that follows from them.
   */
  private async wave<T>(answers: Promise<T>): Promise<T> {
    let isAnswered = false;
    answers.catch(() => {}).finally(() => isAnswered = true);
    // This pause lets the requests reach the sockets before any node runs.
    await new Promise((resolve) => setTimeout(resolve, 1));
    for (let rounds = 1; !isAnswered; rounds++) {
      await (rounds <= ROUNDS_MAX ? this.round() : this.step());
    }
    // One more round is needed, because the third replica may not have answered yet.
    await this.round();
    return await answers;
  }

  private async step(): Promise<void> {
    for (const node of this.nodes) await node.pass(STEP_MS);
    await this.round();
  }

  private async round(): Promise<void> {
    for (const node of this.nodes) await node.turn();
  }

  private sendSingly(keys: readonly string[], data: CallData): Promise<(string | null)[]> {
    const next = () => this.clients[this.requests++ % CLIENTS_MAX] as HttpConnection;
    return Promise.all(keys.map((key) => callAlone(next(), key, data)));
  }

  private async sendBatched(keys: readonly string[], data: CallData): Promise<(string | null)[]> {
    const failures: (string | null)[] = [];
    await Promise.all(
      this.clients.slice(0, IDS.length).map((client, node) => {
        const share = keys.filter((_, i) => i % IDS.length === node);
        return callTogether(client, share, data, (_, failure) => failures.push(failure));
      }),
    );
    return failures;
  }
}
