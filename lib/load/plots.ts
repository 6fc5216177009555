/**
 * Defines the plots of a load test and builds their data. The cluster's page and the HTML report
 * share them.
 */
import type { PlotSpec, Row } from "../experiments/experiment.ts";
import type { Drawn } from "../experiments/report/plot_data.ts";
import type { LoadFindings } from "./load_run.ts";
import type { LoadMoment } from "./report.ts";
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
  served: (_rows, series) => series.served ?? [],
};

export const LOAD_READING = "The histogram has the successful operations, and its last step all " +
  "slower ones. The other latencies include errors, unless these would lower them. Latencies in an " +
  "open loop count from the intended start of an operation.";

/**
 * The fewest time intervals that make a useful plot over time. A shorter load shows its histogram
 * first.
 */
const CURVE_POINTS_MIN = 3;

/** Returns the name of the main plot, which is shown beside the table of figures. */
export function mainPlotOf(findings: LoadFindings, isOver: boolean): string {
  if (findings.all.ok === 0) return findings.errors.length > 0 ? "errors" : "latency";
  return isOver && wholePoints(findings).length < CURVE_POINTS_MIN ? "histogram" : "latency";
}

export function loadPlots(happened: readonly LoadMoment[], rampUpSeconds: number): PlotSpec[] {
  const moments = happened.map(({ atSeconds, label }) => ({ at: atSeconds, label }));
  if (rampUpSeconds > 0) moments.unshift({ at: rampUpSeconds, label: "measured from here" });
  return [...PLOTS.map((spec) => ({ ...spec, moments })), HISTOGRAM];
}

/**
 * Returns the load's time intervals, without a last one that is too short to compute a rate from.
 */
export function wholePoints({ points }: LoadFindings): LoadPoint[] {
  return points.filter(({ seconds }) => seconds >= (points[0] as LoadPoint).seconds / 2);
}

/**
 * Returns the data of a load's plots. If another load is drawn `beside` this one, both histograms
 * get the same bucket width.
 */
export function drawnLoad(findings: LoadFindings, beside: LoadFindings = findings): Drawn {
  const whole = wholePoints(findings);
  // Each point is drawn in the middle of its interval.
  const rows = (of: (point: LoadPoint) => Row[]): Row[] =>
    whole.flatMap((point) => of({ ...point, atSeconds: point.atSeconds + point.seconds / 2 }));
  const codes = [...new Set(whole.flatMap((point) => point.errors.map(({ code }) => code)))];
  // An interval in which nothing succeeded gets NaN, which leaves a gap in the line.
  const latency = rows(({ atSeconds, operations }) =>
    operations.flatMap(({ operation, p50Ms, p99Ms }) => [
      { atSeconds, line: `${operation} p50`, ms: p50Ms ?? NaN },
      { atSeconds, line: `${operation} p99`, ms: p99Ms ?? NaN },
    ])
  );
  const series = {
    latency: latency.every(({ ms }) => Number.isNaN(ms)) ? [] : latency,
    rate: rows(({ atSeconds, seconds, operations }) =>
      operations.map(({ operation, ok }) => ({ atSeconds, operation, perSecond: ok / seconds }))
    ),
    errors: rows(({ atSeconds, seconds, errors }) =>
      codes.map((code) => {
        const count = errors.find((each) => each.code === code)?.count ?? 0;
        return { atSeconds, error: code, perSecond: count / seconds };
      })
    ),
    histogram: histogramRows(findings, commonStepUs([findings, beside])),
    served: findings.operations.filter(({ attempted }) => attempted > 0)
      .map(({ operation, ok, attempted }) => ({ operation, served: 100 * ok / attempted })),
  };
  return { rows: [], reference: null, series };
}

/**
 * Returns a bucket width that is a multiple of those of all the loads' histograms. Each of those
 * widths is 1, 2 or 5 times a power of ten µs.
 */
function commonStepUs(loads: readonly LoadFindings[]): number {
  const steps = loads.flatMap(({ operations }) => operations)
    .flatMap(({ histogram }) => histogram.slice(0, 1))
    .map(({ fromMs, toMs }) => Math.round(1_000 * (toMs - fromMs)));
  const widest = Math.max(...steps);
  return steps.every((step) => widest % step === 0) ? widest : 2 * widest;
}

function histogramRows({ operations }: LoadFindings, stepUs: number): Row[] {
  return operations.flatMap(({ operation, ok, histogram }) => {
    const steps = Map.groupBy(
      histogram.filter(({ count }) => count > 0),
      ({ fromMs }) => Math.floor(Math.round(1_000 * fromMs) / stepUs),
    );
    return [...steps].map(([step, buckets]) => ({
      operation,
      fromMs: step * stepUs / 1_000,
      toMs: (step + 1) * stepUs / 1_000,
      percent: 100 * buckets.reduce((sum, { count }) => sum + count, 0) / ok,
    }));
  });
}
