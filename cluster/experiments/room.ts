/** How the points of a run fit into this machine's memory. */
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
  /** What they are likely to need together. */
  readonly bytes: number;
  readonly isLarge: boolean;
  readonly warning: string | null;
  /** Null unless a run is certain to fail. */
  readonly refusal: string | null;
}

export function roomFor(prepared: Prepared, points: readonly number[], cores: number): Room {
  const { engine, experiment: { runs }, runCount } = prepared;
  const memory = engine === "simulated" && runs !== undefined ? runs.memory(points) : [];
  // Each worker has a heap of the same size as this thread's.
  const [heapBytes, totalBytes] = [getHeapStatistics().heap_size_limit, memoryOfProcess()];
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

/** Only Linux has a fixed swap space. Other systems add to theirs as they need it. */
function withSwap(bytes: number): number {
  const isKnown = bytes < Infinity && Deno.build.os === "linux";
  return isKnown ? bytes + Deno.systemMemoryInfo().swapTotal : Infinity;
}
