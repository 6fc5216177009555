/**
 * Waits for a cluster to converge after its faults have ended: no hint is left, and all primaries
 * of each key hold equal records. The check compares the nodes' disks, not a quorum's answers.
 */
import { type ClusterView, contentsOf, type HeldRecord } from "./cluster_view.ts";

const CONCURRENT_REQUESTS = 32;
const POLL_MS = 100;

export interface Convergence {
  readonly converged: boolean;
  readonly tookMs: number;
  /** The time until the last hint was delivered, or null if hints were still left at the end. */
  readonly hintsTookMs: number | null;
  readonly hintsLeft: number;
  /** Keys whose primaries still differed at the end. */
  readonly keysDiffering: readonly string[];
}

/**
 * Waits for at most `settleMs` until the cluster has converged. Once no hints are left, each poll
 * calls `repair` with the keys that still differ.
 */
export async function untilConverged(
  view: ClusterView,
  keys: readonly string[],
  settleMs: number,
  repair: (keys: readonly string[]) => Promise<void> = () => Promise.resolve(),
): Promise<Convergence> {
  const startedMs = performance.now();
  const sinceMs = () => Math.round(performance.now() - startedMs);
  let hintsTookMs: number | null = null;
  for (;;) {
    const hintsLeft = await view.hints();
    hintsTookMs = hintsLeft > 0 ? null : hintsTookMs ?? sinceMs();
    // Records are not compared while hints are being delivered: they still change, and comparing
    // would only load the nodes.
    const isLate = performance.now() - startedMs > settleMs;
    const keysDiffering = hintsLeft > 0 && !isLate ? keys : await differing(view, keys);
    const converged = hintsLeft === 0 && keysDiffering.length === 0;
    const tookMs = sinceMs();
    if (converged || isLate) return { converged, tookMs, hintsTookMs, hintsLeft, keysDiffering };
    if (hintsLeft === 0) await repair(keysDiffering);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

async function differing(view: ClusterView, keys: readonly string[]): Promise<string[]> {
  const equal = await forEachConcurrently(keys, async (key) => {
    const [first, ...others] = (await heldByPrimaries(view, key)).map(({ record }) =>
      contentsOf(record)
    );
    return others.every((each) => each === first);
  });
  return keys.filter((_, i) => equal[i] === false);
}

/** Returns the record that each primary of the key has on its disk. */
export async function heldByPrimaries(
  view: ClusterView,
  key: string,
): Promise<{ readonly node: string; readonly record: HeldRecord | null }[]> {
  const primaries = await view.primaries(key);
  return await Promise.all(
    primaries.map(async (node) => ({ node, record: await view.record(node, key) })),
  );
}

/** Runs `work` for each item, at most `atOnce` at a time. */
export async function forEachConcurrently<T, R>(
  items: readonly T[],
  work: (item: T, index: number) => Promise<R>,
  atOnce = CONCURRENT_REQUESTS,
): Promise<R[]> {
  const results: R[] = [];
  const waiting = items.entries();
  const worker = async () => {
    for (const [index, item] of waiting) results[index] = await work(item, index);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
  return results;
}
