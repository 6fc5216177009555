/**
 * The benchmark's load on one store: keep-alive connections, and the store's own dialect. Runs in a
 * Web Worker (`load_worker.ts`).
 *
 * What is sent next and how it is counted is `wall_clock_load.ts`, as everywhere. Measured against
 * a server that does nothing, a request takes the generator 9 µs of CPU time either way.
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

/** Puts write new keys. Overwrites replace the version that the last put of the key has written. */
export type BenchOperation = "put" | "overwrite" | "get";
/** The API of a store. `multiplex` is ours, with waiting calls sent together. */
export type Dialect = "dynamo" | "multiplex" | "etcd";

export interface BenchLoad {
  readonly dialect: Dialect;
  readonly operation: BenchOperation;
  /** `host:port` of each node. Clients are distributed evenly. */
  readonly hosts: readonly string[];
  readonly clients: number;
  /**
   * Keys are this prefix and a number. Gets read the first `keys` of them, and overwrites replace them in
   * turn.
   */
  readonly prefix: string;
  readonly keys: number;
  /** The number of this worker's first new key, and the distance to its next one. */
  readonly firstKey: number;
  readonly stride: number;
  readonly valueBytes: number;
  readonly durationMs: number;
  /** Ends the load after this many operations. */
  readonly countMost?: number;
  /** The contexts that earlier puts returned, by key: overwrites need them. Left out: none are kept. */
  readonly contexts?: Contexts;
  readonly seed: string;
}

export type Contexts = ReadonlyMap<string, string>;

export interface LoadOutcome {
  readonly ok: number;
  readonly failed: number;
  readonly elapsedMs: number;
  readonly latencies: RecorderSnapshot;
  /** The first failure. */
  readonly failure: string | null;
  /** Those of the load, and of its own puts. */
  readonly contexts: Contexts;
}

/** Carries out the load's operation on a key. Resolves with the failure, or with null. */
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
    count: load.countMost ?? COUNT_MAX,
    durationMs: load.durationMs,
    keys: operation === "get" ? uniform(load.keys, { prefix }) : inOrder({
      prefix,
      first,
      stride,
      ...(load.operation === "put" ? {} : { end: load.keys }),
    }),
    // The client makes the value.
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

/** Each client has a connection of its own, unless they share batches. */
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
    // Few clients ask the same nodes as they do without batches.
    const batcher = new Batcher(load.hosts.slice(0, load.clients), data, open);
    return spread([(key: string) => batcher.call(key)], load.clients);
  }
  const opened = await Promise.all(spread(load.hosts, load.clients).map(open));
  return opened.map((connection) => (key) => callAlone(connection, key, data));
}

/**
 * The clients of a member share one connection, as they do in etcd's own client. The messages are
 * those of etcd's `rpc.proto`: field 1 of a request is the key, and field 2 of a put is the value.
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
      // All requested keys exist, so field 2 with what was found must follow the short header.
      return beginning[2 + (beginning[1] ?? 0)] === tagOf(2) ? null : `'${key}' was not found`;
    };
  }));
  return spread(members, load.clients);
}

/** The first byte of a protobuf field that has a length. */
const tagOf = (field: number): number => field << 3 | 2;

function protobufField(field: number, text: string): Uint8Array[] {
  const head = [tagOf(field)];
  let length = text.length;
  for (; length >= 128; length >>= 7) head.push(length & 127 | 128);
  return [Uint8Array.of(...head, length), Buffer.from(text, "latin1")];
}

/** `length` items that take turns. */
function spread<T>(items: readonly T[], length: number): T[] {
  return Array.from({ length }, (_, i) => items[i % items.length] as T);
}

function addressOf(host: string): [hostname: string, port: number] {
  const { hostname, port } = new URL(`http://${host}`);
  return [hostname, Number(port)];
}
