/**
 * Recognises a table of summaries, in which each row describes many requests, as a benchmark's
 * report does. None of its columns holds single latencies, whatever that column's name and unit.
 */
import { hasShortUnit } from "./cells.ts";
import { type Column, isNumeric, named } from "./columns.ts";

/** `sd` and `ci` count only at the end of a name, unlike in `sd_write_ms` and `ci_job`. */
const namesError = named(
  /\b(std ?(dev|err)?|stdev|variance|ci ?9\d|iqr)\b|\b(sd|ci)( .?s)?$/,
);
const namesValue = named(
  /\b(mean|avg|average|mittelwert|med(ian)?|m(in|ax)(imum)?|rmse|sum|t?p ?\d\d+|\d+th|percentile|quantile)\b/,
);
const namesPercentile = named(/\b(median|t?p ?[5-9]\d+|[5-9]\d+th)\b/);
/** A log of single requests may have statistics of the requests so far beside each latency. */
const isRunning = named(/\b(rolling|running|moving|cumulative|so far)\b/);

export const isStatistic = (column: Column): boolean =>
  namesValue(column) || namesError(column) || /\d ?%|^0?\.9\d*$/.test(column.head);

const namesBound = named(/\b(lower|upper|ci (low?|hi(gh)?))\b|^(low?|hi(gh)?)( .?s)?$/);

const isSpread = (column: Column): boolean =>
  namesError(column) || namesPercentile(column) || /^[5-9]\S* ?%/.test(column.head);

/** True if the column has the same value in all its rows, and has at least `rowsMin` of them. */
export const isConstant = ({ first }: Column, rowsMin: number = 10): boolean =>
  first.length >= rowsMin && new Set(first).size === 1;

/** Returns the columns that suggest summaries, but are too weak a sign for a refusal. */
export function doubtfulColumns(columns: readonly Column[]): Column[] {
  return [
    ...statisticsIn(columns).filter((column) => isSpread(column) || hasShortUnit(column.head)),
    ...columns.filter((column) => namesBound(column) && isNumeric(column)),
  ];
}

/** Returns the columns of numbers that are headed as statistics of their own row. */
function statisticsIn(columns: readonly Column[]): Column[] {
  return columns.filter((column) => isStatistic(column) && isNumeric(column) && !isRunning(column));
}

/**
 * Returns the columns which show that a table holds summaries, or none if it does not. It takes two
 * statistics, one of them a percentile or a deviation, because `max_retries` and `avg_size` may
 * well describe a single request. A constant column does not count, because it may be a target such
 * as `slo_p99`. A column that names each row's statistic is enough alone.
 */
export function summaryColumns(columns: readonly Column[]): Column[] {
  const statistics = statisticsIn(columns).filter((column) => !isConstant(column, 3));
  if (statistics.some(isSpread) && statistics.length > 1) return statistics;
  const rows = Math.max(...columns.map(({ first }) => first.length));
  return columns.filter((column) =>
    named(/^(figure|statistic)$/)(column) && !isNumeric(column) && column.first.length === rows
  );
}
