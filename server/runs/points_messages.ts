/**
 * The messages between the dashboard and the process that computes points. Each is one line of
 * JSON.
 */
import type { PointResult } from "../../lib/experiments/report/result.ts";
import type { RunProgress } from "../../lib/experiments/runner.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";

/**
 * The work for the process, sent as the only line on its standard input. When that input closes,
 * the process stops.
 */
export interface PointsTask {
  readonly plan: RunPlan;
  /** The indexes of the points that an earlier process has already computed. */
  readonly done: readonly number[];
  readonly workers: number;
}

export type PointsMessage =
  | { readonly point: PointResult }
  | { readonly progress: RunProgress }
  /** The last message of the process. `failure` is null if no point failed. */
  | { readonly ended: { readonly failure: string | null } };
