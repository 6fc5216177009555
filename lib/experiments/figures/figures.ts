/**
 * Defines the *figures*: the numbers, such as `p99` or `served`, that are computed from a run of a
 * scenario. All experiments use them, on the simulator and on real processes.
 *
 * To add a figure, add an entry to `DEFINITIONS`. Warnings, menus, reports and laws follow from its
 * fields. If it needs a count that `Sample` lacks, add the count in `measured_run.ts`.
 */
import { BEYOND_MIN } from "../report/estimates.ts";
import {
  hasHeavyTail,
  isRare,
  isSeldomStalled,
  outageShare,
  type Period,
  RESOLUTION,
  SEEN_MIN,
} from "./evidence.ts";
import type { LagEffect } from "./lag.ts";
import type { Sample } from "./measured_run.ts";

/** What all figures of one kind have in common. */
interface Traits {
  /**
   * `each`: gets, puts and deletes each have their own value. `get` or `put`: only that operation
   * has a value. `cluster`: the value describes the whole cluster, and is the same in every row.
   */
  readonly scope: "each" | "get" | "put" | "cluster";
  /**
   * True if only successful operations count, so that failures can make the figure look better:
   * when the slow requests fail, the mean latency falls. Its plot then warns of failed requests.
   */
  readonly isOfSuccesses: boolean;
}

const FIGURE_KINDS = {
  /** A percentage of the operations, by whether they succeeded. */
  availability: { scope: "each", isOfSuccesses: false },
  /** A statistic of the time that successful operations took. */
  latency: { scope: "each", isOfSuccesses: true },
  /** An amount per second, which adds up over gets, puts and deletes. */
  throughput: { scope: "each", isOfSuccesses: false },
  /** A number of operations, summed over all runs. It gets no confidence interval. */
  count: { scope: "each", isOfSuccesses: false },
  /** A statistic of the versions that successful gets returned. */
  consistency: { scope: "get", isOfSuccesses: true },
  /** A measure of the acknowledged puts that are missing at the end of a run. */
  loss: { scope: "put", isOfSuccesses: false },
  /** A measure of what the nodes sent or stored, as the mean of the runs. */
  work: { scope: "cluster", isOfSuccesses: false },
  /** The duration of a repair, which depends on when the rounds of background work happen. */
  repair: { scope: "cluster", isOfSuccesses: false },
} satisfies Record<string, Traits>;

export type FigureKind = keyof typeof FIGURE_KINDS;

interface Definition {
  readonly kind: FigureKind;
  /**
   * The title of the figure's plot. `label` is the label of its axis, and `about` explains its
   * column in a table. Reports take the unit from those two: begin both with "%" for a percentage,
   * and end both with ", ms" for a latency.
   */
  readonly title: string;
  readonly label: string;
  readonly about: string;
  /** The figure's name in a menu, if that is not its title. */
  readonly menuTitle?: string;
  /** Computes the figure from a sample. Returns NaN if the sample lacks the data for it. */
  of(sample: Sample): number;
  /**
   * What a plot over time shows of the figure: its `value` in each interval; its `rate` per second,
   * for a sum such as bytes; or `nothing`, if the figure exists only for a whole run.
   */
  readonly overTime: "value" | "rate" | "nothing";
  /**
   * What it usually takes to change the figure, which the workbench suggests if a curve is flat:
   * more `load` than the nodes or links can take, `faults`, or only other `settings`.
   */
  readonly movedBy: "load" | "faults" | "settings";
  /**
   * How an overloaded machine distorts the figure on real processes; its checks then count as not
   * checked. Null if the figure tests a guarantee, which a slow machine is no excuse for breaking.
   */
  readonly lagEffect: LagEffect | null;
  /**
   * Returns the denominator of a figure that is a percentage, such as the number of gets for
   * `stale`. Null for other figures.
   */
  readonly total: ((sample: Sample) => number) | null;
  /**
   * Returns true if the sample has too few independent observations to trust the figure or its
   * confidence interval. See `evidence.ts`. Null if the figure has no such rule of its own.
   */
  readonly isUnreliable: ((sample: Sample) => boolean) | null;
  /**
   * Returns the percentage points by which one additional outage could move a figure that is a
   * percentage. Only bad cases that come in bursts need it.
   */
  outage?(sample: Sample): number;
}

