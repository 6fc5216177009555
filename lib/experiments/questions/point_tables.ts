/** Collects the runs of one point, and makes its rows and the series that the plots need. */
import { endOf } from "../../faults/faults.ts";
import { recurs, withOccurrences } from "../../faults/recurrence.ts";
import { roundStep } from "../../stats/histogram.ts";
import { type Findings, rounded, type Row } from "../experiment.ts";
import {
  ALL_KINDS,
  type Kind,
  KINDS,
  type MeasuredRun,
  type Span,
} from "../figures/measured_run.ts";
import { figuresOf, newPools, type Pools } from "../figures/pool.ts";
import { BEYOND_MIN, hasTooFew, TOO_FEW } from "../report/estimates.ts";
import type { OwnPlot } from "./plots.ts";
import type { Point } from "./varied.ts";

const SPANS_MAX = 60;
const FAULTS_SHOWN_MAX = 2_000;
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
  private readonly ofRuns: Row[] = [];
  private readonly slowest: Row[] = [];
  private runs = 0;
  private spans: (Span & { readonly pools: Pools })[] = [];
  private faults: Row[] = [];

  constructor(private readonly point: Point, private readonly plots: readonly OwnPlot[]) {}

  add(run: MeasuredRun): void {
    this.runs++;
    for (const operation of ALL_KINDS) {
      const sample = run.sample(operation);
      if (operation !== "all" && sample.tally.attempted > 0) {
        this.ofRuns.push({ ...this.point, run: this.runs, operation, ...figuresOf(sample) });
        this.slowest.push({
          ...this.point,
          run: this.runs,
          operation,
          ...slowestOf(run, operation),
        });
      }
      this.pools[operation].add(sample);
    }
    if (this.plots.some(({ table }) => table === "time")) this.addOverTime(run);
  }

  findings(): Findings {
    const plotted = this.plots.filter(({ from }) => from !== "rows")
      .map(({ from, table, only }) => [from, this.table(table, only)]);
    const series = {
      ...Object.fromEntries(plotted),
      all: this.table("rows", "all"),
      slowest: this.slowest,
      ...this.runs > 1 && { runs: this.ofRuns },
      ...this.faults.length > 0 && { faults: this.faults },
    };
    return { rows: this.table("rows", undefined), series };
  }

  private table(table: OwnPlot["table"], only: Kind | undefined): Row[] {
    const used = (only ? [only] : KINDS).filter((kind) => this.pools[kind].value("operations") > 0);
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
        return this.spans.map(({ fromUs, toUs, pools }) => ({
          time: (fromUs + toUs) / 2e6,
          ...pools[kind].row(),
        }));
      case "distribution":
        return distributionOf(pool);
    }
  }

  /** The first run lays out the time axis. Others add to it only if their faults come at the same times. */
  private addOverTime(run: MeasuredRun): void {
    const { scenario, healedAtUs, history: { measuredFrom } } = run.outcome;
    if (this.runs === 1) {
      this.spans = spansOf(measuredFrom, healedAtUs).map((span) => ({
        ...span,
        pools: newPools(),
      }));
      this.faults = faultRows(run).map((row) => ({ ...this.point, ...row }));
    } else if (scenario.faults.some(recurs)) return;
    for (const { pools, ...span } of this.spans) {
      if (span.fromUs < measuredFrom || span.toUs > healedAtUs) continue;
      for (const kind of ALL_KINDS) pools[kind].add(run.sample(kind, span));
    }
  }
}

/**
 * The end of every distribution rests on few operations. That matters where a plot magnifies the tail,
 * so it marks only `slower`. If even the median is unsure, so is the whole curve.
 */
function distributionOf(pool: Pools[Kind]): Row[] {
  const beyond = (within: number): number => pool.latency.count * rounded(100 - within) / 100;
  const isAllUnsure = hasTooFew(pool.row(), "p50");
  const reached = PERCENTILES.filter((within) => pool.latency.count * (100 - within) >= 100);
  return reached.map((within) => ({
    ms: rounded(pool.latency.percentileMs(within)),
    within,
    slower: rounded(100 - within),
    [TOO_FEW]: isAllUnsure ? "ms" : beyond(within) < BEYOND_MIN ? "slower" : null,
  }));
}

/** The scenario's seed and its slowest operation of a kind, which lead to an outlier in a replay. */
function slowestOf({ operations, outcome: { scenario: { seed } } }: MeasuredRun, kind: Kind): Row {
  const { key, startedAt, endedAt } = operations.filter((each) => each.kind === kind).reduce((
    slowest,
    each,
  ) => each.endedAt - each.startedAt > slowest.endedAt - slowest.startedAt ? each : slowest);
  return {
    seed,
    key,
    endedUs: endedAt,
    tookMs: (endedAt - startedAt) / 1_000,
  };
}

/** The whole spans of a round length that lie between two times. */
function spansOf(fromUs: number, toUs: number): Span[] {
  const stepUs = roundStep(Math.max(1, toUs - fromUs) / SPANS_MAX);
  const spans: Span[] = [];
  for (let i = Math.ceil(fromUs / stepUs); (i + 1) * stepUs <= toUs; i++) {
    spans.push({ fromUs: i * stepUs, toUs: (i + 1) * stepUs });
  }
  return spans;
}

function faultRows({ outcome: { scenario, healedAtUs } }: MeasuredRun): Row[] {
  const endMs = healedAtUs / 1_000;
  const begun = withOccurrences(scenario, endMs).faults.filter(({ atMs }) => atMs <= endMs);
  return begun.slice(0, FAULTS_SHOWN_MAX).map((fault) => ({
    label: "node" in fault ? `${fault.kind} ${fault.node}` : fault.kind,
    from: fault.atMs / 1_000,
    to: Math.min(endMs, endOf(fault)) / 1_000,
  }));
}
