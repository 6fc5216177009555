/** When a cluster can lose a disk without losing writes. */
import type { ClusterView } from "../client/cluster_view.ts";

const POLL_MS = 250;

/**
 * Waits until every write acknowledged before has a copy on all its owners again: no node recovers, no
 * range moves, no hint is left, and then each node has compared all its ranges with the other owners.
 * Returns false after `limitMs`, or when `signal` aborts.
 */
export async function untilRedundant(
  view: ClusterView,
  limitMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const startedMs = performance.now();
  while (!signal.aborted && performance.now() - startedMs < limitMs) {
    // A node that is busy may not answer in time.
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
    return kept === 0 && recovery.status === "settled" && recovery.ranges === 0 && !isMoving;
  }));
  if (!states.every(Boolean)) return false;
  const comparisons = await Promise.all(running.map((id) => view.antiEntropy(id)));
  return comparisons.every(({ exchanges, unreachable }) =>
    unreachable.length === 0 &&
    exchanges.every(({ completed, keysFailed }) => completed && keysFailed === 0)
  );
}
