/** Computes the points of a run: on workers, or on clusters of real processes. */
import { getHeapStatistics } from "node:v8";
import { peakBytes, whyAtRisk, whyTooLarge, workersThatFit } from "../../lib/experiments/memory.ts";
import type { Prepared, Row } from "../../lib/experiments/experiment.ts";
import {
  PointFailure,
  type PointRunner,
  pointsLeft,
  type RunOptions,
  runPoint,
  runPoints,
} from "../../lib/experiments/runner.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { runOnWorkers } from "../../lib/experiments/workers.ts";
import { clusterLauncher } from "./experiment_clusters.ts";
import { childUrl } from "../../nodes/system/installation.ts";
import { memoryOfProcess } from "../../nodes/system/memory_budget.ts";
import { scenarioRunner } from "./live_scenarios.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";

interface PointsOptions extends Omit<RunOptions, "seed"> {
  /** Cores to use. */
  readonly workers: number;
}

/** How some points fit into this machine. */
interface Room {
  readonly workers: number;
  /** What they are likely to need together. */
  readonly bytes: number;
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
    warning: whyAtRisk(memory, { heapBytes, totalBytes }),
    refusal: whyTooLarge(memory, { heapBytes, totalBytes: utmostBytes }),
  };
}

/** Only Linux has a fixed swap space. Other systems add to theirs as they need it. */
function withSwap(bytes: number): number {
  const isKnown = bytes < Infinity && Deno.build.os === "linux";
  return isKnown ? bytes + Deno.systemMemoryInfo().swapTotal : Infinity;
}

/**
 * Computes the points that are not done yet. Resolves early when the signal is aborted. Throws
 * `PointFailure` when a point fails.
 */
export async function computePoints(
  prepared: Prepared,
  plan: RunPlan,
  { workers: cores, ...options }: PointsOptions,
): Promise<void> {
  const { seed } = plan;
  if (prepared.engine !== "live") {
    const { workers, refusal } = roomFor(prepared, pointsLeft(prepared.pointCount, options), cores);
    if (refusal !== null) throw new PointFailure(refusal);
    const newWorker = () =>
      new Worker(childUrl("cluster/experiments/worker.ts"), { type: "module" });
    return await runOnWorkers(prepared, plan, { seed, workers, newWorker, ...options });
  }
  // Only one cluster at a time, because real processes need the whole machine.
  const { signal } = options;
  const runner: PointRunner = async (index, onProgress) => {
    const lag: Row[] = [];
    const onLag = (each: Lag): void => void lag.push({ point: index, ...each });
    const processes = {
      launch: clusterLauncher(signal, onLag),
      runScenario: scenarioRunner(onLag),
    };
    const point = await runPoint(prepared, index, seed, signal, onProgress, processes);
    return lag.length === 0 ? point : { ...point, series: { ...point.series, lag } };
  };
  await runPoints(prepared, [runner], { seed, ...options });
}
