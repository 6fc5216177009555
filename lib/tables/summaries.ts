/**
 * Recognises a table of summaries, in which each row describes many requests, as a benchmark's
 * report does. None of its columns holds single latencies, whatever that column's name and unit.
 */
import { type Column, isNumeric, named } from "./columns.ts";

const namesStatistic = named(
  /\b(mean|avg|average|mittelwert|med(ian)?|m(in|ax)(imum)?|std ?(dev)?|stdev|sd|rmse|sum|t?p ?\d\d+|\d+th|percentile|quantile)\b/,
);
const namesSpread = named(/\b(median|std ?(dev)?|stdev|sd|t?p ?[5-9]\d+|[5-9]\d+th)\b/);
/** A log of single requests may have statistics of the requests so far beside each latency. */
const isRunning = named(/\b(rolling|running|moving|cumulative|so far)\b/);

export const isStatistic = (column: Column): boolean =>
  namesStatistic(column) || /\d ?%|^0?\.9\d*$/.test(column.head);

/**
 * Returns the columns which show that a table holds summaries, or none if it does not. It takes two
 * statistics, one of them a percentile or a deviation, because `max_retries` and `avg_size` may
 * well describe a single request. A column that names each row's statistic is enough alone.
 */
export function summaryColumns(columns: readonly Column[]): Column[] {
  const statistics = columns.filter((column) => isStatistic(column) && !isRunning(column));
  const hasSpread = statistics.some((each) => namesSpread(each) || /^[5-9]\S* ?%/.test(each.head));
  if (hasSpread && statistics.length > 1) return statistics;
  const rows = Math.max(...columns.map(({ first }) => first.length));
  return columns.filter((column) =>
    named(/^(figure|statistic)$/)(column) && !isNumeric(column) && column.first.length === rows
  );
}
