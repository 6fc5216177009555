/** Runs a user-defined experiment (a question) on the current thread. */
import { environmentOf } from "../../cluster/experiments/environment.ts";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { resultOf } from "../../lib/experiments/report/result.ts";
import { pointsOf, runPoint } from "../../lib/experiments/runner.ts";

/**
 * Runs the question in `file`. `lags` are added to its points as if they had been measured on real
 * processes.
 */
export async function ask(file: object, seed = "1", lags: readonly object[] = []) {
  const definition = JSON.stringify({ question: "Why?", ...file });
  const plan = { experiment: "own", definition, engine: "simulated", seed, given: {} } as const;
  const prepared = preparePlan(plan);
  const points = [];
  for (const point of pointsOf(prepared.pointCount)) {
    const found = await runPoint(prepared, point, seed, new AbortController().signal);
    const lag = lags[point] && { lag: [{ point, ...lags[point] }] };
    points.push({ ...found, series: { ...found.series, ...lag } });
  }
  const facts = { seed, startedAt: "", environment: environmentOf(plan, null) };
  return { ...resultOf(prepared, points, facts), plots: prepared.experiment.plots };
}
