/**
 * Generates the benchmark's load on one store, over keep-alive connections and in that store's own
 * API. This code runs in a Web Worker (`load_worker.ts`).
 *
 * `wall_clock_load.ts` chooses the next operation and counts the results, as it does for every load
 * on real processes. That costs nothing measurable: with or without it, a request takes the
 * generator 9 µs of CPU time.
 */
import { Buffer } from "node:buffer";
import type { RecorderSnapshot } from "../../lib/stats/histogram.ts";
import { inOrder, uniform } from "../../lib/random/keys.ts";
import { COUNT_MAX } from "../../lib/experiments/workload/load.ts";
import type { Tally } from "../../lib/experiments/workload/tally.ts";
import { runLoad } from "../../lib/experiments/workload/wall_clock_load.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { Batcher } from "./batcher.ts";
import { GrpcConnection } from "./grpc_connection.ts";
import { HttpConnection } from "./http_connection.ts";
import { callAlone } from "./node_calls.ts";

/**
 * The kinds of operation to measure. A `put` writes a new key. An `overwrite` replaces the version
 * that the key's last put has written.
 */
export type BenchOperation = "put" | "overwrite" | "get";
/**
 * The API through which the load reaches a store. `multiplex` is this store's API with concurrent
 * calls sent in batches.
 */
export type Dialect = "dynamo" | "multiplex" | "etcd";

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

export async function runBenchLoad(load: BenchLoad): Promise<LoadOutcome> {
  using connections = new DisposableStack();
  const contexts = new Map(load.contexts);
  const idle = load.dialect === "etcd"
    ? await etcdClients(load, connections)
    : await dynamoClients(load, connections, contexts);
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
  return { ok, failed, elapsedMs, latencies: latency.snapshot(), failure, contexts };
}

/**
 * Opens the load's clients for this store. Each has its own connection, except with `multiplex`,
 * where all share one batcher.
 */
async function dynamoClients(
  load: BenchLoad,
  connections: DisposableStack,
  contexts: Map<string, string>,
): Promise<Client[]> {
  const data = {
    value: load.operation === "get" ? null : "v".repeat(load.valueBytes),
    contexts: load.contexts === undefined ? null : contexts,
  };
  const open = async (host: string) =>
    connections.adopt(await HttpConnection.open(...addressOf(host)), (each) => each.close());
  if (load.dialect === "multiplex") {
    // With fewer clients than nodes, the batches go only to the nodes that those clients would use
    // without batching.
    const batcher = new Batcher(load.hosts.slice(0, load.clients), data, open);
    return spread([(key: string) => batcher.call(key)], load.clients);
  }
  const opened = await Promise.all(spread(load.hosts, load.clients).map(open));
  return opened.map((connection) => (key) => callAlone(connection, key, data));
}

/**
 * Opens the load's clients for etcd. The clients of one member share a connection, as they do in
 * etcd's own client. The messages follow etcd's `rpc.proto`: field 1 of a request is the key, and
 * field 2 of a put is the value.
 */
async function etcdClients(load: BenchLoad, connections: DisposableStack): Promise<Client[]> {
  const isPut = load.operation !== "get";
  const path = `/etcdserverpb.KV/${isPut ? "Put" : "Range"}`;
  const value = isPut ? protobufField(2, "v".repeat(load.valueBytes)) : [];
  const members = await Promise.all(load.hosts.map(async (host): Promise<Client> => {
    const connection = await GrpcConnection.open(...addressOf(host), path);
    connections.defer(() => connection.close());
    return async (key) => {
      const { failure, beginning } = await connection.call([...protobufField(1, key), ...value]);
      if (failure !== null || isPut) return failure;
      // Every requested key exists, so the response must have field 2 (the found keys) right after
      // its short header field.
      return beginning[2 + (beginning[1] ?? 0)] === tagOf(2) ? null : `'${key}' was not found`;
    };
  }));
  return spread(members, load.clients);
}

/** Returns the tag byte of a length-delimited protobuf field. */
const tagOf = (field: number): number => field << 3 | 2;

function protobufField(field: number, text: string): Uint8Array[] {
  const head = [tagOf(field)];
  let length = text.length;
  for (; length >= 128; length >>= 7) head.push(length & 127 | 128);
  return [Uint8Array.of(...head, length), Buffer.from(text, "latin1")];
}

/** Returns a list of `length` elements that repeats `items` round-robin. */
function spread<T>(items: readonly T[], length: number): T[] {
  return Array.from({ length }, (_, i) => items[i % items.length] as T);
}

function addressOf(host: string): [hostname: string, port: number] {
  const { hostname, port } = new URL(`http://${host}`);
  return [hostname, Number(port)];
}