/** The fields that all latencies share. */
const LATENCY = { kind: "latency", overTime: "value", movedBy: "load", total: null } as const;

/** The fields that all measures of lost writes share. */
const LOSS = {
  kind: "loss",
  overTime: "nothing",
  movedBy: "faults",
  lagEffect: null,
  // A single run has no interval that could show how much other runs may lose.
  isUnreliable: ({ counts }: Sample): boolean => counts.runs === 1 && counts.shareAtRisk > 0,
} as const;

function percentile(percent: number, title: string, label: string): Definition {
  const of: Definition["of"] = ({ tally }) => tally.latency.percentileMs(percent) ?? NaN;
  const isUnreliable = (sample: Sample): boolean => {
    const ms = of(sample) * (1 - RESOLUTION);
    // With several runs, the interval allows for most of what fewer operations leave open.
    const beyondMin = sample.counts.runs > 1 ? BEYOND_MIN / 2 : BEYOND_MIN;
    const operationsNeeded = Math.round(100 * beyondMin / (100 - percent));
    return sample.tally.ok < operationsNeeded ||
      isRare(sample.evidence, ({ maxMs }) => maxMs >= ms);
  };
  const common = { ...LATENCY, title, label, about: label, of, isUnreliable };
  return percent > 50
    ? { ...common, lagEffect: "tails", menuTitle: `p${percent} latency` }
    : { ...common, lagEffect: "times" };
}

/**
 * Defines a figure as the mean per run of a cluster-wide count. A count that differs between gets,
 * puts and deletes needs its own `of` function instead.
 */
function meanOfRuns(
  count: keyof Sample["counts"],
): Pick<Definition, "of" | "total" | "isUnreliable"> {
  return { of: ({ counts }) => counts[count] / counts.runs, total: null, isUnreliable: null };
}

/**
 * Returns the allowance for a percentage whose bad cases come in bursts, as failures do in an
 * outage. `shows` tests whether a period of the run has a bad case.
 */
function outageOf(shows: (period: Period) => boolean): (sample: Sample) => number {
  return ({ evidence }) => 100 * outageShare(evidence, shows);
}

/**
 * Returns true if requests queue behind each other, and the runs are so short that the time to fill
 * and drain the queues distorts the throughput.
 */
function isTooShortForQueues({ tally, counts, evidence }: Sample): boolean {
  const runMs = 1_000 * counts.seconds / counts.runs;
  const medianMs = tally.latency.percentileMs(50) ?? 0;
  return evidence.periods.length > 0 && runMs < BEYOND_MIN * medianMs;
}

/** The largest share of the throughput that may depend on where the measurement begins and ends. */
const EDGE_SHARE_MAX = 0.02;

/** Returns true if the throughput depends on where the measured time happens to begin and end. */
function dependsOnEdges({ counts }: Sample): boolean {
  return Math.abs(counts.edgeShare) / counts.runs > EDGE_SHARE_MAX;
}

/**
 * Returns a test of whether a latency figure depends on a few slow operations. `share` is the
 * largest part of the variance that the slowest operations may account for. The test is also true
 * if recurring faults have seldom stalled a request.
 */
function dependsOnFewSlow(share: number): (sample: Sample) => boolean {
  return ({ tally, evidence }) =>
    hasHeavyTail(tally.latency, evidence, share) || isSeldomStalled(evidence);
}

/**
 * Defines the time of a repair. A single run has no interval, and shows one draw of the wait for
 * the next round of background work. That matters unless the repair takes many rounds.
 */
function repairTime(
  count: "convergeMs" | "recoverMs",
): Pick<Definition, "of" | "total" | "isUnreliable"> {
  return {
    ...meanOfRuns(count),
    isUnreliable: ({ counts, evidence }) =>
      counts.runs === 1 && counts[count] < BEYOND_MIN * evidence.roundMs,
  };
}

