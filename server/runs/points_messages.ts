/** What a process that computes points is told, and what it says: one JSON value a line. */
import type { PointResult } from "../../lib/experiments/report/result.ts";
import type { RunProgress } from "../../lib/experiments/runner.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";

/** The only line on its standard input. When the input closes, the process stops. */
export interface Order {
  readonly plan: RunPlan;
  /** Points that an earlier process has computed. */
  readonly done: readonly number[];
  readonly workers: number;
}

export type Message =
  | { readonly point: PointResult }
  | { readonly progress: RunProgress }
  /** The last message. `failure` is null if no point failed. */
  | { readonly ended: { readonly failure: string | null } };
