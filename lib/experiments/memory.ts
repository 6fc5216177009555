/** Whether the runs of a question fit into memory. `questions/run_cost.ts` estimates what one needs. */
import { formatBytes } from "../text/format.ts";

/** What one worker needs for one run. */
export interface Memory {
  /** The likely peak, usually within a factor of two. */
  readonly bytes: number;
  /** So much must be alive on the heap at once. */
  readonly leastBytes: number;
  /** What takes the most, in words. */
  readonly cause: string;
}

/** From this size on, a user is told of the memory before a run begins. */
export const LARGE_BYTES = 2 ** 30;

/** A question needs what its largest run needs. */
export function largest(runs: readonly Memory[]): Memory {
  return runs.reduce((a, b) => ({
    ...a.bytes > b.bytes ? a : b,
    leastBytes: Math.max(a.leastBytes, b.leastBytes),
  }), { bytes: 0, leastBytes: 0, cause: "" });
}

/** Null unless a run is certain to exhaust the heap. */
export function whyTooLarge({ leastBytes, cause }: Memory, heapBytes: number): string | null {
  if (leastBytes <= heapBytes) return null;
  return `a run needs at least ${formatBytes(leastBytes)} of memory, most of it for ${cause}, ` +
    `but the heap has only ${formatBytes(heapBytes)}`;
}

/** Runs that fit one after the other must not fail because they run side by side. */
export function workersThatFit({ bytes }: Memory, wanted: number, roomBytes: number): number {
  return Math.max(1, Math.min(wanted, Math.floor(roomBytes / bytes)));
}
