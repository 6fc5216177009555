/**
 * The saved result of a load test: one JSON object, from which its tables, plots and HTML page are
 * made.
 */
import type { Cell, Row } from "../experiments/experiment.ts";
import type { LoadFigures } from "../experiments/workload/tally.ts";
import { rowsToCsv } from "../tables/csv.ts";
import type { LoadFindings } from "./load_run.ts";
import type { LoadedCluster } from "./loaded_cluster.ts";
import type { LoadSettings } from "./settings.ts";

/** A fault, a change of the membership, or anything else that happened during a load. */
export interface LoadMoment {
  /** The time of the event, in seconds since the beginning of the load. */
  readonly atSeconds: number;
  readonly label: string;
}

export interface LoadReport extends LoadFindings {
  readonly name: string;
  /** A description of the servers that the load was sent to. */
  readonly target: string;
  /**
   * The settings of the measured cluster. Null if the server is not this store, or does not report
   * them.
   */
  readonly cluster: LoadedCluster | null;
  readonly settings: LoadSettings;
  /** The time at which the load test began, in ISO 8601. */
  readonly startedAt: string;
  /** False if the load test was stopped early. */
  readonly isComplete: boolean;
  readonly moments: readonly LoadMoment[];
  /** The command that repeats the load test, or null if the report is to show none. */
  readonly command: string | null;
}

/**
 * Returns a row of figures for each kind of operation and, if there are several kinds, one for all
 * together.
 */
function figureRows({ all, operations }: LoadFindings): Row[] {
  const rows = operations.map((each) => figureRow(each.operation, each));
  return operations.length === 1 ? rows : [...rows, figureRow("all", all)];
}

function figureRow(operation: string, figures: LoadFigures): Row {
  const { attempted, ok, failed, indeterminate, opsPerSecond } = figures;
  const { meanMs, sdMs, p50Ms, p90Ms, p95Ms, p99Ms, p999Ms, maxMs } = figures;
  const latencies = { meanMs, sdMs, p50Ms, p90Ms, p95Ms, p99Ms, p999Ms, maxMs };
  return {
    operation,
    attempted,
    ok,
    failed,
    indeterminate,
    opsPerSecond: toThousandths(opsPerSecond),
    ...Object.fromEntries(
      Object.entries(latencies).map(([name, ms]) => [name, toThousandths(ms)]),
    ),
  };
}

/**
 * Rounds to three decimals. For a time in ms that is a microsecond, and nothing is measured more
 * exactly.
 */
function toThousandths(value: number | null): number | null {
  return value === null ? null : Number(value.toFixed(3));
}

/**
 * Returns a row for each time interval of the load, with a column for each figure and each error
 * code.
 */
function secondRows({ points, errors }: Pick<LoadReport, "points" | "errors">): Row[] {
  const codes = new Set([
    ...errors.map(({ code }) => code),
    ...points.flatMap((point) => point.errors.map(({ code }) => code)),
  ]);
  return points.map((point) => {
    const row: { [column: string]: Cell } = { atSeconds: point.atSeconds, seconds: point.seconds };
    for (const { operation, ok, p50Ms, p99Ms } of point.operations) {
      row[`${operation} ok`] = ok;
      row[`${operation} p50Ms`] = p50Ms;
      row[`${operation} p99Ms`] = p99Ms;
    }
    for (const code of codes) {
      row[`error ${code}`] = point.errors.find((error) => error.code === code)?.count ?? 0;
    }
    return row;
  });
}

export function secondsCsv(report: LoadReport): string {
  return rowsToCsv(secondRows(report));
}

export function figuresCsv(report: LoadReport): string {
  return rowsToCsv(figureRows(report));
}
