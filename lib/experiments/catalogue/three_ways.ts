/**
 * Tests whether the WARS model predicts what the protocol does, in the simulator or on real
 * processes. The PBS paper (section 5.2) compared its model with Cassandra in the same way. The
 * model's coordinator is a replica here, as it is in this store.
 */
import {
  decimal,
  integer,
  latencies,
  type Quorums,
  quorums,
  quorumsOf,
  requireNodes,
  type Values,
} from "../../config/parameters.ts";
import { parseLegs } from "../../random/latency.ts";
import type { LatencyRecorder } from "../../stats/histogram.ts";
import { scaledLegs } from "../../wars/scaled_legs.ts";
import type { WarsTally } from "../../wars/wars.ts";
import { liveTimedReads } from "../engines/live_timed_reads.ts";
import { simulateTimedReads } from "../engines/simulated_timed_reads.ts";
import {
  type Check,
  checkAtMost,
  defineExperiment,
  numberIn,
  type PointContext,
  rounded,
  type Row,
} from "../experiment.ts";
import { tVisibilityMs } from "../figures/staleness.ts";
import { shareWithin, type TimedReads } from "../workload/timed_reads.ts";
import { warsTrials } from "./wars_trials.ts";
import { failureWarnings } from "./sentences.ts";

const PERCENTS: readonly number[] = [50, 90, 99, 99.9];
/**
 * A percentile is compared only if at least this many samples lie beyond it. With thirty, its rank
 * is uncertain by 18%.
 */
const BEYOND_MIN = 30;
const MS_PER_SECOND = 1_000;
const CONCURRENCY_MAX = 1_000;
/**
 * Reads are made right after a write, and at the times at which the model predicts these shares of
 * fresh reads. With R + W > N every read is fresh, so fixed times are used instead.
 */
const SHARES: readonly number[] = [0.5, 0.7, 0.8, 0.9, 0.95, 0.99, 0.999];

const PARAMETERS = {
  latencies: latencies({
    default: ["LNKD-DISK", "W=exp(0.1);A,R,S=exp(1)"],
    about: "legs between nodes",
  }),
  quorums: quorums({ default: ["3/1/1", "3/1/2", "3/2/1"], about: "configurations, N/R/W" }),
  nodes: integer({ default: 5, least: 1, most: 50, about: "number of nodes in the cluster" }),
  modelTrials: integer({
    default: 2_000_000,
    least: 1_000,
    most: 1_000_000_000,
    about: "number of Monte Carlo trials of the model",
  }),
  trials: integer({
    default: 80_000,
    least: 100,
    most: 10_000_000,
    about: "simulated: number of puts",
  }),
  liveTrials: integer({
    default: 1_000,
    least: 10,
    most: 1_000_000,
    about: "on real processes: number of puts",
  }),
  liveScale: decimal({
    default: 100,
    least: 0.1,
    most: 1_000,
    about:
      "on real processes: latencies are multiplied by this factor, so that the machine's own delays matter little",
  }),
  liveRate: decimal({
    default: 20,
    least: 0.1,
    most: 1_000,
    about:
      "on real processes: approximate puts per second, each read at every t; more would overload the machine",
  }),
} as const;

