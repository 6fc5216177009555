/**
 * One plot of a load test. The browser draws it, because the server is busy sending and timing
 * requests.
 */
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { PlotFigure } from "../../../components/runs/plot_figure.tsx";
import type { PlotView, TableView } from "../../../contract/run_api.ts";
import { savedRows } from "../../../lib/experiments/report/plot_data.ts";
import { drawnLoad, loadPlots } from "../../../lib/load/plots.ts";
import { toCsv } from "../../../lib/tables/csv.ts";
import type { MeasuredLoad } from "./load_tables.ts";

type Library = typeof import("../../../lib/experiments/report/plot_svg.ts");

const WIDTH = 560;
const library = signal<Library | "failed" | null>(null);

/**
 * Loads the plotting library on demand, because it is larger than all other scripts of the page.
 */
export async function fetchPlotLibrary(): Promise<void> {
  library.value = await import("../../../lib/experiments/report/plot_svg.ts")
    .catch(() => "failed" as const);
}

interface LoadPlotProps {
  readonly name: string;
  readonly run: MeasuredLoad;
  readonly compared: MeasuredLoad | null;
}

export function LoadPlot(props: LoadPlotProps) {
  const loaded = library.value;
  const figure = useMemo(
    () => loaded === null || loaded === "failed" ? null : figureOf(loaded, props),
    [loaded, props.name, props.run, props.compared],
  );
  if (loaded === "failed") return <p class="empty">The plot did not load. Reload the page.</p>;
  return figure && <PlotFigure {...figure} />;
}

function figureOf(
  { plotSvg, NARROW }: Library,
  { name, run, compared }: LoadPlotProps,
): { plot: PlotView; table?: TableView } | null {
  const spec = loadPlots(run.moments, run.plan.rampUpSeconds).find((each) => each.name === name);
  if (spec === undefined) return null;
  const drawn = drawnLoad(run.findings, compared?.findings);
  const overlay = compared === null ? undefined : {
    result: drawnLoad(compared.findings, run.findings),
    note: `solid: ${run.name}, dashed: ${compared.name}`,
    names: [run.name, compared.name] as const,
  };
  // A running load is redrawn every second on the nodes' own machine. To save CPU, it gets one
  // width and no table.
  const isLive = run.state === "running";
  const svg = plotSvg(spec, drawn, overlay, isLive && innerWidth < WIDTH ? NARROW : WIDTH);
  if (svg === null) return null;
  const narrowSvg = isLive ? svg : plotSvg(spec, drawn, overlay, NARROW) ?? svg;
  const { title, from, x, y, color = "", xLabel, yLabel } = spec;
  const saved = savedRows(spec, drawn, overlay).filter((row) => !Number.isNaN(row[y]));
  const whose = saved.some((row) => "drawn" in row) ? ["drawn"] : [];
  const columns = [color, x, y, ...whose];
  const heads = [color, xLabel, yLabel, ...whose];
  const rows = saved.map((row) => columns.map((column) => row[column] ?? null));
  const file = `${run.cluster.id}-load-${run.run}-${name}`;
  const plot = { name: file, title, from, svg, narrowSvg, csv: toCsv(heads, rows) };
  if (isLive) return { plot };
  return { plot, table: { name, columns, heads, rows, rowCount: rows.length } };
}