const DEFINITIONS = {
  served: {
    kind: "availability",
    title: "Operations served",
    label: "% served",
    about: "% of the operations that succeeded",
    of: ({ tally }) => 100 * tally.ok / tally.attempted,
    total: ({ tally }) => tally.attempted,
    isUnreliable: null,
    outage: outageOf(({ failed }) => failed > 0),
    overTime: "value",
    movedBy: "faults",
    lagEffect: "timeouts",
  },
  mean: {
    ...LATENCY,
    title: "Mean latency",
    label: "mean, ms",
    about: "mean latency of the operations that succeeded, ms",
    of: ({ tally }) => tally.latency.meanMs ?? NaN,
    isUnreliable: dependsOnFewSlow(1 / 2),
    lagEffect: "times",
  },
  p50: percentile(50, "Median latency", "median, ms"),
  p99: percentile(99, "Latency of the slowest 1%", "99th percentile, ms"),
  p999: percentile(99.9, "Latency of the slowest 0.1%", "99.9th percentile, ms"),
  stale: {
    kind: "consistency",
    title: "Stale reads",
    label: "% of gets stale",
    about: "% of successful gets that missed a write acknowledged before they began",
    of: ({ counts }) => 100 * counts.staleReads / counts.reads,
    total: ({ counts }) => counts.reads,
    isUnreliable: null,
    outage: outageOf(({ stale }) => stale > 0),
    overTime: "value",
    movedBy: "faults",
    lagEffect: "times",
  },
  lost: {
    ...LOSS,
    title: "Acknowledged writes lost",
    label: "% of puts lost",
    about: "% of the copies of acknowledged puts that are missing after the faults have healed",
    of: ({ counts }) => 100 * counts.putsLost / counts.puts,
    total: ({ counts }) => counts.puts,
    // One coincidence of faults loses many puts at once, and most runs may have none.
    outage: ({ counts: { runs, runsWithLoss, shareAtRisk } }) =>
      runsWithLoss < Math.min(runs, SEEN_MIN) ? 100 * shareAtRisk / runs ** 2 : 0,
  },
  operations: {
    kind: "count",
    title: "Operations",
    label: "operations",
    about: "number of operations, of all runs together",
    of: ({ tally }) => tally.attempted,
    total: null,
    isUnreliable: null,
    overTime: "nothing",
    movedBy: "settings",
    lagEffect: "timeouts",
  },
  throughput: {
    kind: "throughput",
    title: "Throughput",
    label: "operations a second",
    about: "successful operations of this kind a second",
    of: ({ counts }) => counts.completed / counts.seconds,
    isUnreliable: (sample) =>
      isSeldomStalled(sample.evidence) || isTooShortForQueues(sample) || dependsOnEdges(sample),
    total: null,
    overTime: "value",
    movedBy: "load",
    lagEffect: "times",
  },
  siblings: {
    kind: "consistency",
    title: "Siblings",
    label: "versions a get",
    about: "mean number of versions that a successful get returned; an absent key has none",
    of: ({ counts }) => counts.versions / counts.reads,
    total: null,
    isUnreliable: null,
    overTime: "value",
    movedBy: "settings",
    lagEffect: "times",
  },
  messages: {
    kind: "work",
    title: "Messages between nodes",
    label: "messages",
    about: "requests and replies between nodes in one run, until the copies are equal",
    ...meanOfRuns("messages"),
    overTime: "rate",
    movedBy: "settings",
    lagEffect: "times",
  },
  bytes: {
    kind: "work",
    title: "Traffic between nodes",
    label: "bytes",
    about: "the size of the messages between nodes in one run, until the copies are equal",
    ...meanOfRuns("bytes"),
    overTime: "rate",
    movedBy: "settings",
    lagEffect: "times",
  },
  repairBytes: {
    kind: "work",
    title: "Traffic for repair",
    label: "bytes of repair",
    about:
      "the bytes between nodes that serve read repair, handoff, anti-entropy and the copying of ranges",
    ...meanOfRuns("repairBytes"),
    overTime: "rate",
    movedBy: "settings",
    lagEffect: "times",
  },
  hints: {
    kind: "work",
    title: "Hints",
    label: "hints stored",
    about: "writes that stand-ins stored for other nodes in one run",
    ...meanOfRuns("hints"),
    overTime: "rate",
    movedBy: "faults",
    lagEffect: "timeouts",
  },
  busiest: {
    kind: "work",
    title: "The busiest node",
    label: "times the mean work",
    about: "the messages and disk accesses of the busiest node, over the mean of the nodes",
    ...meanOfRuns("busiest"),
    overTime: "value",
    movedBy: "settings",
    lagEffect: "timeouts",
  },
  convergeMs: {
    kind: "repair",
    title: "Until the copies are equal",
    label: "ms after the load",
    about:
      "from the end of load and faults until the copies are equal without reads; empty if they never are, or too soon to be timed on real processes",
    ...repairTime("convergeMs"),
    overTime: "nothing",
    movedBy: "faults",
    lagEffect: "times",
  },
  sd: {
    ...LATENCY,
    title: "Standard deviation of latency",
    label: "standard deviation, ms",
    about: "standard deviation, ms",
    of: ({ tally }) => tally.latency.sdMs ?? NaN,
    isUnreliable: dependsOnFewSlow(1 / 8),
    lagEffect: "times",
  },
  recoverMs: {
    kind: "repair",
    title: "Time to recover",
    label: "recovery, ms",
    about:
      "from the end of the last fault, or the start of a change of members, until that change is complete, no hint is left, and every owner has the writes acknowledged by then, ms",
    ...repairTime("recoverMs"),
    overTime: "nothing",
    movedBy: "faults",
    lagEffect: "times",
  },
  p95: percentile(95, "Latency of the slowest 5%", "95th percentile, ms"),
  runsWithLoss: {
    ...LOSS,
    title: "Runs that lost a write",
    label: "% of runs with a loss",
    about: "% of the runs in which an acknowledged put was lost",
    of: ({ counts }) => counts.puts > 0 ? 100 * counts.runsWithLoss / counts.runs : NaN,
    total: ({ counts }) => counts.runs,
  },
} satisfies Record<string, Definition>;

