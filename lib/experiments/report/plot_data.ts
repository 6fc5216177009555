/** The rows that a plot shows. */
import { type Cell, type PlotSpec, rounded, type Row, type Series } from "../experiment.ts";
import { hasTooFew } from "./estimates.ts";

/** The part of a result that plots show. */
export interface Drawn {
  readonly rows: readonly Row[];
  readonly series: Series;
  readonly reference: { readonly rows: Row[]; readonly comparisons: { row: Row }[] } | null;
  readonly parameters?: Readonly<Record<string, unknown>>;
  readonly warnings?: readonly string[] | undefined;
  /** For a page that has other names than the file: gives a warning in its words. */
  readonly reworded?: (warning: string) => string;
  readonly environment?: { readonly points: { readonly done: number; readonly total: number } };
}

/** A second result in the same plot, drawn with dashes. */
export interface Overlay {
  readonly result: Drawn;
  /** Says which is which, in the plot's corner. */
  readonly note: string;
  /** What the saved rows call the first result and this one. */
  readonly names?: readonly [solid: string, dashed: string];
}

/** The published rows that have a measured counterpart for the same parameters. */
export function comparableRows(spec: PlotSpec, { reference, parameters = {} }: Drawn): Row[] {
  const has = (all: Readonly<Record<string, unknown>>, part: Row) =>
    Object.entries(part).every(([name, value]) => all[name] === value);
  if (!spec.published || reference === null || !has(parameters, spec.publishedFor ?? {})) return [];
  return reference.rows.filter((row) =>
    isDrawable(spec, row) && reference.comparisons.some((each) => has(row, each.row))
  );
}

/** The rows that a plot is about, also those that cannot be drawn. */
export function pointRows(spec: PlotSpec, { rows, series }: Drawn): readonly Row[] {
  const { from, x, y, along, applies } = spec;
  const own = (from === "rows" ? rows : series[from] ?? [])
    .filter((row) => x in row && y in row && (hasValues(spec, row) || (applies?.(row) ?? true)));
  return along === undefined ? own : sortedBy(own, along);
}

/** The rows of a result that can be drawn. */
export function drawnRows(spec: PlotSpec, result: Drawn): readonly Row[] {
  return pointRows(spec, result).filter((row) => isDrawable(spec, row));
}

/** All rows of a plot, for its CSV. If some are dashed, the column `drawn` says whose each row is. */
export function savedRows(spec: PlotSpec, result: Drawn, overlay?: Overlay): readonly Row[] {
  const own = pointRows(spec, result);
  const others = overlay ? pointRows(spec, overlay.result) : comparableRows(spec, result);
  if (others.length === 0) return own;
  const [solid, dashed] = overlay
    ? overlay.names ?? ["solid", "dashed"]
    : ["measured", "published"];
  return [
    ...own.map((row) => ({ ...row, drawn: solid })),
    ...others.map((row) => ({ ...row, drawn: dashed })),
  ];
}

function sortedBy(rows: readonly Row[], column: string): Row[] {
  return rows.toSorted((a, b) => Number(a[column]) - Number(b[column]));
}

/** The same for all rows of one colour in one small plot. */
export function lineOf(spec: PlotSpec, row: Row): string {
  return `${facetOf(spec, row)} ${row[spec.color ?? ""]}`;
}

/** The rows of each line in order, with a `y` of NaN wherever the line must break. */
export function linesThrough(spec: PlotSpec, rows: readonly Row[]): Row[][] {
  const { x, y, along = x, points = [], xScale } = spec;
  const stops = distinct(sortedBy(points, along), along);
  const stopOf = (row: Row): number => stops.indexOf(row[along] ?? null);
  const ordered = xScale === "point" ? rows : sortedBy(rows, along);
  const lines = Map.groupBy(ordered, (row) => lineOf(spec, row));
  return [...lines.values()].map((line) =>
    line.flatMap((row, i) => {
      const gap = { ...row, [y]: NaN };
      if (!isDrawable(spec, row)) return [gap];
      return stopOf(row) - stopOf(line[i - 1] ?? row) > 1 ? [gap, row] : [row];
    })
  );
}

/** The point of a row in words. */
export function placeIn(spec: PlotSpec, row: Row): string {
  if (spec.placeOf !== undefined) return spec.placeOf(row);
  const { x, xLabel, color = "", colorAbout = color } = spec;
  const named = (label: string, cell: Cell = null): string => {
    if (cell === null) return "";
    return Number.isNaN(Number(cell)) ? `${cell}` : `${label}=${rounded(Number(cell), 7)}`;
  };
  return [facetOf(spec, row), named(colorAbout, row[color]), named(xLabel, row[x])]
    .filter(Boolean).join(", ");
}

/** The name of the small plot that a row is in. A number, true or false alone would mean nothing. */
export function facetOf({ facet, subfacets = [] }: PlotSpec, row: Row): string {
  return (facet === undefined ? [] : [facet, ...subfacets])
    .map((column) => typeof row[column] === "string" ? row[column] : `${column} ${row[column]}`)
    .join(", ");
}

export function hasValues({ x, y }: PlotSpec, row: Row): boolean {
  return Number.isFinite(row[y]) && row[x] !== undefined && row[x] !== null;
}

/** A logarithmic axis cannot show 0. */
export function isDrawable(spec: PlotSpec, row: Row): boolean {
  return hasValues(spec, row) && !(spec.yScale === "log" && Number(row[spec.y]) <= 0) &&
    !(spec.xScale === "log" && Number(row[spec.x]) <= 0);
}

export function isUnsure({ x, y }: PlotSpec, row: Row): boolean {
  return hasTooFew(row, x) || hasTooFew(row, y);
}

/** The values of a column, each once. */
export function distinct(rows: readonly Row[], column: string): Cell[] {
  return [...new Set(rows.map((row) => row[column] ?? null))];
}
