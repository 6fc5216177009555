/** Computes the points of a run: on workers, or on clusters of real processes. */
import type { Prepared } from "../../lib/experiments/experiment.ts";
import {
  type PointRunner,
  runOnWorkers,
  type RunOptions,
  runPoint,
  runPoints,
} from "../../lib/experiments/runner.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { clusterLauncher } from "./experiment_clusters.ts";
import { childUrl } from "../../nodes/system/installation.ts";
import { runLiveScenario } from "./live_scenarios.ts";

interface PointsOptions extends Omit<RunOptions, "seed"> {
  /** Cores to use. */
  readonly workers: number;
}

/**
 * Computes the points that are not done yet. Resolves early when the signal is aborted. Throws
 * `PointFailure` when a point fails.
 */
export async function computePoints(
  prepared: Prepared,
  plan: RunPlan,
  { workers, ...options }: PointsOptions,
): Promise<void> {
  const { seed } = plan;
  if (prepared.engine !== "live") {
    const newWorker = () =>
      new Worker(childUrl("cluster/experiments/worker.ts"), { type: "module" });
    return await runOnWorkers(prepared, plan, { seed, workers, newWorker, ...options });
  }
  // Only one cluster at a time, because real processes need the whole machine.
  const { signal } = options;
  const processes = { launch: clusterLauncher(signal), runScenario: runLiveScenario };
  const runner: PointRunner = (index, onProgress) =>
    runPoint(prepared, index, seed, signal, onProgress, processes);
  await runPoints(prepared, [runner], { seed, ...options });
}
