/** The report of a load test: one self-contained HTML page with plots over time and a histogram. */
import { formatCount, formatSeconds } from "../../text/format.ts";
import type { PlotSpec, Row } from "../experiment.ts";
import { columnHead } from "../report/column_heads.ts";
import { escaped } from "../report/plot_svg.ts";
import { plotFigures, reportPage, section, table, wrapped } from "../report/report_html.ts";
import { Schedule } from "../workload/load.ts";
import type { LoadFigures } from "../workload/tally.ts";
import { describeCluster } from "./loaded_cluster.ts";
import type { LoadMoment, LoadReport } from "./report.ts";
import { curveName, describeSettings, measuredLoad } from "./settings.ts";
import { latencyTexts, measuredText } from "./text.ts";
import type { LoadPoint } from "./timeline.ts";

const TIME = { x: "atSeconds", xLabel: "time, s", mark: "line" } as const;

const PLOTS: readonly PlotSpec[] = [
  {
    ...TIME,
    name: "latency",
    title: "Latency over time",
    from: "latency",
    y: "ms",
    yLabel: "latency, ms",
    yScale: "log",
    color: "line",
  },
  {
    ...TIME,
    name: "rate",
    title: "Successful operations a second",
    from: "rate",
    y: "perSecond",
    yLabel: "operations a second",
    color: "operation",
  },
  {
    ...TIME,
    name: "curve",
    title: "The load curve",
    from: "curve",
    y: "perSecond",
    yLabel: "operations a second",
    color: "line",
  },
  {
    ...TIME,
    name: "errors",
    title: "Errors a second, by kind",
    from: "errors",
    y: "perSecond",
    yLabel: "errors a second",
    color: "error",
  },
];

const HISTOGRAM: PlotSpec = {
  name: "histogram",
  title: "Distribution of the latencies",
  from: "histogram",
  mark: "steps",
  x: "fromMs",
  x2: "toMs",
  xLabel: "latency, ms",
  y: "percent",
  yLabel: "% of the operations",
  color: "operation",
};

export function loadReportHtml(report: LoadReport): string {
  const { name, target, cluster, settings, startedAt, isComplete, all, command } = report;
  const drawn = { rows: [], reference: null, series: seriesOf(report) };
  const moments = momentsOf(report);
  const plots = plotFigures([...PLOTS.map((spec) => ({ ...spec, moments })), HISTOGRAM], drawn);
  const stopped = isComplete ? "" : `<p class="notice">The load was stopped early.</p>`;
  const body = `<p class="dim">Dynamo Simulator · load test</p>
<h1>${escaped(name)}</h1>
<p class="question">${escaped(describeSettings(settings))}</p>
${cluster === null ? "" : `<p class="question">${escaped(describeCluster(cluster))}</p>`}
<p class="dim">${escaped(target)}. ${formatSeconds(all.elapsedMs)} from ${escaped(startedAt)}.</p>
${stopped}${thresholds(report)}
${figures(report)}
${plots.join("\n")}
<p class="dim">The histogram has the successful operations, and its last step all slower ones. The
other latencies include errors, unless these would lower them. Latencies in an open loop count from the
intended start of an operation.</p>
${errors(report)}
${section("Settings", table(settingRows(report), {}))}
${command === null ? "" : section("Repeat it", `<pre>${escaped(command)}</pre>`)}`;
  return reportPage(name, body);
}

function figures({ all, operations }: LoadReport): string {
  const rows = operations.map((each): [string, LoadFigures] => [each.operation, each]);
  if (operations.length > 1) rows.push(["all", all]);
  const lines = rows.map(([name, each]) =>
    [
      name,
      formatCount(each.attempted),
      formatCount(each.attempted - each.ok),
      each.opsPerSecond.toFixed(1),
      ...latencyTexts(each).map(([, text]) => text.replace(" ", "\u00a0")),
    ].map((cell, i) => `<td${i === 0 ? "" : ' class="n"'}>${escaped(cell)}</td>`).join("")
  );
  const head = [
    "operation",
    "operations",
    "errors",
    "successful, per second",
    ...latencyTexts(all).map(([name]) => name.startsWith("p") ? percentileHead(name) : name),
  ]
    .map((cell, i) => `<th${i === 0 ? "" : ' class="n"'}>${cell}</th>`).join("");
  const body = `<tbody><tr>${lines.join("</tr><tr>")}</tr></tbody>`;
  return section("Figures", wrapped(`<table><thead><tr>${head}</tr></thead>${body}</table>`));
}

