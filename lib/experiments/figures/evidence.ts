/**
 * How much independent evidence a figure rests on.
 *
 * Usually each operation is one piece of evidence. Under recurring faults it is not: a thousand requests
 * that fail in one outage tell no more than that there was one outage. Nor does the number of crashes
 * tell, as it may take two at once to fail a request. So such a run is cut into *periods* that are as
 * long as a fault, and each period is one piece.
 */
import { endOf } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { Operation } from "../../simulation/workload/history.ts";
import type { LatencyRecorder } from "../../stats/histogram.ts";
import { BEYOND_MIN } from "../report/estimates.ts";

/** Of the operations that began in one period. The times are those of the successful ones. */
export interface Period {
  ok: number;
  failed: number;
  stale: number;
  sumMs: number;
  maxMs: number;
}

/** An outage usually touches two periods. */
const PERIODS_MIN = 2 * BEYOND_MIN;
/** So many periods without an effect show that it takes less than 0.4% of the time. */
const CALM_PERIODS_MIN = 1_000;
/** Latencies are recorded to this share of their size, so a smaller spread tells nothing of a tail. */
export const RESOLUTION = 0.001;

/** Empty if no fault recurs. Periodes without operations are left out. */
export function periodsOf(
  { faults }: Scenario,
  operations: readonly Operation[],
  stale: ReadonlySet<number | undefined>,
): Period[] {
  const lengths = faults.filter(recurs).map((fault) => usOf(endOf(fault) - fault.atMs));
  if (lengths.length === 0) return [];
  const lengthUs = Math.max(US_PER_MS, ...lengths);
  const groups = Map.groupBy(operations, ({ startedAt }) => Math.floor(startedAt / lengthUs));
  return [...groups.values()].map((group) => {
    const times = group.filter(({ outcome }) => outcome === "ok")
      .map(({ startedAt, endedAt }) => (endedAt - startedAt) / US_PER_MS);
    return {
      ok: times.length,
      failed: group.length - times.length,
      stale: group.filter(({ id }) => stale.has(id)).length,
      sumMs: sumOf(times),
      maxMs: times.reduce((most, ms) => Math.max(most, ms), 0),
    };
  });
}

/** Whether faults recur, and too few periods show an effect to tell how often it comes. */
export function areFew(
  periods: readonly Period[],
  shows: (period: Period) => boolean,
): boolean {
  const showing = periods.filter(shows).length;
  if (showing > 0) return showing < PERIODS_MIN;
  return periods.length > 0 && periods.length < CALM_PERIODS_MIN;
}

/**
 * Whether the few slowest operations, or periods, make up more than `share` of the variance. Then the
 * tail is heavy: most runs have missed the rare large values, and agree on a mean that is too low.
 */
export function hasHeavyTail(
  latency: LatencyRecorder,
  periods: readonly Period[],
  share: number,
): boolean {
  const { count, meanMs, sdMs } = latency;
  if (meanMs === null || sdMs === null || sdMs <= RESOLUTION * meanMs) return false;
  const slowest = latency.slowestMs(BEYOND_MIN).map((ms) => ms - meanMs);
  if (sumOfSquares(slowest) > share * count * sdMs ** 2) return true;
  const excesses = periods.map(({ ok, sumMs }) => sumMs - ok * meanMs).sort((a, b) => b - a);
  return sumOfSquares(excesses.slice(0, BEYOND_MIN)) > share * sumOfSquares(excesses);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}

function sumOfSquares(numbers: readonly number[]): number {
  return sumOf(numbers.map((each) => each ** 2));
}
