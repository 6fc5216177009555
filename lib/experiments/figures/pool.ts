/**
 * Combines the samples of several runs, and computes their figures with 95% confidence intervals.
 */
import { BUCKETS_MAX, type LatencyRecorder } from "../../stats/histogram.ts";
import { type Estimate, shareOf, upperEnd } from "../../stats/intervals.ts";
import { overRuns } from "../../stats/student.ts";
import { type Cell, rounded, type Row } from "../experiment.ts";
import { TOO_FEW, WHY_EMPTY } from "../report/estimates.ts";
import { isRareAmongRuns, unseenWaitMs } from "./evidence.ts";
import {
  type Figure,
  FIGURE_NAMES,
  type FigureKind,
  FIGURES,
  figuresWhere,
  isRepairTime,
  valueOf,
} from "./figures.ts";
import type { Kind, Sample } from "./measured_run.ts";

class Pool {
  private total: Sample | null = null;
  private readonly runs: ReadonlyMap<Figure, number>[] = [];

  /** Adds the sample of one run. The pool takes ownership of the sample, and may change it. */
  add(sample: Sample): void {
    this.runs.push(new Map(FIGURE_NAMES.map((name) => [name, valueOf(name, sample)])));
    this.total ??= sample;
    if (this.total === sample) return;
    const { tally, counts, evidence, whyEmpty } = this.total;
    tally.add(sample.tally);
    for (const period of sample.evidence.periods) evidence.periods.push(period);
    for (const why of sample.whyEmpty) whyEmpty.add(why);
    for (const name of Object.keys(counts) as (keyof typeof counts)[]) {
      counts[name] += sample.counts[name];
    }
  }

  get latency(): LatencyRecorder {
    return this.sample.tally.latency;
  }

  value(figure: Figure): number {
    return valueOf(figure, this.sample);
  }

  /** Returns a table row with the rounded values of the given figures. */
  pick(...figures: readonly Figure[]): Row {
    return Object.fromEntries(figures.map((name) => [name, roundedForTable(this.value(name))]));
  }

  /**
   * Returns the latency histogram. Each row has the middle of a bucket, and the share of the
   * successful operations that fall into that bucket.
   */
  histogram(bucketMs: number): Row[] {
    const { latency } = this;
    return latency.buckets(BUCKETS_MAX, bucketMs).map(({ fromMs, toMs, count }) => ({
      ms: rounded((fromMs + toMs) / 2),
      share: rounded(count / latency.count),
    }));
  }

  /** Returns the figure's value over all runs, with its 95% confidence interval. */
  estimate(figure: Figure): Estimate {
    const measured = this.value(figure);
    const values = this.valuesPerRun(figure);
    const { low, high } = overRuns(measured, values);
    const half = high - measured;
    const total = FIGURES[figure].total?.(this.sample);
    if (total === undefined) {
      // A repair may wait for a round of background work, or for the copies of the last put.
      const waitMs = Math.max(this.sample.evidence.roundMs, this.value("p99") || 0);
      const unseenMs = isRepairTime(figure) ? unseenWaitMs(waitMs, values) : 0;
      return { measured, low: Math.max(0, low), high: upperEnd(measured, half, unseenMs) };
    }
    // Runs that have all missed a rare event agree with each other, but do not rule it out. So the
    // interval is at least as wide as the binomial interval of the pooled counts.
    const binomial = shareOf(total * (measured / 100), total);
    // A share of the runs has no bursts, because the runs are independent.
    if (figure === "runsWithLoss") {
      return { measured, low: 100 * binomial.low, high: 100 * binomial.high };
    }
    const outage = FIGURES[figure].outage?.(this.sample);
    // The rarer outcome comes in bursts, so the interval is widened on its side: downwards for 99%
    // served, and upwards for 1% stale.
    const [from, to] = measured > 50
      ? [100 - upperEnd(100 - measured, half, outage), high]
      : [low, upperEnd(measured, half, outage)];
    return {
      measured,
      low: Math.max(0, Math.min(from, 100 * binomial.low)),
      high: Math.min(100, Math.max(to, 100 * binomial.high)),
    };
  }

  /**
   * Returns a table row with all figures. With several runs, each figure except a count also
   * gets the ends of its confidence interval, such as `p99Low` and `p99High`.
   */
  row(): Row {
    const isWhole = this.sample.spanSeconds === undefined;
    const rare = FIGURE_NAMES.filter((name) => isWhole && this.hasTooFewRuns(name));
    const row = { ...figuresOf(this.sample, rare) } as Record<string, Cell>;
    if (this.runs.length < 2) return row;
    for (const name of FIGURE_NAMES) {
      if (FIGURES[name].kind === "count") continue;
      const { low, high } = this.estimate(name);
      row[`${name}Low`] = roundedForTable(low);
      row[`${name}High`] = roundedForTable(high);
    }
    return row;
  }

  private hasTooFewRuns(figure: Figure): boolean {
    const values = this.valuesPerRun(figure);
    const { mayRepair, mayHint } = this.sample.evidence;
    const isPossible = values.some(Boolean) || (figure === "hints" ? mayHint : mayRepair);
    return FIGURES[figure].kind === "work" && isPossible && isRareAmongRuns(values);
  }

  private valuesPerRun(figure: Figure): number[] {
    return this.runs.map((run) => run.get(figure) as number).filter(Number.isFinite);
  }

  private get sample(): Sample {
    if (this.total === null) throw new Error("A pool needs a run before it has figures");
    return this.total;
  }
}

export type Pools = Readonly<Record<Kind, Pool>>;

export function newPools(): Pools {
  return { get: new Pool(), put: new Pool(), delete: new Pool(), all: new Pool() };
}

/**
 * Returns a table row with all figures of a sample, and with notes on those that are empty or rest
 * on too few observations. `rare` names further figures to mark as unreliable, which the caller has
 * found by comparing the single runs.
 */
export function figuresOf(sample: Sample, rare: readonly Figure[] = []): Row {
  const tooFew = FIGURE_NAMES.filter((name) =>
    Number.isFinite(valueOf(name, sample)) &&
    (rare.includes(name) || FIGURES[name].isUnreliable?.(sample))
  );
  const whyEmpty = [...sample.whyEmpty];
  const explain = (kind: FigureKind, reason: string): void => {
    for (const name of figuresWhere((figure) => figure.kind === kind)) {
      if (!Number.isFinite(valueOf(name, sample))) whyEmpty.push(`${name} is empty ${reason}`);
    }
  };
  if (sample.counts.seconds === 0) explain("throughput", "because the load took no time");
  if (sample.tally.attempted === 0) explain("availability", "because no request was measured");
  if (sample.tally.ok === 0) {
    whyEmpty.push("the latencies are empty because no operation succeeded");
  }
  if (sample.counts.puts === 0) explain("loss", "because no put was acknowledged");
  return {
    operations: sample.tally.attempted,
    ...Object.fromEntries(
      FIGURE_NAMES.map((name) => [name, roundedForTable(valueOf(name, sample))]),
    ),
    [TOO_FEW]: tooFew.join(" ") || null,
    [WHY_EMPTY]: whyEmpty.join("; ") || null,
  };
}

/**
 * Rounds a figure for a table, or returns null if it is not finite. It keeps four significant
 * digits, all whole digits of a large count, and six digits just below 100, so that 99.999% does
 * not become 100%.
 */
function roundedForTable(value: number): number | null {
  if (!Number.isFinite(value)) return null;
  if (value >= 1_000) return Math.round(value);
  const isJustBelow100 = value > 99.9 && value < 100;
  return rounded(value, isJustBelow100 ? 6 : 4);
}
