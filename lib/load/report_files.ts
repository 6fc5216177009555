/** The files that show a load test: for a directory, or as downloads. */
import { figuresCsv, type LoadReport, secondsCsv } from "./report.ts";
import { loadReportHtml } from "./report_html.ts";

export const LOAD_FILES: ReadonlyMap<string, (report: LoadReport) => string> = new Map([
  ["report.html", loadReportHtml],
  ["result.json", (report) => `${JSON.stringify(report, null, 2)}\n`],
  ["seconds.csv", secondsCsv],
  ["figures.csv", figuresCsv],
]);
