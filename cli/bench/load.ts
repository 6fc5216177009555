/**
 * Generates the benchmark's load on one store, over keep-alive connections and in that store's own
 * API. This code runs in a Web Worker (`load_worker.ts`).
 *
 * `wall_clock_load.ts` chooses the next operation and counts the results, as it does for every load
 * on real processes. That costs nothing measurable: with or without it, a request takes the
 * generator 9 µs of CPU time.
 */
import type { RecorderSnapshot } from "../../lib/stats/histogram.ts";
import { inOrder, uniform } from "../../lib/random/keys.ts";
import { COUNT_MAX } from "../../lib/experiments/workload/load.ts";
import type { Tally } from "../../lib/experiments/workload/tally.ts";
import { runLoad } from "../../lib/experiments/workload/wall_clock_load.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { Batcher } from "./batcher.ts";
import { EtcdCalls } from "./etcd_calls.ts";
import { GrpcConnection } from "./grpc_connection.ts";
import { HttpConnection } from "./http_connection.ts";
import { callAlone, nodeReceiver } from "./node_calls.ts";

/**
 * The kinds of operation to measure. A `put` writes a new key. An `overwrite` replaces the version
 * that the key's last put has written.
 */
export type BenchOperation = "put" | "overwrite" | "get";
/**
 * The API through which the load reaches a store. `multiplex` is this store's API with concurrent
 * calls sent in batches, and `etcd-txn` is etcd's with such batches sent as transactions.
 */
export type Dialect = DynamoDialect | EtcdDialect;
export type DynamoDialect = "dynamo" | "multiplex";
export type EtcdDialect = "etcd" | "etcd-txn";

/** For each dialect, the dialect that sends single calls to the same store. */
export const SINGLE_DIALECTS: Readonly<Record<Dialect, Dialect>> = {
  dynamo: "dynamo",
  multiplex: "dynamo",
  etcd: "etcd",
  "etcd-txn": "etcd",
};

export interface BenchLoad {
  readonly dialect: Dialect;
  readonly operation: BenchOperation;
  /** `host:port` of each node. Clients are distributed evenly. */
  readonly hosts: readonly string[];
  readonly clients: number;
  /**
   * Each key is this prefix followed by a number. Gets read the first `keys` such keys, and
   * overwrites replace them in turn.
   */
  readonly prefix: string;
  readonly keys: number;
  /**
   * The number of this worker's first key to write. Each further key's number is `stride` higher.
   */
  readonly firstKey: number;
  readonly stride: number;
  readonly valueBytes: number;
  readonly durationMs: number;
  /** If set, the load ends after this many operations. */
  readonly countMax?: number;
  /**
   * The contexts that earlier puts returned, by key, which overwrites need. If absent, no contexts
   * are recorded.
   */
  readonly contexts?: Contexts;
  readonly seed: string;
}

export type Contexts = ReadonlyMap<string, string>;

export interface LoadOutcome {
  readonly ok: number;
  readonly failed: number;
  /** The number of batches that held the operations. A single call counts as a batch. */
  readonly batches: number;
  readonly elapsedMs: number;
  readonly latencies: RecorderSnapshot;
  /** The text of the first failure, or null if every operation has succeeded. */
  readonly failure: string | null;
  /** The contexts by key: those that the load was given, updated by its own puts. */
  readonly contexts: Contexts;
}

/**
 * Carries out the load's operation on one key. Resolves with the failure's text, or with null on
 * success.
 */
type Client = (key: string) => Promise<string | null>;

/** A client for each of the load's callers, or one batcher that they all share. */
type Senders = Client[] | Batcher;

export async function runBenchLoad(load: BenchLoad): Promise<LoadOutcome> {
  using connections = new DisposableStack();
  const contexts = new Map(load.contexts);
  const value = load.operation === "get" ? null : "v".repeat(load.valueBytes);
  const senders = SINGLE_DIALECTS[load.dialect] === "etcd"
    ? await etcdSenders(load, value, connections)
    : await dynamoSenders(load, value, connections, contexts);
  const isBatched = senders instanceof Batcher;
  const idle = isBatched ? spread([(key: string) => senders.call(key)], load.clients) : senders;
  const { prefix, firstKey: first, stride } = load;
  const operation = load.operation === "get" ? "get" : "put";
  let failure: string | null = null;
  const { tallies, elapsedMs } = await runLoad({
    mix: [{ operation, share: 1 }],
    arrivals: { kind: "closed", concurrency: load.clients },
    count: load.countMax ?? COUNT_MAX,
    durationMs: load.durationMs,
    keys: operation === "get" ? uniform(load.keys, { prefix }) : inOrder({
      prefix,
      first,
      stride,
      ...(load.operation === "put" ? {} : { end: load.keys }),
    }),
    // `runLoad` need not generate values, as each `Client` sends its own fixed value.
    valueBytes: 0,
    random: SeededRandom.from(load.seed),
    send: async (_, key) => {
      const client = idle.pop() as Client;
      const reason = await client(key);
      idle.push(client);
      failure ??= reason;
      return reason === null ? "ok" : "failed";
    },
  });
  const { ok, failed, latency } = tallies.get(operation) as Tally;
  const batches = isBatched ? senders.batches : ok + failed;
  return { ok, failed, batches, elapsedMs, latencies: latency.snapshot(), failure, contexts };
}

/** Connects to this store. Without batches, each client has its own connection. */
async function dynamoSenders(
  load: BenchLoad,
  value: string | null,
  connections: DisposableStack,
  contexts: Map<string, string>,
): Promise<Senders> {
  const data = { value, contexts: load.contexts === undefined ? null : contexts };
  const open = async (host: string) =>
    connections.adopt(await HttpConnection.open(...addressOf(host)), (each) => each.close());
  if (load.dialect === "multiplex") {
    const nodes = usedHosts(load).map((host) => nodeReceiver(() => open(host), data));
    return new Batcher(nodes, value?.length ?? 0);
  }
  const opened = await Promise.all(spread(load.hosts, load.clients).map(open));
  return opened.map((connection) => (key) => callAlone(connection, key, data));
}

/** Connects to etcd. All calls to one member share a connection, as in etcd's own client. */
async function etcdSenders(
  load: BenchLoad,
  value: string | null,
  connections: DisposableStack,
): Promise<Senders> {
  const members = await Promise.all(
    usedHosts(load).map(async (host) => {
      const connection = await GrpcConnection.open(...addressOf(host));
      connections.defer(() => connection.close());
      return new EtcdCalls(connection, value);
    }),
  );
  if (load.dialect === "etcd-txn") return new Batcher(members, value?.length ?? 0);
  return spread(members.map((member): Client => (key) => member.alone(key)), load.clients);
}

/**
 * Returns the nodes that get the load. With fewer clients than nodes, batches go only to the nodes
 * that those clients would use without batching.
 */
function usedHosts({ hosts, clients }: BenchLoad): readonly string[] {
  return hosts.slice(0, clients);
}

/** Returns a list of `length` elements that repeats `items` round-robin. */
function spread<T>(items: readonly T[], length: number): T[] {
  return Array.from({ length }, (_, i) => items[i % items.length] as T);
}

function addressOf(host: string): [hostname: string, port: number] {
  const { hostname, port } = new URL(`http://${host}`);
  return [hostname, Number(port)];
}
