/**
 * Summarises the results of a load test as a sentence, a list of warnings and a table. The
 * cluster's page and the HTML report both show them.
 */
import type { Cell } from "../experiments/experiment.ts";
import type { LoadFigures } from "../experiments/workload/tally.ts";
import { formatCount, plural } from "../text/format.ts";
import type { LoadFindings } from "./load_run.ts";
import { measuredText, msText, percentText } from "./text.ts";
import type { ThresholdResult } from "./thresholds.ts";

export interface LoadTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

export function loadAnswer({ all }: LoadFindings): string {
  const { attempted, ok, opsPerSecond, p50Ms, p99Ms } = all;
  if (attempted === 0) return "No request has been measured.";
  const successes = `${formatCount(ok)} of ${plural(attempted, "request")} succeeded`;
  if (p50Ms === null || p99Ms === null) return `${successes}.`;
  const rate = opsPerSecond >= 100 ? formatCount(opsPerSecond) : rounded(opsPerSecond);
  return `${successes}, ${rate} a second, with a median latency of ${msText(p50Ms)} ` +
    `and a 99th percentile of ${msText(p99Ms)}.`;
}

export function thresholdText(threshold: ThresholdResult): string {
  const outcome = threshold.passed ? "passed" : "failed";
  return `Threshold ${threshold.text} ${outcome}: ${measuredText(threshold)}.`;
}

/**
 * Returns the warnings that are always shown with the results: failed thresholds, errors, and reads
 * that found nothing.
 */
export function loadWarnings({ all, thresholds, errors, absent, missed }: LoadFindings): string[] {
  const warnings = thresholds.filter(({ passed }) => !passed).map(thresholdText);
  if (errors.length > 0) {
    const kinds = errors.map(({ code, count }) => `${formatCount(count)} ${code}`).join(", ");
    warnings.push(`Errors in ${percentText(errorPercent(all) ?? 0)} of the requests: ${kinds}.`);
  }
  if (absent > 0) warnings.push(`${plural(absent, "get")} found no value.`);
  if (missed > 0) warnings.push(`${plural(missed, "read")} missed a key that had been written.`);
  return warnings;
}

export function errorPercent({ attempted, ok }: LoadFigures): number | null {
  return attempted === 0 ? null : 100 * (attempted - ok) / attempted;
}

const FIGURES: Readonly<Record<string, (figures: LoadFigures) => number | null>> = {
  "requests": ({ attempted }) => attempted,
  "errors": ({ attempted, ok }) => attempted - ok,
  "successful a second": ({ opsPerSecond }) => opsPerSecond,
  "mean, ms": ({ meanMs }) => meanMs,
  "median, ms": ({ p50Ms }) => p50Ms,
  "90th percentile, ms": ({ p90Ms }) => p90Ms,
  "95th percentile, ms": ({ p95Ms }) => p95Ms,
  "99th percentile, ms": ({ p99Ms }) => p99Ms,
  "99.9th percentile, ms": ({ p999Ms }) => p999Ms,
  "largest, ms": ({ maxMs }) => maxMs,
};

/**
 * Returns the table of figures. It has a column for each kind of operation and, if there are
 * several kinds, one for all together.
 */
export function loadTable({ all, operations }: LoadFindings): LoadTable {
  const kinds = operations.length > 1 ? [...operations, { ...all, operation: "all" }] : operations;
  return {
    columns: ["figure", ...kinds.map(({ operation }) => operation)],
    rows: Object.entries(FIGURES).map(([name, of]) => [name, ...kinds.map(of).map(rounded)]),
  };
}

/** Rounds to three significant digits, but keeps every digit before the decimal point. */
export function rounded(value: number | null): number | null {
  if (value === null) return null;
  return value >= 100 ? Math.round(value) : Number(value.toPrecision(3));
}
