/** Computes the points of a run: on workers, or on clusters of real processes. */
import { getHeapStatistics } from "node:v8";
import { largest, type Memory, whyTooLarge, workersThatFit } from "../../lib/experiments/memory.ts";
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
  readonly memory: Memory;
  /** The most that one run can have. */
  readonly limitBytes: number;
  readonly workers: number;
  /** Null unless a run is certain to fail. */
  readonly refusal: string | null;
}

export function roomFor(prepared: Prepared, points: readonly number[], cores: number): Room {
  const { engine, experiment: { runs }, runCount } = prepared;
  const memory = engine === "simulated" && runs !== undefined ? runs.memory(points) : largest([]);
  // Each worker has a heap of the same size as this thread's.
  const [heapBytes, machineBytes] = [getHeapStatistics().heap_size_limit, memoryOfProcess()];
  return {
    memory,
    limitBytes: Math.min(heapBytes, machineBytes),
    workers: workersThatFit(memory, Math.min(cores, points.length * runCount), machineBytes),
    refusal: whyTooLarge(memory, heapBytes),
  };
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
