/**
 * Stops a node as an operator does, and demands that no write which meets the stop is indeterminate.
 *
 * The clients of the load cannot show that, because they repeat a write whose outcome they do not know.
 * So this check has callers of its own, with the client library as the package ships it.
 */
import type { ContextToken, PutResult } from "../../lib/client/client.ts";
import { type ClusterConfig, timeoutMsMax } from "../../lib/dynamo/types/config.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { plural } from "../../lib/text/format.ts";
import { DynamoClient } from "../../nodes/client/mod.ts";
import type { HandStartedNode } from "./hand_started_node.ts";
import { waitAbout } from "./pacing.ts";
import { CheckFailure, errorOf } from "./probes.ts";

/** So many keep a write on its way at almost every instant. */
const BUSY_CALLERS = 64;
const PAUSING_CALLERS = 8;
/** The mean pause of a caller whose connections are mostly idle. */
const PAUSE_MS = 1_000;
/** Longer than a stop, so that a write which the node never answers ends with its connection. */
const TIMEOUT_MS = 20_000;
/**
 * A cluster that reaps quickly allows only a short timeout, which a busy machine can use up. A write
 * that has run for this share of it is not laid to the stop. A forwarded write gets nine tenths.
 */
const TIMED_OUT_SHARE = 0.8;

interface PlannedStop {
  readonly node: Pick<HandStartedNode, "stopAsPlanned">;
  /** The URLs of all nodes. */
  readonly nodes: readonly string[];
  readonly config: ClusterConfig;
  readonly random: SeededRandom;
  /** The beginning of keys that were never used. */
  readonly prefix: string;
  /** Whether the busy callers send batches. A node that waits for those would hide a cut single call. */
  readonly multiplex: boolean;
}

/** Throws {@link CheckFailure}. */
export async function stopUnderWrites(stop: PlannedStop): Promise<void> {
  const { node, nodes, config, random, prefix, multiplex } = stop;
  const results: PutResult[] = [];
  const over = new AbortController();
  let keys = 0;
  // With one acknowledgement, no write is indeterminate for lack of a quorum.
  const options = { w: 1, pw: 0, timeoutMs: Math.min(TIMEOUT_MS, timeoutMsMax(config)) };
  const noted = async (writing: Promise<PutResult>): Promise<PutResult> => {
    const startedMs = performance.now();
    const result = await writing;
    const isLate = performance.now() - startedMs >= TIMED_OUT_SHARE * options.timeoutMs;
    if (result.outcome === "ok" || !isLate) results.push(result);
    return result;
  };
  // A caller keeps to one key. New keys would leave thousands of hints and tombstones to later checks.
  const writerOf = (client: DynamoClient): () => Promise<void> => {
    const key = `${prefix}-${++keys}`;
    let context: ContextToken | null = null;
    return async () => {
      const put = await noted(client.put(key, "deleted at once", { ...options, context }));
      if (put.outcome === "ok") context = put.context;
      const deleted = await noted(client.delete(key, { ...options, context }));
      if (deleted.outcome === "ok") context = deleted.context;
    };
  };
  const repeat = async (client: DynamoClient, pauseMs: number): Promise<void> => {
    const write = writerOf(client);
    while (!over.signal.aborted) {
      await write();
      // Even a pause of 0 would keep the calls of a batch apart.
      if (pauseMs > 0) await waitAbout(pauseMs, random, over.signal);
    }
  };
  const busy = new DynamoClient({ nodes, multiplex });
  const pausing = Array.from({ length: PAUSING_CALLERS }, () => new DynamoClient({ nodes }));
  const callers = [
    ...Array.from({ length: BUSY_CALLERS }, () => repeat(busy, 0)),
    ...pausing.map((client) => repeat(client, PAUSE_MS)),
  ];
  // A client takes the nodes in turn, so this one then has many connections to the node that stops.
  const warmUp = writerOf(busy);
  for (const _ of nodes) await warmUp();
  const exit = await node.stopAsPlanned().finally(() => {
    over.abort();
    return Promise.all(callers);
  });
  requireDefinite(results);
  if (exit?.code !== 0) throw new CheckFailure("it did not end by itself after SIGTERM");
}

function requireDefinite(results: readonly PutResult[]): void {
  const indeterminate = results.filter(({ outcome }) => outcome === "indeterminate");
  const [first] = indeterminate;
  if (first !== undefined) {
    const writes = plural(indeterminate.length, "write");
    throw new CheckFailure(`its planned stop left ${writes} indeterminate; ${errorOf(first)}`);
  }
  if (!results.some(({ outcome }) => outcome === "ok")) {
    const why = results[0] === undefined ? "all timed out" : errorOf(results[0]);
    throw new CheckFailure(`no write succeeded around its planned stop; ${why}`);
  }
}
