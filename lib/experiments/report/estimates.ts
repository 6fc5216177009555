/**
 * The columns in which a row records how uncertain its figures are, and the formatting of that
 * uncertainty in tables.
 */
import { type Cell, rounded, type Row } from "../experiment.ts";

/**
 * The name of the column that lists a row's unreliable figures: those that rest on too few
 * operations, outages or runs. `figures/evidence.ts` has the rules.
 */
export const TOO_FEW = "tooFew";
/** The number of observations that a figure needs, such as operations beyond a percentile. */
export const BEYOND_MIN = 10;
export const TOO_FEW_NOTE = "† rests on too few operations or outages";
/** The name of the column that explains why some figures of a row have no value. */
export const WHY_EMPTY = "whyEmpty";

export function hasTooFew(row: Row, column: string): boolean {
  return `${row[TOO_FEW]}`.split(" ").includes(column);
}

export function byServed(a: Row, b: Row): number {
  return Number(a.served) - Number(b.served);
}

/**
 * Formats a row's share served. A share above 99.9% gets more digits, so that 99.98% does not
 * become 100%.
 */
export function percent({ served }: Row): string {
  return `${rounded(Number(served), Number(served) > 99.9 ? 6 : 3)}%`;
}

/**
 * Returns the number of rows that have no value in `column`, although other rows of the same kind
 * of operation have one.
 */
export function gapsIn(rows: readonly Row[], column: string): number {
  const kinds = new Set(rows.filter((row) => row[column] !== null).map((row) => row.operation));
  return rows.filter((row) => row[column] === null && kinds.has(row.operation)).length;
}

/**
 * Returns the row without the columns about uncertainty: the interval ends such as `p99Low`,
 * `tooFew` and `whyEmpty`.
 */
export function withoutQualifiers(row: Row): Row {
  if (!(TOO_FEW in row)) return row;
  const qualifiers = [
    TOO_FEW,
    WHY_EMPTY,
    ...Object.keys(row).flatMap((name) => [`${name}Low`, `${name}High`]),
  ];
  return Object.fromEntries(Object.entries(row).filter(([name]) => !qualifiers.includes(name)));
}

/**
 * Formats a row for display. Each figure's interval and its mark of too little data are merged into
 * its cell, as in "12.3† (11.9 to 12.8)".
 */
export function readable(
  row: Row,
  columns: readonly string[] = Object.keys(withoutQualifiers(row)),
): Row {
  const cellOf = (column: string): Cell => {
    const [value = null, low, high] = ["", "Low", "High"].map((end) => row[column + end]);
    const hasInterval = TOO_FEW in row && typeof low === "number";
    const more = (hasTooFew(row, column) ? "†" : "") + (hasInterval ? ` (${low} to ${high})` : "");
    return more === "" ? value : `${value}${more}`;
  };
  return Object.fromEntries(columns.map((name) => [name, cellOf(name)]));
}

/**
 * Returns the legend that explains the brackets and the † in rows formatted by {@link readable}.
 */
export function legendOf(rows: readonly Row[]): string {
  const cells = rows.flatMap(Object.values).join();
  return [
    .../\d to \d/.test(cells) ? ["In brackets is the 95% interval over the runs."] : [],
    ...cells.includes("†") ? [`${TOO_FEW_NOTE}: lengthen the load, or add runs.`] : [],
  ].join(" ");
}
