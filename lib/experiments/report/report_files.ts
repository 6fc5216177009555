/**
 * Builds the files of a result's report, which are written to a directory or offered as downloads.
 */
import { rowsToCsv } from "../../tables/csv.ts";
import type { Experiment } from "../experiment.ts";
import { plotSvg } from "./plot_svg.ts";
import { reportHtml } from "./report_html.ts";
import type { Result } from "./result.ts";

interface ReportFile {
  readonly name: string;
  readonly text: string;
}

/**
 * Returns all files of a report: `result.json`, `rows.csv`, `<series>.csv`, `<plot>.svg` and
 * `report.html`.
 */
export function reportFiles(experiment: Experiment, result: Result): ReportFile[] {
  return fileNames(experiment, result).flatMap((name) => {
    const text = fileText(name, experiment, result);
    return text === null ? [] : [{ name, text }];
  });
}

/**
 * Returns the names of a report's files. The list includes every plot, although a plot without data
 * yields no file.
 */
export function fileNames(experiment: Experiment, result: Result): string[] {
  return [
    "result.json",
    "rows.csv",
    ...Object.keys(result.series).map((name) => `${name}.csv`),
    ...experiment.plots.map(({ name }) => `${name}.svg`),
    "report.html",
  ];
}

/**
 * Returns the content of the report's file with this name, or null if the result has no such file.
 */
export function fileText(name: string, experiment: Experiment, result: Result): string | null {
  if (name === "result.json") return JSON.stringify(result, null, 2) + "\n";
  if (name === "report.html") return reportHtml(experiment, result);
  const [, base = "", kind] = /^(.+)\.(csv|svg)$/.exec(name) ?? [];
  if (kind === "svg") {
    const spec = experiment.plots.find((plot) => plot.name === base);
    return spec === undefined ? null : plotSvg(spec, result);
  }
  const rows = base === "rows" ? result.rows : result.series[base];
  return kind === "csv" && rows !== undefined ? rowsToCsv(rows) : null;
}
