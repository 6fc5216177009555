/**
 * Collects the runs of one point of a question, and builds the point's rows and the series that the
 * plots need.
 */
import { type Findings, rounded, type Row } from "../experiment.ts";
import { type Exposure, exposureRow } from "../figures/exposure.ts";
import { limitRow, type Strain } from "../figures/limit.ts";
import { type Kind, KINDS, type Span } from "../figures/measured_run.ts";
import { figuresOf, newPools, type Pools } from "../figures/pool.ts";
import { BEYOND_MIN, hasTooFew, TOO_FEW } from "../report/estimates.ts";
import { Tally } from "../workload/tally.ts";
import { RUNS_OF_ALL } from "./paired.ts";
import type { OwnPlot } from "./plots.ts";
import type { RunTables } from "./run_tables.ts";
import type { Point } from "./varied.ts";

const PERCENTILES = [
  ...Array.from({ length: 50 }, (_, i) => 2 * i),
  99,
  99.5,
  99.8,
  99.9,
  99.95,
  99.99,
];

export class PointTables {
  private readonly pools = newPools();
  private readonly runRows: Row[] = [];
  private readonly slowest: Row[] = [];
  private readonly exposures: Exposure[] = [];
  private readonly strains: Strain[] = [];
  private runs = 0;
  /** The pooled samples of each time interval, keyed by the start of the interval. */
  private readonly spans = new Map<number, Span & { readonly pools: Pools }>();
  private readonly faults: Row[] = [];
  private readonly warnings = new Set<string>();

  constructor(private readonly point: Point, private readonly plots: readonly OwnPlot[]) {}

  /**
   * Adds the results of the next run. Call this in the order of the runs. It may change the run's
   * samples.
   */
  add({ samples, slowest, spans, faults, warnings, exposure, strain }: RunTables): void {
    const place = { ...this.point, run: ++this.runs };
    for (const [operation, packed] of samples) {
      const sample = { ...packed, tally: Tally.from(packed.tally) };
      if (sample.tally.attempted > 0) {
        this.runRows.push({ ...place, operation, ...figuresOf(sample) });
      }
      this.pools[operation].add(sample);
    }
    for (const { fromUs, toUs, samples } of spans) {
      const span = this.spans.get(fromUs) ?? { fromUs, toUs, pools: newPools() };
      this.spans.set(fromUs, span);
      for (const [kind, packed] of samples) {
        span.pools[kind].add({ ...packed, tally: Tally.from(packed.tally) });
      }
    }
    for (const row of slowest) this.slowest.push({ ...place, ...row });
    for (const row of faults) this.faults.push({ ...this.point, ...row });
    for (const warning of warnings) this.warnings.add(warning);
    this.exposures.push(exposure);
    this.strains.push(strain);
  }

  findings(): Findings {
    const plotted = this.plots.filter(({ from }) => from !== "rows")
      .map(({ from, table, only }) => [from, this.table(table, only)]);
    const exposure = exposureRow(this.exposures);
    const series = {
      ...Object.fromEntries(plotted),
      all: this.table("rows", "all"),
      slowest: this.slowest,
      limits: [{ ...this.point, ...limitRow(this.strains) }],
      ...this.runs > 1 && {
        runs: this.runRows.filter(({ operation }) => operation !== "all"),
        [RUNS_OF_ALL]: this.runRows.filter(({ operation }) => operation === "all"),
      },
      ...this.faults.length > 0 && { faults: this.faults },
      ...exposure && { exposure: [{ ...this.point, ...exposure }] },
    };
    return { rows: this.table("rows", undefined), series, warnings: [...this.warnings] };
  }

  private table(table: OwnPlot["table"], only: Kind | undefined): Row[] {
    // The figures of the cluster have values even if no request was measured.
    const used = (only ? [only] : KINDS)
      .filter((kind) => kind === "all" || this.pools[kind].value("operations") > 0);
    return used.flatMap((operation) =>
      this.rowsOf(table, operation).map((row) => ({ ...this.point, operation, ...row }))
    );
  }

  private rowsOf(table: OwnPlot["table"], kind: Kind): Row[] {
    const pool = this.pools[kind];
    switch (table) {
      case "rows":
        return [pool.row()];
      case "time":
        return Array.from(this.spans.values(), ({ fromUs, toUs, pools }) => ({
          time: (fromUs + toUs) / 2e6,
          ...pools[kind].row(),
        }));
      case "distribution":
        return distributionOf(pool);
    }
  }
}

/**
 * Returns the latency distribution, with one row for each percentile. The highest percentiles
 * always rest on few operations. That matters only if a plot magnifies the tail, so only the column
 * `slower` is marked as unreliable there. If even the median is unreliable, the whole curve is
 * marked.
 */
function distributionOf(pool: Pools[Kind]): Row[] {
  const beyond = (within: number): number => pool.latency.count * rounded(100 - within) / 100;
  const isAllUnsure = hasTooFew(pool.row(), "p50");
  const unreliableColumn = (within: number): string | null => {
    if (isAllUnsure) return "ms";
    return beyond(within) < BEYOND_MIN ? "slower" : null;
  };
  const reached = PERCENTILES.filter((within) => pool.latency.count * (100 - within) >= 100);
  return reached.map((within) => ({
    ms: rounded(pool.latency.percentileMs(within)),
    within,
    slower: rounded(100 - within),
    [TOO_FEW]: unreliableColumn(within),
  }));
}
