/** Helpers for the sentences with which the catalogue's reports open. */
import { rounded, type Row } from "../experiment.ts";

/**
 * Returns the rows that have a number in the column, sorted by that number from the lowest to the
 * highest.
 */
export function rankedBy(rows: readonly Row[], column: string): Row[] {
  return rows.filter((row) => typeof row[column] === "number")
    .toSorted((a, b) => Number(a[column]) - Number(b[column]));
}

/**
 * Formats the range of some percentages, such as "62 to 100%" or "100%". A value like 99.96 keeps
 * its digits, so that it is not rounded up to 100.
 */
export function percentRange(...percents: number[]): string {
  const ends = [Math.min(...percents), Math.max(...percents)]
    .map((percent) => rounded(percent, percent > 99.9 ? 6 : 3));
  return `${[...new Set(ends)].join(" to ")}%`;
}

/**
 * Returns a warning if requests failed. It is for experiments that expect no failures, and whose
 * plots therefore do not show the share served.
 */
export function failureWarnings(hasFailures: boolean): string[] {
  return hasFailures ? ["some requests failed, and the figures leave them out"] : [];
}
