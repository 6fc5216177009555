/**
 * Finds out when a cluster is fully redundant again, so that it can lose another disk without
 * losing writes.
 */
import type { ClusterView } from "../client/cluster_view.ts";

const POLL_MS = 250;

/**
 * Waits until every write that was acknowledged earlier has a copy on all its owners again. That is
 * so when no node is recovering, no range moves, no hint is left, and each node has then compared
 * all its ranges with the other owners. Returns false after `limitMs`, or when `signal` aborts.
 */
export async function untilRedundant(
  view: ClusterView,
  limitMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const startedMs = performance.now();
  while (!signal.aborted && performance.now() - startedMs < limitMs) {
    // An error counts as "not yet", as a busy node may not answer in time.
    if (await isRedundant(view).catch(() => false)) return true;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return false;
}

async function isRedundant(view: ClusterView): Promise<boolean> {
  const { running } = view;
  const states = await Promise.all(running.map(async (id) => {
    const [{ hints, recovery }, { isMoving }] = await Promise.all([
      view.status(id),
      view.membership(id),
    ]);
    const kept = Object.values(hints).reduce((sum, count) => sum + count, 0);
    return kept === 0 && recovery.status === "settled" && recovery.ranges === 0 &&
      recovery.unchecked === undefined && !isMoving;
  }));
  if (!states.every(Boolean)) return false;
  const comparisons = await Promise.all(running.map((id) => view.antiEntropy(id)));
  return comparisons.every(({ exchanges, unreachable }) =>
    unreachable.length === 0 &&
    exchanges.every(({ completed, keysFailed }) => completed && keysFailed === 0)
  );
}
