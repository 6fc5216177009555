/**
 * Draws the plots of the PBS page. This runs on the server or in a worker, because the plotting
 * library is large.
 */
import { plotViews } from "../../contract/report_views.ts";
import type { PlotView } from "../../contract/run_api.ts";
import type { PlotSpec, Row } from "../../lib/experiments/experiment.ts";
import type { Drawn } from "../../lib/experiments/report/plot_data.ts";
import type { Target } from "../../lib/wars/quorum_choice.ts";
import type { Quorum } from "../../lib/wars/wars.ts";
import type { PbsAnswer, QuorumCurve } from "./pbs_model.ts";

/** The width of a plot in pixels, so that a plot and a table fit side by side. */
const WIDTH = 480;

const nameOf = ({ r, w }: Quorum): string => `R=${r} W=${w}`;

/**
 * Returns the staleness plot and the latency plot. `simulated` is the selected quorum's curve from
 * a simulation.
 */
export function pbsPlots(
  answer: PbsAnswer,
  target: Target,
  simulated: QuorumCurve | null,
): PlotView[] {
  return [...stalenessPlot(answer, target, simulated), ...latencyPlot(answer)];
}

function stalenessPlot(
  { curves, detail }: PbsAnswer,
  { afterMs, consistent }: Target,
  simulated: QuorumCurve | null,
): PlotView[] {
  const spec: PlotSpec = {
    name: `pbs-staleness-r${detail.r}-w${detail.w}`,
    title: "Reads that see the write",
    from: "rows",
    mark: "line",
    x: "afterMs",
    y: "consistentPercent",
    color: "line",
    xLabel: "time after the write, ms",
    yLabel: "consistent, %",
    yTop: 100,
    estimates: true,
    moments: [{
      at: afterMs,
      label: `target: ${Number((100 * consistent).toPrecision(12))}% by here`,
    }],
  };
  const drawn = (lines: readonly QuorumCurve[]): Drawn => {
    const rows = lines.flatMap(({ staleness, ...quorum }) =>
      staleness.map(({ x, y }) => ({
        line: nameOf(quorum),
        afterMs: x,
        consistentPercent: 100 * y,
      }))
    );
    return { rows, series: {}, reference: null };
  };
  const overlay = simulated === null ? undefined : {
    result: drawn([simulated]),
    note: "dashed: simulated, where any owner coordinates",
    names: ["model", "simulation"] as const,
  };
  return plotViews({ plots: [spec] }, drawn(curves), overlay, WIDTH);
}

function latencyPlot({ detail }: PbsAnswer): PlotView[] {
  const { r, w, reads, writes } = detail;
  const spec: PlotSpec = {
    name: `pbs-latency-r${r}-w${w}`,
    title: `Latency with ${nameOf(detail)}`,
    from: "rows",
    mark: "line",
    x: "ms",
    y: "slowerPercent",
    color: "line",
    xLabel: "latency, ms",
    yLabel: "slower requests, %",
    yScale: "log",
    yDomain: [0.1, 100],
    estimates: true,
  };
  const rows = Object.entries({ reads, writes }).flatMap(([line, points]) =>
    points.map(({ x, y }): Row => ({ line, ms: y, slowerPercent: 100 - 100 * x }))
  );
  return plotViews({ plots: [spec] }, { rows, series: {}, reference: null }, undefined, WIDTH);
}
