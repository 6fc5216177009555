/**
 * The sum and the mean of figures that may be unknown (NaN), such as the cells of a table.
 * `d3-array` skips NaN, so a run whose lost writes are unknown would count as a run without loss.
 * Here one unknown figure makes the result unknown.
 */
import * as d3 from "d3-array";

export function sum(figures: readonly number[]): number {
  return figures.includes(NaN) ? NaN : d3.sum(figures);
}

/** Returns NaN also for an empty list. */
export function mean(figures: readonly number[]): number {
  return sum(figures) / figures.length;
}
