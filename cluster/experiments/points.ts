/**
 * Computes the points of an experiment's grid, either on worker threads or on clusters of real
 * processes.
 */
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
import { roomFor } from "./room.ts";
import { scenarioRunner } from "./live_scenarios.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";

interface PointsOptions extends Omit<RunOptions, "seed"> {
  /** The maximum number of worker threads. */
  readonly workers: number;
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
  // Live points run one at a time, because a cluster of real processes needs the whole machine.
  const { signal } = options;
  const runner: PointRunner = async (index, onProgress) => {
    const lag: Row[] = [];
    const onLag = (each: Lag): void => {
      lag.push({ point: index, ...each });
    };
    const processes = {
      launch: clusterLauncher(signal, onLag),
      runScenario: scenarioRunner(onLag),
    };
    const point = await runPoint(prepared, index, seed, signal, onProgress, processes);
    return lag.length === 0 ? point : { ...point, series: { ...point.series, lag } };
  };
  await runPoints(prepared, [runner], { seed, ...options });
}
