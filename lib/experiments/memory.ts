/**
 * Decides whether the runs of a question fit into memory, and how many can run in parallel.
 * `questions/run_cost.ts` estimates what one run needs.
 */
import { formatBytes } from "../text/format.ts";

/** The memory that one run needs for one purpose, such as its keys or its nodes. */
export interface MemoryPart {
  readonly cause: string;
  /** Advice on how to need less memory for this purpose, such as "use fewer keys". */
  readonly remedy: string;
  /** The estimated peak of memory. It is usually right within a factor of two. */
  readonly bytes: number;
  /** A lower bound: this many bytes are certain to be in use at the same time. */
  readonly leastBytes: number;
  readonly isOnHeap: boolean;
}

/**
 * For each point of an experiment, the memory that one of its runs needs, broken down by purpose.
 */
export type Memory = readonly (readonly MemoryPart[])[];

/** The most memory that one run may use: on the JavaScript heap, and in total. */
interface MemoryLimits {
  readonly heapBytes: number;
  readonly totalBytes: number;
}

type Measure = "bytes" | "leastBytes";

const LARGE_BYTES = 2 ** 30;
/** The memory of an idle worker, including the young generation of its heap. */
const WORKER_BYTES = 250e6;

/** Returns the memory that one worker is likely to need for the largest run. */
export function peakBytes(memory: Memory): number {
  return WORKER_BYTES + memory.reduce((most, parts) => Math.max(most, sumOf(parts, "bytes")), 0);
}

/**
 * Returns true if the runs need so much memory that the user should be told before they begin. The
 * idle size of the workers does not count, or every question would be large on a machine with many
 * cores.
 */
export function isLarge(memory: Memory, workers: number): boolean {
  return workers * (peakBytes(memory) - WORKER_BYTES) > LARGE_BYTES;
}

/**
 * Returns how many of the `wanted` workers fit into `roomBytes`, but at least one. Runs that fit
 * one after the other must not fail because they run in parallel.
 */
export function workersThatFit(memory: Memory, wanted: number, roomBytes: number): number {
  return Math.max(1, Math.min(wanted, Math.floor(roomBytes / peakBytes(memory))));
}

/** Returns an explanation if a run is certain to exceed a memory limit, and null otherwise. */
export function whyTooLarge(memory: Memory, limits: MemoryLimits): string | null {
  const excess = excessOf(memory, "leastBytes", limits);
  return excess && `a run needs at least ${excess}`;
}

/** Returns a warning if a run is likely to exceed a memory limit, and null otherwise. */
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
