/** Parts of the sentences that reports open with. */
import { rounded, type Row } from "../experiment.ts";

/** The rows that have a figure in the column, from the lowest to the highest. */
export function rankedBy(rows: readonly Row[], column: string): Row[] {
  return rows.filter((row) => typeof row[column] === "number")
    .toSorted((a, b) => Number(a[column]) - Number(b[column]));
}

/** "62 to 100%", or "100%". Only all is 100%: 99.96 is not rounded up to it. */
export function percentRange(...percents: number[]): string {
  const ends = [Math.min(...percents), Math.max(...percents)]
    .map((percent) => rounded(percent, percent > 99.9 ? 6 : 3));
  return `${[...new Set(ends)].join(" to ")}%`;
}

/** For an experiment that expects no failures, and so has no share served for its plots. */
export function failureWarnings(hasFailures: boolean): string[] {
  return hasFailures ? ["some requests failed, and the figures leave them out"] : [];
}