export const THREE_WAYS = defineExperiment({
  name: "three-ways",
  title: "Model, simulation and real processes",
  question:
    "Does the model predict the latency and staleness of the simulation, or of real processes?",
  reproduces:
    "PBS (VLDB 2012), section 5.2: validation of the model, with this store instead of Cassandra",
  engines: ["simulated", "live", "model"],
  parameters: PARAMETERS,
  varies: "the latencies, and N, R and W",
  reading:
    "Each line is the share of reads that see a put, by the age of the put. A run compares its engine with the model: where they agree, the two lines coincide. RMSE is the root mean square of their difference over all t. For latencies it is that of the relative errors of the 50th, 90th, 99th and 99.9th percentiles of gets and puts, each with at least thirty samples beyond it. Real runs multiply all latencies by a factor, so that the machine's own delays matter less; the times shown are divided by the factor.",
  columns: {
    latency: "legs between nodes",
    quorums: "N/R/W",
    engine: "the engine that is compared with the model",
    rmseConsistent: "RMSE of P(consistent at t), in percentage points",
    rmseLatency: "RMSE of the latency percentiles, relative, in %; empty if the model's are 0",
    t99: "ms until 99% of reads see the put, interpolated; empty if the curve stays below",
    t99Model: "the same by the model, ms",
    puts: "number of puts, or of the model's trials",
    reads: "number of reads, over all t",
    failed: "operations that did not succeed",
  },
  headline: {
    title: "The model's error in the share of fresh reads (percentage points)",
    by: ["latency", "quorums"],
    figures: ["rmseConsistent", "rmseLatency"],
  },
  plots: [{
    name: "p-consistent",
    title: "Reads that see the write",
    from: "pConsistent",
    mark: "line",
    x: "t",
    y: "p",
    color: "engine",
    facet: "configuration",
    yDomain: [0, 1],
    xLabel: "ms since the put was answered",
    yLabel: "share of reads",
  }],
  validate({ quorums, nodes }) {
    requireNodes(quorums, nodes);
  },
  points: ({ latencies, quorums }) =>
    latencies.flatMap((latency) => quorums.map((quorum) => ({ latency, quorum }))),
  async run({ latency, quorum }, values, context) {
    const quorums = quorumsOf(quorum);
    const { n, r, w } = quorums;
    const tally = warsTrials(
      { n, legs: parseLegs(latency), coordinator: "replica", pairs: [{ r, w }] },
      values.modelTrials,
      { ...context, onProgress: () => {} },
    );
    const configuration = `${labelOf(latency, values.latencies)} ${quorum}`;
    const timesMs = timesOf(tally, quorums);
    const curve = (engine: string, points: readonly { t: number; p: number }[]) =>
      points.map(({ t, p }): Row => ({ configuration, engine, t: rounded(t), p: rounded(p) }));
    const pConsistent = curve(
      "model",
      timesMs.map((t) => ({ t, p: tally.pConsistent({ r, w }, t) })),
    );
    const facts = { latency, quorums: quorum };
    if (context.engine === "model") {
      const reads = 0;
      return {
        rows: [{ ...facts, engine: "model", puts: values.modelTrials, reads }],
        series: { pConsistent },
      };
    }
    const found = context.engine === "live"
      ? await live(latency, quorums, timesMs, values, context)
      : simulated(latency, quorums, timesMs, values, context);
    const distances = found.curve.map(({ age, p }) =>
      p - age.reduce((sum, t) => sum + tally.pConsistent({ r, w }, t), 0) / age.length
    );
    const errors = [
      ...latencyErrors(found.readMs, (p) => tally.readMs(r, p), found.scale),
      ...latencyErrors(found.writeMs, (p) => tally.writeMs(w, p), found.scale),
    ];
    pConsistent.push(...curve(context.engine, found.curve));
    const row: Row = {
      ...facts,
      engine: context.engine,
      rmseConsistent: percentOrNull(rootMeanSquare(distances)),
      rmseLatency: percentOrNull(rootMeanSquare(errors)),
      t99: roundedOrNull(tVisibilityMs(found.curve, 0.99)),
      t99Model: rounded(tally.tVisibilityMs({ r, w }, 0.99)),
      puts: found.writeMs.count,
      reads: found.readMs.count,
      failed: found.failed,
    };
    return { rows: [row], series: { pConsistent }, warnings: failureWarnings(found.failed > 0) };
  },
  despiteLag: /did not succeed/,
  claims: {
    "operations that did not succeed": "an engine other than model",
    "RMSE of P(consistent at t)": "an engine other than model",
    "RMSE of latency percentiles":
      "an engine other than model, R or W above 1, and enough trials for a percentile",
  },
  checks({ rows, engine }) {
    if (engine === "model") return [];
    const [consistentMost, latencyMost] = engine === "live" ? [5, 10] : [1, 3];
    const failed = rows.reduce((sum, row) => sum + numberIn(row, "failed"), 0);
    const served = checkAtMost("operations that did not succeed, without any fault", failed, 0);
    return [
      served,
      ...rows.flatMap((row) => errorChecks(row, consistentMost, latencyMost)),
    ];
  },
});

/**
 * Returns a short label for a latency spec. A long spec is truncated, unless it would then equal
 * another spec's label and their plots would merge.
 */
function labelOf(latency: string, all: readonly string[]): string {
  const start = latency.slice(0, 10);
  const isUnique = all.every((other) => other === latency || !other.startsWith(start));
  return latency.length > 12 && isUnique ? `${start}…` : latency;
}

