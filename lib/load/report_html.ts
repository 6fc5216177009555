/** The report of a load test: one self-contained HTML page with plots over time and a histogram. */
import escapeHtml from "escape-html";
import { formatSeconds } from "../text/format.ts";
import type { Row } from "../experiments/experiment.ts";
import { columnHead } from "../experiments/report/column_heads.ts";
import { fold, plotFigures, reportPage, table } from "../experiments/report/report_html.ts";
import { Schedule } from "../experiments/workload/load.ts";
import { loadAnswer, loadTable, loadWarnings, thresholdText } from "./answer.ts";
import { describeCluster } from "./loaded_cluster.ts";
import type { LoadReport } from "./report.ts";
import { curveName, describeSettings, measuredLoad } from "./settings.ts";
import { drawnLoad, LOAD_READING, loadPlots, mainPlotOf, wholePoints } from "./plots.ts";
import type { LoadPoint } from "./timeline.ts";

export function loadReportHtml(report: LoadReport): string {
  const { name, target, cluster, settings, startedAt, isComplete, all, command } = report;
  const drawn = drawnLoad(report);
  const series = { ...drawn.series, curve: curveRows(settings, wholePoints(report)) };
  const main = mainPlotOf(report, true);
  const specs = loadPlots(report.moments, settings.rampUpSeconds)
    .sort((a, b) => Number(b.name === main) - Number(a.name === main));
  const [mainPlot = "", ...plots] = plotFigures(specs, { ...drawn, series });
  const warnings = [...isComplete ? [] : ["The load was stopped early."], ...loadWarnings(report)];
  const thresholds = report.thresholds.map((each) => `<p>${escapeHtml(thresholdText(each))}</p>`);
  const errors = report.errors.map(({ code, count, example }) => ({ error: code, count, example }));
  const body = `<p class="dim">Dynamo Simulator · load test</p>
<h1>${escapeHtml(name)}</h1>
<p class="answer">${escapeHtml(loadAnswer(report))}</p>
${warnings.length === 0 ? "" : `<p class="notice">${escapeHtml(warnings.join(" "))}</p>`}
<div class="lead">${mainPlot}${table(figureRows(report), {})}</div>
<p class="question">${escapeHtml(describeSettings(settings))}</p>
${cluster === null ? "" : `<p class="question">${escapeHtml(describeCluster(cluster))}</p>`}
<p class="dim">${escapeHtml(target)}. ${formatSeconds(all.elapsedMs)} from ${
  escapeHtml(startedAt)
}.</p>
${fold("More plots", `${plots.join("")}<p class="dim">${LOAD_READING}</p>`)}
${thresholds.length === 0 ? "" : fold("Thresholds", thresholds.join(""))}
${errors.length === 0 ? "" : fold("Errors", table(errors, {}))}
${fold("Settings", table(settingRows(report), {}))}
${command === null ? "" : fold("Repeat it", `<pre>${escapeHtml(command)}</pre>`)}`;
  return reportPage(name, body);
}

function figureRows(report: LoadReport): Row[] {
  const { columns, rows } = loadTable(report);
  return rows.map((row) => Object.fromEntries(row.map((cell, i) => [columns[i], cell])));
}

function settingRows({ settings }: LoadReport): Row[] {
  return Object.entries(settings).map(([setting, value]) => ({
    setting: setting === "rampUpSeconds" ? "ramp-up, seconds" : columnHead(setting),
    value: setting === "curve" ? curveName(value) : `${value ?? "–"}`,
  }));
}

/**
 * Returns the rows of the plot "The load curve": for each interval after the ramp-up, the planned
 * rate and the rate of successful operations.
 */
function curveRows(settings: LoadReport["settings"], points: readonly LoadPoint[]): Row[] {
  if (settings.curve === undefined) return [];
  const load = measuredLoad(settings);
  if (load.arrivals.kind !== "open") return [];
  const schedule = new Schedule(load.arrivals, load);
  return points.filter(({ atSeconds }) => atSeconds >= settings.rampUpSeconds).flatMap((point) => {
    const { atSeconds: from, seconds, operations } = point;
    const due = schedule.dueBy(1_000 * (from + seconds)) - schedule.dueBy(1_000 * from);
    const ok = operations.reduce((sum, each) => sum + each.ok, 0);
    const atSeconds = from + seconds / 2;
    return [
      { atSeconds, line: "planned", perSecond: due / seconds },
      { atSeconds, line: "successful", perSecond: ok / seconds },
    ];
  });
}
