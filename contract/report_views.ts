/**
 * Prepares reports and comparisons for the pages: renders plots as SVG, and cuts tables to their
 * first rows.
 */
import { formatSeconds } from "../lib/text/format.ts";
import type { ComparisonView, PlotView, ReportView, TableView } from "./run_api.ts";
import type { Experiment, Row } from "../lib/experiments/experiment.ts";
import { formatValue } from "../lib/config/parameters.ts";
import { headsOf } from "../lib/experiments/report/column_heads.ts";
import { columnsOf, rowsToCsv } from "../lib/tables/csv.ts";
import { differencesOf, parameterDifferences } from "../lib/experiments/report/differences.ts";
import { NARROW, plotSvg } from "../lib/experiments/report/plot_svg.ts";
import { publishedRows } from "../lib/experiments/report/published.ts";
import {
  answerOf,
  readingOf,
  type Result,
  summaryOfResult,
  valuesOf,
} from "../lib/experiments/report/result.ts";
import { type Drawn, type Overlay, savedRows } from "../lib/experiments/report/plot_data.ts";

/** The most rows of a table that a page shows. The downloadable files have all rows. */
const ROWS_SHOWN_MAX = 200;

export function reportView(
  { experiment, result }: { readonly experiment: Experiment; readonly result: Result },
): ReportView {
  const { environment, reference } = result;
  return {
    points: environment.points,
    answer: answerOf(experiment, result),
    warnings: result.warnings ?? [],
    summary: summaryOfResult(experiment, result)
      .map(({ title, text, rows }) => ({ text, table: tableOf(title, rows, (head) => head) })),
    plots: plotViews(experiment, result),
    tables: [
      tableOf("rows", result.rows, headsOf(experiment)),
      ...Object.entries(result.series).map(([name, rows]) =>
        tableOf(name, rows, headsOf(experiment, name))
      ),
    ],
    columns: experiment.columns,
    reading: readingOf(experiment, result),
    checks: result.checks,
    notChecked: result.notChecked ?? [],
    published: reference === null ? null : {
      source: reference.source,
      note: reference.note,
      table: tableOf(
        "published",
        reference.comparisons.length === 0
          ? reference.rows
          : publishedRows(experiment, reference.comparisons, result.parameters),
        headsOf(experiment),
      ),
    },
    parameters: Object.entries(result.parameters).map(([name, value]) => [
      name,
      formatValue(value),
      experiment.parameters[name]?.about ?? "",
    ]),
    facts: [
      ["Seed", result.seed],
      ["Started", result.startedAt],
      ["Work", formatSeconds(result.durationMs)],
      ["Version", environment.version],
      ["Runtime", environment.runtime],
      ["System", `${environment.os}, ${environment.cores} cores`],
    ],
    workbench: experiment.asQuestion?.(valuesOf(experiment, result), result.seed),
  };
}

type Numbered = readonly [id: string, result: Result];

export function comparisonView(experiment: Experiment, a: Numbered, b: Numbered): ComparisonView {
  const names = [`run ${a[0]}`, `run ${b[0]}`] as const;
  const note = `solid: ${names[0]}, dashed: ${names[1]}`;
  const { figures, compared, onlyA, onlyB } = differencesOf(experiment, a[1], b[1]);
  const parameters = parameterDifferences(a[1], b[1]);
  const headOf = headsOf(experiment);
  return {
    warnings: { a: a[1].warnings ?? [], b: b[1].warnings ?? [] },
    plots: plotViews(experiment, a[1], { result: b[1], note, names }),
    parameters,
    shared: Object.entries(a[1].parameters)
      .filter(([name]) => !parameters.some((each) => each.name === name))
      .map(([name, value]) => [name, formatValue(value)]),
    figures: tableOf(
      "differences",
      figures.map((each) => ({
        ...each.row,
        figure: headOf(each.column),
        [`run ${a[0]}`]: each.a,
        [`run ${b[0]}`]: each.b,
        change: percent(each.change, true),
      })),
      headOf,
    ),
    compared,
    onlyA,
    onlyB,
  };
}

export function plotViews(
  { plots }: Pick<Experiment, "plots">,
  result: Drawn,
  overlay?: Overlay,
  width?: number,
): PlotView[] {
  return plots.flatMap((spec) => {
    const svg = plotSvg(spec, result, overlay, width);
    if (svg === null) return [];
    const narrowSvg = plotSvg(spec, result, overlay, NARROW) ?? svg;
    const csv = rowsToCsv(savedRows(spec, result, overlay));
    return [{ name: spec.name, title: spec.title, svg, narrowSvg, from: spec.from, csv }];
  });
}

function tableOf(
  name: string,
  rows: readonly Row[],
  headOf: (column: string) => string,
): TableView {
  const columns = columnsOf(rows);
  return {
    name,
    columns,
    heads: columns.map(headOf),
    rows: rows.slice(0, ROWS_SHOWN_MAX).map((row) => columns.map((column) => row[column] ?? null)),
    rowCount: rows.length,
  };
}

function percent(share: number | null, signed = false): string | null {
  if (share === null) return null;
  return `${signed && share > 0 ? "+" : ""}${(100 * share).toFixed(1)}%`;
}