function errorChecks(row: Row, consistentMost: number, latencyMost: number): Check[] {
  const name = `${row.latency} ${row.quorums}: RMSE`;
  return [
    checkAtMost(
      `${name} of P(consistent at t)`,
      numberIn(row, "rmseConsistent"),
      consistentMost,
      "percentage points",
    ),
    // There is no relative error at R = W = 1, where the model's latencies are 0, nor with too few
    // samples for any percentile.
    ...(row.rmseLatency === null ? [] : [checkAtMost(
      `${name} of latency percentiles`,
      numberIn(row, "rmseLatency"),
      latencyMost,
      "%",
    )]),
  ];
}

interface Measurement {
  readonly curve: readonly {
    readonly t: number;
    readonly p: number;
    /**
     * The times after the write at which the reads really began. The model is evaluated at these
     * times.
     */
    readonly age: readonly number[];
  }[];
  readonly readMs: LatencyRecorder;
  readonly writeMs: LatencyRecorder;
  readonly failed: number;
  readonly scale: number;
}

function timesOf(tally: WarsTally, { r, w }: Quorums): number[] {
  const sketch = tally.sketchOf({ r, w });
  const times = sketch === null ? [1, 5, 10] : SHARES.map((share) => sketch.quantile(share));
  return [...new Set([0, ...times.map((t) => rounded(t))])].toSorted((a, b) => a - b);
}

function simulated(
  latency: string,
  quorums: Quorums,
  timesMs: readonly number[],
  { nodes, trials }: Values<typeof PARAMETERS>,
  { seed, onProgress }: PointContext,
): Measurement {
  const found = simulateTimedReads({
    nodes,
    quorums,
    latency,
    timesMs,
    trials,
    seed,
    onProgress,
  });
  // Timers are exact in virtual time, so every read began exactly at its planned time.
  const curve = timesWithReads(found).map((at) => ({
    t: at.t,
    p: shareWithin(at, 1),
    age: [at.t],
  }));
  return { ...factsOf(found), curve, scale: 1 };
}

async function live(
  latency: string,
  quorums: Quorums,
  timesMs: readonly number[],
  { nodes, liveTrials: trials, liveScale: scale, liveRate }: Values<typeof PARAMETERS>,
  context: PointContext,
): Promise<Measurement> {
  // A trial lasts until its last read. Longer trials need a higher concurrency for the same rate.
  const lastsSeconds = Math.max(...timesMs) * scale / MS_PER_SECOND;
  const concurrency = Math.min(CONCURRENCY_MAX, Math.max(1, Math.ceil(liveRate * lastsSeconds)));
  const plan = {
    nodes,
    quorums,
    trials,
    concurrency,
    latency: scaledLegs(parseLegs(latency), scale).spec,
    timesMs: timesMs.map((t) => t * scale),
  };
  const found = await liveTimedReads(plan, context);
  const curve = timesWithReads(found).map((at) => ({
    t: at.t / scale,
    p: shareWithin(at, 1),
    age: at.agesMs.map((ageMs) => ageMs / scale),
  }));
  return { ...factsOf(found), curve, scale };
}

/** Returns the results of the planned times at which at least one read succeeded. */
function timesWithReads({ times }: TimedReads) {
  return times.filter(({ reads }) => reads > 0);
}

function factsOf({ readMs, writeMs, failed }: TimedReads) {
  return { readMs, writeMs, failed };
}

/**
 * Returns the relative errors of the measured latency percentiles against the model's. Percentiles
 * that are 0 in the model are left out.
 */
function latencyErrors(
  recorder: LatencyRecorder,
  model: (p: number) => number,
  scale: number,
): number[] {
  // A percentile with only a few samples beyond it is mostly noise, and is skipped.
  const reliable = PERCENTS.filter((percent) => recorder.count * (1 - percent / 100) >= BEYOND_MIN);
  return reliable.flatMap((percent) => {
    const expected = model(percent / 100);
    // The model's quantile sketch reports a latency of 0 as less than 0.0001 ms. That happens when
    // only the coordinator's own copy is needed.
    const measured = recorder.percentileMs(percent);
    return expected < 1e-4 || measured === null ? [] : [measured / scale / expected - 1];
  });
}

function percentOrNull(share: number | null): number | null {
  return share === null ? null : rounded(100 * share, 3);
}

function roundedOrNull(value: number | null): number | null {
  return value === null ? null : rounded(value);
}

/** Returns the root mean square of the values, or null if there are none. */
function rootMeanSquare(values: readonly number[]): number | null {
  return values.length === 0
    ? null
    : Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / values.length);
}
