/**
 * Parses and checks *thresholds*: limits that a load test must meet, such as `p99<50ms`,
 * `get.p99.9<=0.2s`, `errors<0.1%` or `rate>450`.
 */
import { isRead, type Operation } from "../experiments/workload/mixes.ts";
import { durationMs } from "../random/duration.ts";
import { LoadTally } from "./load_tally.ts";

type Comparison = "<" | "<=" | ">" | ">=";

export interface Threshold {
  /** The threshold as the user wrote it. */
  readonly text: string;
  /** The kind of operation that the threshold applies to, or null for all kinds together. */
  readonly operation: Operation | null;
  /**
   * The figure that is limited: `mean`, `max`, `rate`, `errors`, `errors%`, `missed`, `missed%`, or
   * a percentile such as `p99.9`.
   */
  readonly figure: string;
  readonly comparison: Comparison;
  /** The limit, in the figure's unit: ms, operations a second, a count, or percent. */
  readonly limit: number;
}

export interface ThresholdResult {
  readonly text: string;
  readonly passed: boolean;
  /**
   * The measured value, in `unit`. Null if there was nothing to measure, in which case the
   * threshold fails.
   */
  readonly measured: number | null;
  readonly unit: "ms" | "/s" | "%" | "";
}

export const THRESHOLD_FORMAT = "a figure, a comparison (<, <=, >, >=) and a limit, such as " +
  "p99<50ms, get.mean<2ms, errors<0.1% or rate>450. Figures: p50, p90, p95, p99, p99.9 (or another " +
  "percentile), mean, max in us, ms or s; errors, and missed (reads that miss a written key), as a " +
  "number or in %; rate in operations a second. " +
  "One kind of operation: get., put., insert. or read-modify-write. in front";

const FORMAT =
  /^(?:(get|put|insert|read-modify-write)\.)?(p\d+(?:\.\d+)?|mean|max|errors|missed|rate)(<=|>=|<|>)(\d+(?:\.\d+)?)(us|µs|ms|s|%|\/s)?$/;
const UNITS: Readonly<Record<string, ThresholdResult["unit"]>> = {
  "errors": "",
  "errors%": "%",
  "missed": "",
  "missed%": "%",
  "rate": "/s",
};

/** Parses a threshold such as `p99<50ms`. Throws a {@link RangeError} that describes the syntax. */
export function parseThreshold(text: string): Threshold {
  const refuse = () => new RangeError(`a threshold must be ${THRESHOLD_FORMAT}: '${text}' is not`);
  const found = FORMAT.exec(text.replaceAll(/\s/g, ""));
  if (found === null) throw refuse();
  const [, operation = null, figure = "", comparison, number, unit] = found;
  const common = {
    text,
    operation: operation as Operation | null,
    comparison: comparison as Comparison,
  };
  const limit = Number(number);
  switch (figure) {
    case "rate":
      if (unit !== undefined && unit !== "/s") throw refuse();
      return { ...common, figure, limit };
    case "errors":
    case "missed":
      if (unit !== undefined && unit !== "%") throw refuse();
      return { ...common, figure: `${figure}${unit ?? ""}`, limit };
    default: {
      const ms = durationMs(`${limit}${unit ?? ""}`);
      if (Number.isNaN(ms) || Number(figure.slice(1)) > 100) throw refuse();
      return { ...common, figure, limit: ms };
    }
  }
}

/**
 * Throws {@link RangeError} if a threshold is about a kind of operation that the load does not
 * have, or limits `missed` for operations that do not read.
 */
export function requireOperations(
  thresholds: readonly Threshold[],
  operations: readonly Operation[],
): void {
  for (const { text, operation, figure } of thresholds) {
    const counted = operation === null ? operations : [operation];
    if (figure.startsWith("missed") && !counted.some(isRead)) {
      throw new RangeError(`'${text}' needs reads, but counts only ${counted.join(" and ")}`);
    }
    if (operation === null || operations.includes(operation)) continue;
    throw new RangeError(
      `'${text}' needs ${operation}, but the workload has only ${operations.join(" and ")}`,
    );
  }
}

export function checkThreshold(
  threshold: Threshold,
  tallies: ReadonlyMap<Operation, LoadTally>,
  elapsedMs: number,
): ThresholdResult {
  const { text, operation, figure, comparison, limit } = threshold;
  const tally = operation === null ? LoadTally.sum(tallies.values()) : tallies.get(operation);
  const measured = tally === undefined ? null : measure(figure, tally, elapsedMs);
  return {
    text,
    passed: measured !== null && holds(measured, comparison, limit),
    measured,
    unit: UNITS[figure] ?? "ms",
  };
}

function measure(figure: string, tally: LoadTally, elapsedMs: number): number | null {
  const { attempted, ok, missed, readsOfWritten } = tally;
  if (attempted === 0) return null;
  switch (figure) {
    case "errors":
      return attempted - ok;
    case "errors%":
      return 100 * (attempted - ok) / attempted;
    case "missed":
      return readsOfWritten === 0 ? null : missed;
    case "missed%":
      return readsOfWritten === 0 ? null : 100 * missed / readsOfWritten;
    case "rate":
      return elapsedMs > 0 ? ok / elapsedMs * 1_000 : null;
    case "mean":
      return tally.latencyMs(({ meanMs }) => meanMs);
    case "max":
      return tally.latencyMs(({ maxMs }) => maxMs);
    default:
      return tally.latencyMs((latency) => latency.percentileMs(Number(figure.slice(1))));
  }
}

function holds(measured: number, comparison: Comparison, limit: number): boolean {
  switch (comparison) {
    case "<":
      return measured < limit;
    case "<=":
      return measured <= limit;
    case ">":
      return measured > limit;
    case ">=":
      return measured >= limit;
  }
}
