/** The rows that a plot shows. */
import type { Cell, PlotSpec, Row, Series } from "../experiment.ts";

/** The part of a result that plots show. */
export interface Drawn {
  readonly rows: readonly Row[];
  readonly series: Series;
  readonly reference: { readonly rows: Row[]; readonly comparisons: { row: Row }[] } | null;
  readonly parameters?: Readonly<Record<string, unknown>>;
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

export function rowsBehind({ from }: PlotSpec, { rows, series }: Drawn): readonly Row[] {
  return from === "rows" ? rows : series[from] ?? [];
}

/** The rows of a result that can be drawn. */
export function drawnRows(spec: PlotSpec, result: Drawn): readonly Row[] {
  const drawn = rowsBehind(spec, result).filter((row) => isDrawable(spec, row));
  const { along } = spec;
  return along === undefined ? drawn : drawn.sort((a, b) => Number(a[along]) - Number(b[along]));
}

/** The name of the small plot that a row is in. A number, true or false alone would mean nothing. */
export function facetOf({ facet, subfacets = [] }: PlotSpec, row: Row): string {
  return (facet === undefined ? [] : [facet, ...subfacets])
    .map((column) => typeof row[column] === "string" ? row[column] : `${column} ${row[column]}`)
    .join(", ");
}

/** A logarithmic axis cannot show 0. */
function isDrawable(spec: PlotSpec, row: Row): boolean {
  const y = row[spec.y];
  const x = row[spec.x];
  if (typeof y !== "number" || x === undefined || x === null) return false;
  return !(spec.yScale === "log" && y <= 0) && !(spec.xScale === "log" && Number(x) <= 0);
}

/** The values of a column, each once. */
export function distinct(rows: readonly Row[], column: string): Cell[] {
  return [...new Set(rows.map((row) => row[column] ?? null))];
}