export type Figure = keyof typeof DEFINITIONS;
export const FIGURE_NAMES = Object.keys(DEFINITIONS) as Figure[];
/** Each figure's definition, together with the traits of its kind. */
export const FIGURES = Object.fromEntries(
  Object.entries(DEFINITIONS).map(([name, own]) => [name, { ...FIGURE_KINDS[own.kind], ...own }]),
) as Readonly<Record<Figure, Definition & Traits>>;

export function figuresWhere(test: (figure: Definition & Traits) => boolean): Figure[] {
  return FIGURE_NAMES.filter((name) => test(FIGURES[name]));
}

/** The figures of the kind `repair`. Each has its own warnings, to which this type leads. */
export type RepairTime = {
  [name in Figure]: typeof DEFINITIONS[name]["kind"] extends "repair" ? name : never;
}[Figure];

export function isRepairTime(figure: Figure): figure is RepairTime {
  return FIGURES[figure].kind === "repair";
}

/**
 * Returns the value of a figure for a sample. For a time interval of a run, a sum such as bytes is
 * converted to a rate per second, because the intervals of two points may differ in length.
 */
export function valueOf(figure: Figure, sample: Sample): number {
  const { of, overTime } = FIGURES[figure];
  return overTime === "rate" ? of(sample) / (sample.spanSeconds ?? 1) : of(sample);
}

/** Returns true if the clients measure the figure, while they send their requests. */
export function isOfRequests(figure: Figure): boolean {
  const { kind, scope } = FIGURES[figure];
  return scope !== "cluster" && kind !== "loss";
}

/**
 * Returns the figure that a warning of a result is about, or null if it is not about one figure.
 * Such a warning starts with the figure's name, as in "At 1 of 2 points, stale may be too low".
 */
export function subjectOf(warning: string): Figure | null {
  const [, subject = ""] = /^At [^,]+, (\w+)/.exec(warning) ?? [];
  return isFigure(subject) ? subject : null;
}

export function isFigure(name: string): name is Figure {
  return Object.hasOwn(FIGURES, name);
}

/** Returns the one kind of operation for which the figure exists, or null if it exists for all. */
export function onlyOperationOf(figure: Figure): "get" | "put" | null {
  const { scope } = FIGURES[figure];
  return scope === "get" || scope === "put" ? scope : null;
}
