/**
 * Student's t over the runs of an experiment: the interval of a figure, and the test of a
 * difference. They are apart from `intervals.ts`, because their library is large.
 */
import jStat from "jstat";
import type { Estimate } from "./intervals.ts";

/**
 * Adds a 95% confidence interval to `measured`, a figure of all runs together. The interval comes
 * from how far the figures of the single runs lie from it (the method of sectioning), and is NaN
 * with fewer than two runs.
 *
 * The operations of one run share a ring, queues and faults, so only whole runs are independent.
 * The mean of the runs' figures would be a worse centre, because a high percentile of a short run
 * is biased.
 */
export function overRuns(measured: number, runs: readonly number[]): Estimate {
  if (runs.length < 2) return { measured, low: NaN, high: NaN };
  const half = jStat.studentt.inv(0.975, runs.length - 1) * standardError(measured, runs);
  return { measured, low: measured - half, high: measured + half };
}

/**
 * Returns the two-sided p-value of a difference between two figures, by Student's paired test.
 * `differences` has that difference in each single run. With fewer than two runs, the result is 1.
 */
export function chanceOfDifference(difference: number, differences: readonly number[]): number {
  if (differences.length < 2 || difference === 0) return 1;
  const t = Math.abs(difference) / standardError(difference, differences);
  return t === Infinity ? 0 : 2 * jStat.studentt.cdf(-t, differences.length - 1);
}

function standardError(measured: number, runs: readonly number[]): number {
  const variance = runs.reduce((sum, each) => sum + (each - measured) ** 2, 0) / (runs.length - 1);
  return Math.sqrt(variance / runs.length);
}
