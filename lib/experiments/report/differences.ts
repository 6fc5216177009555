/**
 * Compares two results of the same experiment, and lists the figures and parameters that differ.
 */
import type { Cell, Experiment, Row } from "../experiment.ts";
import type { ParameterValue } from "../../config/parameters.ts";
import { formatValue } from "../../config/parameters.ts";
import { columnsOf } from "../../tables/csv.ts";
import type { Result } from "./result.ts";
import { withoutQualifiers } from "./estimates.ts";

type Described = Pick<Experiment, "plots" | "reference">;

interface Difference {
  /** The columns that identify the row, with their values. */
  readonly row: Row;
  readonly column: string;
  readonly a: Cell;
  readonly b: Cell;
  /**
   * The relative change from `a` to `b`: (b - a) / |a|. Null unless both are numbers and `a` is not
   * 0.
   */
  readonly change: number | null;
}

interface Differences {
  /**
   * The figures that differ. Plotted figures come first, and within each group the largest changes
   * come first.
   */
  readonly figures: readonly Difference[];
  /**
   * The number of figures that were compared, in the rows that both results have. Equal figures
   * count too.
   */
  readonly compared: number;
  /** The number of rows that only the first result has. `onlyB` counts those of the second. */
  readonly onlyA: number;
  readonly onlyB: number;
}

/**
 * Compares the rows that both results have. Rows are matched by the columns that hold settings, and
 * all other columns are compared as measurements.
 */
export function differencesOf(experiment: Described, a: Result, b: Result): Differences {
  const rowsA = a.rows.map(withoutQualifiers);
  const rowsB = b.rows.map(withoutQualifiers);
  const keys = keysOf(experiment, rowsA, rowsB);
  const rowsOfB = byKey(rowsB, keys);
  const figures: Difference[] = [];
  let compared = 0;
  let matched = 0;
  for (const [key, row] of byKey(rowsA, keys)) {
    const other = rowsOfB.get(key);
    if (other === undefined) continue;
    matched++;
    const identity = Object.fromEntries(keys.map((name) => [name, row[name] ?? null]));
    for (const column of columnsOf([row, other]).filter((name) => !keys.includes(name))) {
      const before = row[column] ?? null;
      const after = other[column] ?? null;
      if (before !== null || after !== null) compared++;
      if (before === after) continue;
      figures.push({
        row: identity,
        column,
        a: before,
        b: after,
        change: changeOf(before, after),
      });
    }
  }
  const drawn = experiment.plots.flatMap(({ from, y }) =>
    /^(distribution|histogram)/.test(from) ? ["mean", "p99"] : y
  );
  const rank = ({ column }: Difference) => drawn.includes(column) ? 0 : 1;
  const size = ({ a, b, change }: Difference) =>
    a === null || b === null ? 0 : Math.abs(change ?? Infinity);
  return {
    figures: figures.toSorted((x, y) => rank(x) - rank(y) || size(y) - size(x) || 0),
    compared,
    onlyA: a.rows.length - matched,
    onlyB: b.rows.length - matched,
  };
}

/**
 * Returns the parameters whose values differ, formatted as text. A value is null if that result
 * lacks the parameter.
 */
export function parameterDifferences(
  a: Result,
  b: Result,
): { readonly name: string; readonly a: string | null; readonly b: string | null }[] {
  const text = (value: ParameterValue | undefined) =>
    value === undefined ? null : formatValue(value);
  return [...new Set([...Object.keys(a.parameters), ...Object.keys(b.parameters)])]
    .map((name) => ({ name, a: text(a.parameters[name]), b: text(b.parameters[name]) }))
    .filter((each) => each.a !== each.b);
}

/**
 * Returns the columns that hold settings, and so identify a row. These are the text columns and the
 * key columns of the published figures. A row lists its settings first, so leading columns count
 * too, as long as a plot varies them or two rows would be indistinguishable without them.
 */
function keysOf({ plots, reference }: Described, a: readonly Row[], b: readonly Row[]): string[] {
  const rows = [...a, ...b];
  const columns = columnsOf(rows);
  const keys = columns.filter((name) =>
    reference?.keys.includes(name) || rows.some((row) => typeof row[name] === "string")
  );
  const varied = plots.flatMap(({ mark, x, xScale, color, facet }) => [
    ...(mark === "dot" && xScale !== "point" ? [] : [x]),
    color,
    facet,
  ]);
  const areDistinct = (of: readonly Row[]) =>
    new Set(of.map((row) => identityOf(row, keys))).size === of.length;
  // The last column is never a setting, because at least one column must be a measurement.
  for (const name of columns.filter((name) => !keys.includes(name)).slice(0, -1)) {
    const isDrawn = plots.some(({ y }) => y === name);
    if (!varied.includes(name) && (isDrawn || areDistinct(a) && areDistinct(b))) break;
    keys.push(name);
  }
  return columns.filter((name) => keys.includes(name));
}

function identityOf(row: Row, keys: readonly string[]): string {
  return JSON.stringify(keys.map((name) => row[name] ?? null));
}

/**
 * Indexes the rows by the values of their `keys` columns. Rows with the same values are told apart
 * by their order.
 */
function byKey(rows: readonly Row[], keys: readonly string[]): Map<string, Row> {
  const found = new Map<string, Row>();
  for (const row of rows) {
    const identity = identityOf(row, keys);
    let count = 0;
    while (found.has(`${identity}${count}`)) count++;
    found.set(`${identity}${count}`, row);
  }
  return found;
}

function changeOf(a: Cell, b: Cell): number | null {
  if (typeof a !== "number" || typeof b !== "number" || a === 0) return null;
  return (b - a) / Math.abs(a);
}
