/** Estimates how many of an experiment's simulations fit into this machine's memory at once. */
import { getHeapStatistics } from "node:v8";
import type { Prepared } from "../../lib/experiments/experiment.ts";
import {
  isLarge,
  peakBytes,
  whyAtRisk,
  whyTooLarge,
  workersThatFit,
} from "../../lib/experiments/memory.ts";
import { memoryOfProcess } from "../../nodes/system/memory_budget.ts";

interface Room {
  readonly workers: number;
  /** The memory that all workers together are likely to need. */
  readonly bytes: number;
  readonly isLarge: boolean;
  readonly warning: string | null;
  /** The reason why the run is certain to run out of memory, or null if it may fit. */
  readonly refusal: string | null;
}

export function roomFor(prepared: Prepared, points: readonly number[], cores: number): Room {
  const { engine, experiment: { runs }, runCount } = prepared;
  const memory = engine === "simulated" && runs !== undefined ? runs.memory(points) : [];
  // This thread's heap limit is used, as each worker gets a heap of the same size.
  const heapBytes = getHeapStatistics().heap_size_limit;
  const totalBytes = memoryOfProcess();
  const workers = workersThatFit(memory, Math.min(cores, points.length * runCount), totalBytes);
  const utmostBytes = Math.max(heapBytes, withSwap(totalBytes));
  return {
    workers,
    bytes: workers * peakBytes(memory),
    isLarge: isLarge(memory, workers),
    warning: whyAtRisk(memory, { heapBytes, totalBytes }),
    refusal: whyTooLarge(memory, { heapBytes, totalBytes: utmostBytes }),
  };
}

/**
 * Returns the memory plus the swap space. That is known only on Linux; other systems grow their
 * swap space on demand, so the result is Infinity.
 */
function withSwap(bytes: number): number {
  const isKnown = bytes < Infinity && Deno.build.os === "linux";
  return isKnown ? bytes + Deno.systemMemoryInfo().swapTotal : Infinity;
}
