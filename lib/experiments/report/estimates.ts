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

/** Formats a row's share served. */
export function percent(row: Row): string {
  return `${shortFigure(row, "served")}%`;
}

/** Returns the ends of a figure's interval, or null if the figure has none. */
function intervalOf(row: Row, column: string): readonly [low: number, high: number] | null {
  const [low, high] = [row[`${column}Low`], row[`${column}High`]];
  return typeof low === "number" && typeof high === "number" ? [low, high] : null;
}

/**
 * Returns the number of decimals that a figure deserves, which is -1 for whole tens.
 *
 * The last digit is the first one that the nearer end of the interval puts in doubt, as in 18.3
 * (17.9 to 18.6), but there are at least two digits, and 105 is not rounded to whole tens.
 * Without an interval there are three, and all digits of a whole number. A figure just below 100
 * keeps enough digits to differ from 100 if it may be a percentage.
 */
function decimalsOf(value: number, interval: readonly number[] | null): number {
  // Rounding removes the error of a subtraction, as in 100 - 99.9.
  const firstDigitOf = (size: number): number => -Math.floor(Math.log10(rounded(size, 8)));
  const margins = interval?.map((end) => Math.abs(end - value)).filter((each) => each > 0) ?? [];
  const first = value === 0 ? -Infinity : firstDigitOf(Math.abs(value));
  const fewest = first === -2 ? 0 : first + 1;
  const decimals = margins.length > 0
    ? Math.max(fewest, firstDigitOf(Math.min(...margins)))
    : Math.max(first + 2, 0);
  const mayBeAlmostAll = value > 90 && value < 100 && (interval?.[1] ?? 0) <= 100;
  return mayBeAlmostAll ? Math.max(decimals, firstDigitOf(100 - value)) : decimals;
}

function withDecimals(value: number, decimals: number): string {
  if (decimals < 0) return `${Math.round(value / 10 ** -decimals) * 10 ** -decimals}`;
  // The ends of a percentage are exact, so they get no zeros.
  return value === 0 || value === 100 ? `${value}` : value.toFixed(decimals);
}

/** Returns a row's figure, which must be a number, with the digits that its interval allows. */
export function shortFigure(row: Row, column: string): string {
  const value = Number(row[column]);
  const interval = intervalOf(row, column);
  const text = withDecimals(value, decimalsOf(value, interval));
  // A trailing zero shows how precise a figure is, which only an interval of some width tells.
  return interval === null || interval[0] === interval[1] ? `${Number(text)}` : text;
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
    const value = row[column] ?? null;
    const mark = hasTooFew(row, column) ? "†" : "";
    const interval = TOO_FEW in row ? intervalOf(row, column) : null;
    if (interval === null || typeof value !== "number") return mark ? `${value}${mark}` : value;
    const short = shortFigure(row, column);
    const ends = interval.map((end) =>
      end === value ? short : withDecimals(end, decimalsOf(value, interval))
    );
    return `${short}${mark} (${ends.join(" to ")})`;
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
