/**
 * Puts the tables and plots of a measurement of scale into docs/performance.md:
 *
 *     deno task bench --scale --json | deno run -A --cached-only tools/bench/scale_report.ts
 */
import { markdownTable, type ScaleRows } from "../../cli/bench/scale.ts";
import type { PlotSpec } from "../../lib/experiments/experiment.ts";
import { plotSvg } from "../../lib/experiments/report/plot_svg.ts";

const PLOTS: readonly PlotSpec[] = [
  {
    name: "keys",
    title: "Operations a second by number of keys",
    from: "keys",
    mark: "line",
    x: "keys",
    y: "opsPerSecond",
    color: "operation",
    xLabel: "keys in the store",
    yLabel: "operations/s",
    xScale: "log",
  },
  {
    name: "nodes",
    title: "CPU time of an operation by number of nodes",
    from: "nodes",
    mark: "line",
    x: "nodes",
    y: "cpuMsPerOperation",
    color: "operation",
    xLabel: "nodes",
    yLabel: "ms of all nodes",
    xScale: "log",
  },
];

const DOCS = new URL("../../docs/", import.meta.url);
const REPORT = /(<!-- bench --scale -->\n)[^]*(<!-- end -->)/;

async function writeScaleReport(rows: ScaleRows): Promise<void> {
  const page = new URL("performance.md", DOCS);
  await Deno.writeTextFile(page, withScaleReport(await Deno.readTextFile(page), rows));
  for (const [name, svg] of scalePlots(rows)) {
    await Deno.writeTextFile(new URL(fileOf(name), DOCS), svg);
  }
  // The formatter's check covers the plots too.
  await new Deno.Command(Deno.execPath(), { args: ["fmt", "--quiet"], cwd: DOCS }).spawn().status;
}

/** The page with the tables, and links to the plots, between its two marks. */
export function withScaleReport(page: string, rows: ScaleRows): string {
  const parts = PLOTS.map(({ name, title, from }) =>
    `![${title}](${fileOf(name)})\n\n${markdownTable(rows[from as keyof ScaleRows])}\n`
  );
  return page.replace(REPORT, `$1\n${parts.join("\n")}\n$2`);
}

const fileOf = (plot: string) => `scale-${plot}.svg`;

/** The plots as SVG, by name. */
function scalePlots(rows: ScaleRows): Map<string, string> {
  const drawn = {
    rows: [],
    series: { keys: [...rows.keys], nodes: [...rows.nodes] },
    reference: null,
  };
  return new Map(PLOTS.flatMap((plot) => {
    const svg = plotSvg(plot, drawn);
    return svg === null ? [] : [[plot.name, svg]];
  }));
}

if (import.meta.main) {
  const { scale } = await new Response(Deno.stdin.readable).json();
  await writeScaleReport(scale);
}
