/** Whether the runs of a question fit into memory. `questions/run_cost.ts` estimates what one needs. */
import { formatBytes } from "../text/format.ts";

/** What one run needs for one purpose, such as its keys. */
export interface MemoryPart {
  readonly cause: string;
  /** What a user can do to need less. */
  readonly remedy: string;
  /** The likely peak, usually within a factor of two. */
  readonly bytes: number;
  /** So much must be alive at once. */
  readonly leastBytes: number;
  readonly isOnHeap: boolean;
}

/** For each point, the parts of one run. */
export type Memory = readonly (readonly MemoryPart[])[];

/** The most that one run can have on its heap, and in all. */
interface MemoryLimits {
  readonly heapBytes: number;
  readonly totalBytes: number;
}

type Measure = "bytes" | "leastBytes";

const LARGE_BYTES = 2 ** 30;
/** A worker that has nothing to do, with its young generation. */
const WORKER_BYTES = 250e6;

/** What one worker is likely to need for the largest run. */
export function peakBytes(memory: Memory): number {
  return WORKER_BYTES + memory.reduce((most, parts) => Math.max(most, sumOf(parts, "bytes")), 0);
}

/**
 * Whether a user must be told of the memory before the runs begin. The workers themselves do not count,
 * or every question would be large on a machine with many cores.
 */
export function isLarge(memory: Memory, workers: number): boolean {
  return workers * (peakBytes(memory) - WORKER_BYTES) > LARGE_BYTES;
}

/** Runs that fit one after the other must not fail because they run side by side. */
export function workersThatFit(memory: Memory, wanted: number, roomBytes: number): number {
  return Math.max(1, Math.min(wanted, Math.floor(roomBytes / peakBytes(memory))));
}

/** Null unless a run is certain to exceed a limit. */
export function whyTooLarge(memory: Memory, limits: MemoryLimits): string | null {
  const excess = excessOf(memory, "leastBytes", limits);
  return excess && `a run needs at least ${excess}`;
}

/** Null unless a run is likely to exceed a limit. */
export function whyAtRisk(memory: Memory, limits: MemoryLimits): string | null {
  const excess = excessOf(memory, "bytes", limits);
  return excess && `a run may crash, as it could need about ${excess}`;
}

function excessOf(memory: Memory, measure: Measure, limits: MemoryLimits): string | null {
  const over = (parts: readonly MemoryPart[], limit: number, holder: string): string | null => {
    const bytes = sumOf(parts, measure);
    if (bytes <= limit) return null;
    const { cause, remedy } = parts.reduce((a, b) => a[measure] >= b[measure] ? a : b);
    return `${formatBytes(bytes)} of memory, above all for ${cause}, ` +
      `but ${holder} only ${formatBytes(limit)}: ${remedy}`;
  };
  for (const parts of memory) {
    const onHeap = parts.filter(({ isOnHeap }) => isOnHeap);
    const excess = over(onHeap, limits.heapBytes, "the heap has") ??
      over(parts, limits.totalBytes, "it can have");
    if (excess !== null) return excess;
  }
  return null;
}

function sumOf(parts: readonly MemoryPart[], measure: Measure): number {
  return parts.reduce((sum, part) => sum + part[measure], 0);
}
