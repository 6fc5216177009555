/** How rows say that a figure is uncertain, and how tables show that. */
import type { Cell, Row } from "../experiment.ts";

/** The column that names the figures which rest on fewer than {@link BEYOND_MIN} events. */
export const TOO_FEW = "tooFew";
export const BEYOND_MIN = 10;
export const TOO_FEW_NOTE = "† rests on too few operations or outages";
/** The column that says why a row lacks a figure of the whole run. */
export const WHY_EMPTY = "whyEmpty";

export function hasTooFew(row: Row, column: string): boolean {
  return `${row[TOO_FEW]}`.split(" ").includes(column);
}

/** How many rows lack a figure that other rows of their operation have. */
export function gapsIn(rows: readonly Row[], column: string): number {
  const kinds = new Set(rows.filter((row) => row[column] !== null).map((row) => row.operation));
  return rows.filter((row) => row[column] === null && kinds.has(row.operation)).length;
}

/** The row without the columns that only qualify others. */
export function withoutQualifiers(row: Row): Row {
  if (!(TOO_FEW in row)) return row;
  const qualifiers = [
    TOO_FEW,
    WHY_EMPTY,
    ...Object.keys(row).flatMap((name) => [`${name}Low`, `${name}High`]),
  ];
  return Object.fromEntries(Object.entries(row).filter(([name]) => !qualifiers.includes(name)));
}

/** The row for a reader, with cells such as "12.3† (11.9 to 12.8)". */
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

/** Explains the brackets and marks that {@link readable} rows have. */
export function legendOf(rows: readonly Row[]): string {
  const cells = rows.flatMap(Object.values).join();
  return [
    .../\d to \d/.test(cells) ? ["In brackets is the 95% interval over the runs."] : [],
    ...cells.includes("†") ? [`${TOO_FEW_NOTE}: lengthen the load, or add runs.`] : [],
  ].join(" ");
}
