/**
 * The files of a load test's report, by name, each with the function that makes its content. They
 * are written to a directory or offered as downloads.
 */
import { figuresCsv, type LoadReport, secondsCsv } from "./report.ts";
import { loadReportHtml } from "./report_html.ts";

export const LOAD_FILES: ReadonlyMap<string, (report: LoadReport) => string> = new Map([
  ["report.html", loadReportHtml],
  ["result.json", (report) => `${JSON.stringify(report, null, 2)}\n`],
  ["seconds.csv", secondsCsv],
  ["figures.csv", figuresCsv],
]);
