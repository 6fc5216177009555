/**
 * The scale of the time bar. Its *steps* are the times at which the picture changes, in order, and
 * they are spaced evenly on the bar. So a busy request of 30 ms is wide, and an idle second is
 * narrow.
 */
import { lastIndexWhere } from "../lib/dynamo/util/search.ts";

export type Steps = readonly number[];

/**
 * Returns the steps from `from` to `to`: these two, and the distinct `instants` between them, in
 * order.
 */
export function stepsBetween(from: number, to: number, instants: readonly number[]): Steps {
  const inside = instants.filter((at) => from < at && at < to);
  return [...new Set([from, ...inside, to])].toSorted((a, b) => a - b);
}

/**
 * Converts a time to its position on the bar, in steps: 2.5 is halfway between step 2 and step 3.
 */
export function placeOf(steps: Steps, at: number): number {
  const index = Math.max(0, lastIndexWhere(steps.length, (i) => (steps[i] as number) <= at));
  const last = steps[index] ?? at;
  const next = steps[index + 1] ?? Infinity;
  return index + Math.max(0, at - last) / (next - last);
}

/** Converts a position on the bar, in steps, to a time. */
export function instantAt(steps: Steps, place: number): number {
  const index = Math.min(steps.length - 1, Math.floor(place));
  const last = steps[index] ?? 0;
  return last + (place - index) * ((steps[index + 1] ?? last) - last);
}

/**
 * Returns the first of the sorted `instants` after `at` if `direction` is 1, or the last before
 * `at` if it is -1.
 */
export function neighbourOf(
  instants: ArrayLike<number>,
  at: number,
  direction: 1 | -1,
): number | undefined {
  const isPassed = (instant: number) => direction === 1 ? instant <= at : instant < at;
  const last = lastIndexWhere(instants.length, (i) => isPassed(instants[i] as number));
  return instants[direction === 1 ? last + 1 : last];
}
