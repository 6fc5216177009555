/**
 * Stops a node as an operator does, and demands that no write which meets the stop is indeterminate.
 *
 * The clients of the load cannot show that, because they repeat a write whose outcome they do not know.
 * So this check has callers of its own, with the client library as the package ships it.
 */
import type { PutResult } from "../../lib/client/client.ts";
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
/** Then neither a missing quorum nor a busy machine makes a write indeterminate. */
const WRITE = { w: 1, pw: 0, timeoutMs: 20_000 } as const;

interface PlannedStop {
  readonly node: Pick<HandStartedNode, "stopAsPlanned">;
  /** The URLs of all nodes. */
  readonly nodes: readonly string[];
  readonly random: SeededRandom;
  /** The beginning of keys that were never used. */
  readonly prefix: string;
  /** Whether the busy callers send batches. A node that waits for those would hide a cut single call. */
  readonly multiplex: boolean;
}

/** Throws {@link CheckFailure}. */
export async function stopUnderWrites(stop: PlannedStop): Promise<void> {
  const { node, nodes, random, prefix, multiplex } = stop;
  const results: PutResult[] = [];
  const over = new AbortController();
  let keys = 0;
  const write = async (client: DynamoClient): Promise<void> => {
    const key = `${prefix}-${++keys}`;
    const put = await client.put(key, "deleted at once", WRITE);
    results.push(put);
    if (put.outcome !== "ok") return;
    results.push(await client.delete(key, { ...WRITE, context: put.context }));
  };
  const repeat = async (client: DynamoClient, pauseMs: number): Promise<void> => {
    while (!over.signal.aborted) {
      await write(client);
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
  for (const _ of nodes) await write(busy);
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
    throw new CheckFailure("no write succeeded around its planned stop");
  }
}