/** "p99.9" in words. The cells have their units. */
function percentileHead(name: string): string {
  return columnHead(name.replace(".", ""));
}

function settingRows({ settings }: LoadReport): Row[] {
  return Object.entries(settings).map(([setting, value]) => ({
    setting: setting === "rampUpSeconds" ? "ramp-up, seconds" : columnHead(setting),
    value: setting === "curve" ? curveName(value) : `${value ?? "–"}`,
  }));
}

function thresholds({ thresholds }: LoadReport): string {
  if (thresholds.length === 0) return "";
  const rows = thresholds.map((each) =>
    `<tr><td class="${each.passed ? "ok" : "bad"}">${each.passed ? "✓ passed" : "✗ failed"}</td>` +
    `<td><code>${escaped(each.text)}</code></td><td class="n">${measuredText(each)}</td></tr>`
  );
  const head =
    `<thead><tr><th>outcome</th><th>threshold</th><th class="n">measured</th></tr></thead>`;
  return section("Thresholds", wrapped(`<table>${head}<tbody>${rows.join("")}</tbody></table>`));
}

function errors({ errors, absent, missed }: LoadReport): string {
  const notes = [
    absent === 0 ? "" : `<p>${absent} gets found no value.</p>`,
    missed === 0 ? "" : `<p>${missed} reads missed a key that had been written.</p>`,
  ].join("");
  if (errors.length === 0) return notes === "" ? "" : section("Notes", notes);
  const rows = errors.map(({ code, count, example }) => ({ error: code, count, example }));
  return section("Errors", table(rows, {}) + notes);
}

function momentsOf({ moments, settings: { rampUpSeconds } }: LoadReport) {
  const rampUp: LoadMoment[] = rampUpSeconds === 0
    ? []
    : [{ atSeconds: rampUpSeconds, label: "measured from here" }];
  return [...rampUp, ...moments].map(({ atSeconds, label }) => ({ at: atSeconds, label }));
}

/** What the curve asked for in each interval after the ramp-up, beside what succeeded. */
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

function seriesOf({ points, operations, settings }: LoadReport) {
  // The last interval may be too short for a rate.
  const [first] = points;
  const whole = points.filter((point) => point.seconds >= (first as LoadPoint).seconds / 2);
  // Each point is drawn in the middle of its interval.
  const rows = (of: (point: LoadPoint) => Row[]) =>
    whole.flatMap((point) => of({ ...point, atSeconds: point.atSeconds + point.seconds / 2 }));
  const codes = [...new Set(whole.flatMap((point) => point.errors.map(({ code }) => code)))];
  return {
    latency: rows(({ atSeconds, operations }) =>
      operations.flatMap(({ operation, p50Ms, p99Ms }) => [
        { atSeconds, line: `${operation} p50`, ms: p50Ms },
        { atSeconds, line: `${operation} p99`, ms: p99Ms },
      ])
    ),
    rate: rows(({ atSeconds, seconds, operations }) =>
      operations.map(({ operation, ok }) => ({ atSeconds, operation, perSecond: ok / seconds }))
    ),
    curve: curveRows(settings, whole),
    errors: rows(({ atSeconds, seconds, errors }) =>
      codes.map((code) => {
        const count = errors.find((each) => each.code === code)?.count ?? 0;
        return { atSeconds, error: code, perSecond: count / seconds };
      })
    ),
    histogram: operations.flatMap(({ operation, ok, histogram }) => {
      const widthMs = (histogram[0]?.toMs ?? 0) - (histogram[0]?.fromMs ?? 0);
      return histogram.filter(({ count }) => count > 0).map(({ fromMs, count }) => ({
        operation,
        fromMs,
        toMs: fromMs + widthMs,
        percent: 100 * count / ok,
      }));
    }),
  };
}
