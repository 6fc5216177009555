/** A plot in words and as a table, for experiments that have no answer or summary of their own. */
import {
  type Experiment,
  type PlotSpec,
  rounded,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import { columnHead, headsOf } from "./column_heads.ts";
import { distinct, type Drawn, drawnRows } from "./plot_data.ts";

/** A longer series is a curve or a histogram, which the result's rows sum up. */
const SERIES_ROWS_MAX = 40;
/** The height of a histogram's bins answers no question, so its sentence is about the means. */
const MEANS = { title: "Mean latency", from: "rows", x: "operation", y: "mean", yLabel: "ms" };

/** What a drawing without axes shows. */
export function captionOf({ title, xLabel, yLabel, color, colorAbout }: PlotSpec): string {
  const colours = color === undefined ? "" : ` Colours: ${colorAbout ?? columnHead(color)}.`;
  return `${title}. Up: ${yLabel}. Across: ${xLabel}.${colours}`;
}

/** The lowest and the highest value of the first plot, and where they are. */
export function rangeSentence(experiment: Experiment, result: Drawn): string {
  const [plot] = experiment.plots;
  if (plot === undefined) return "";
  const spec: PlotSpec = plot.from === "histogram" ? { ...plot, ...MEANS } : plot;
  // A value of 0 counts, even if a logarithmic axis leaves it out.
  const rows = drawnRows({ ...spec, yScale: "linear" }, result);
  const values = distinct(rows, spec.y).map(Number).sort((a, b) => a - b);
  const [lowest, highest] = [values[0], values.at(-1)];
  if (lowest === undefined || highest === undefined) return "";
  const subject = `${spec.title} (${spec.yLabel})`;
  if (lowest === highest) return `${subject}: ${rounded(lowest, 5)} throughout.`;
  const headOf = headsOf(experiment, spec.from);
  const varied = placeColumns(spec, rows).filter((column) => distinct(rows, column).length > 1);
  const located = (value: number): string => {
    const alike = rows.filter((row) => row[spec.y] === value);
    const shared = varied.filter((column) => distinct(alike, column).length === 1)
      .map((column) => `${column === "line" ? "" : `${headOf(column)}: `}${alike[0]?.[column]}`);
    const places = alike.length > 1 ? [`at ${alike.length} points`, ...shared] : shared;
    return `${rounded(value, 5)} (${places.join("; ")})`;
  };
  return `${subject}: from ${located(lowest)} to ${located(highest)}.`;
}

/** The figures of the first plot; nothing if it has none. */
export function plottedTable(experiment: Experiment, result: Drawn): SummaryPart[] {
  const [spec] = experiment.plots;
  if (spec === undefined) return [];
  const plotted = drawnRows({ ...spec, yScale: "linear" }, result);
  const isCurve = spec.from !== "rows" && plotted.length > SERIES_ROWS_MAX;
  const columns = [...placeColumns(spec, plotted), spec.y];
  const headOf = headsOf(experiment, isCurve ? "rows" : spec.from);
  const rows = (isCurve ? result.rows : plotted).map((row): Row => {
    const shown = isCurve ? Object.keys(row) : columns;
    return Object.fromEntries(shown.map((column) => [headOf(column), row[column] ?? null]));
  });
  return rows.length === 0 ? [] : [{ title: "The main figures", text: "", rows }];
}

/** The columns that tell points apart. Where both axes are measured, only a row's first one does. */
function placeColumns({ facet, color, x }: PlotSpec, rows: readonly Row[]): string[] {
  const [first] = Object.keys(rows[0] ?? {});
  return [...new Set([first, facet, color, x])].filter((column) => column !== undefined);
}
