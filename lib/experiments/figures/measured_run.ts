/**
 * Turns the outcome of one run, simulated or live, into *samples*: the raw counts from which
 * `figures.ts` computes the figures.
 */
import { Causality } from "../../simulation/checkers/causality.ts";
import { staleReads } from "../../simulation/checkers/quorum_reads.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { History, Operation } from "../../simulation/workload/history.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { Tally } from "../workload/tally.ts";
import { type Evidence, evidenceOf, requestsAtEdge, shareAtRisk } from "./evidence.ts";
import { staleUnderLastWriter } from "./last_writer.ts";
import { whyEmpty } from "./timing.ts";
import { workBetween } from "./work.ts";
import { quantileOf } from "../../stats/intervals.ts";

export const KINDS = ["get", "put", "delete"] as const;
export const ALL_KINDS = [...KINDS, "all"] as const;
export type Kind = typeof ALL_KINDS[number];

/**
 * A time interval, in microseconds since the start of the run. It includes `fromUs` and excludes
 * `toUs`.
 */
export interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

/**
 * The raw measurements of one or more runs. The counts of several runs can be added up. A count
 * that was not measured is NaN.
 */
export interface Sample {
  /**
   * The length of the time interval that the sample covers in each run. Absent if the sample covers
   * whole runs.
   */
  readonly spanSeconds?: number;
  readonly tally: Tally;
  readonly evidence: Evidence;
  /** Sentences that explain why `convergeMs` or `recoverMs` has no value. */
  readonly whyEmpty: Set<string>;
  readonly counts: Record<
    | "runs"
    | "seconds"
    | "completed"
    | "edgeShare"
    | "reads"
    | "staleReads"
    | "versions"
    | keyof Losses
    | "messages"
    | "bytes"
    | "repairBytes"
    | "hints"
    | "busiest"
    | "convergeMs"
    | "recoverMs",
    number
  >;
}

interface Losses {
  readonly puts: number;
  readonly putsLost: number;
  /** The sum of the runs' {@link shareAtRisk}. */
  readonly shareAtRisk: number;
  readonly runsWithLoss: number;
}

/**
 * The throughput is the number of successful answers that arrived before `untilUs`, divided by
 * `tookUs`.
 */
interface ThroughputWindow {
  readonly untilUs: number;
  readonly tookUs: number;
}

/** The operations that began in a span, and those that ended in it. */
interface SpanOperations {
  readonly span: Span;
  readonly begun: readonly Operation[];
  readonly ended: readonly Operation[];
}

export class MeasuredRun {
  readonly operations: readonly Operation[];
  readonly causality: Causality;
  /** The ids of the gets that missed an acknowledged write. */
  readonly stale: ReadonlySet<number | undefined>;
  /**
   * The time at which the last request ended. With `endWhenIdle` off, faults may go on long after
   * that.
   */
  readonly idleFromUs: number;
  private readonly throughputWindow: ThroughputWindow;
  private lastSpanOperations: SpanOperations | null = null;

  /**
   * A caller that does not need the figure `stale` passes false for `findsStale`, because the
   * search for stale reads is slow if many writes were lost.
   */
  constructor(readonly outcome: ScenarioOutcome, private readonly findsStale: boolean = true) {
    const { history } = outcome;
    this.operations = measuredOperations(history);
    const causality = new Causality(history);
    this.causality = causality;
    this.stale = new Set(findsStale ? staleGetsOf(outcome, causality) : []);
    this.throughputWindow = withFinalStall(
      throughputWindowOf(this.operations, outcome),
      this.operations,
      outcome,
    );
    this.idleFromUs = this.operations.reduce((last, { endedAt }) => Math.max(last, endedAt), 0);
  }

  /**
   * Returns the sample of one kind of operation, for the whole run or for one span of it. An
   * operation belongs to the span in which it began, except that the throughput counts it in the
   * span in which it ended.
   */
  sample(kind: Kind, span?: Span): Sample {
    const { scenario, history, work: readings, convergence, recovery } = this.outcome;
    const { fromUs, toUs } = span ?? { fromUs: history.measuredFrom, toUs: Infinity };
    const { untilUs, tookUs } = span
      ? { untilUs: toUs, tookUs: toUs - fromUs }
      : this.throughputWindow;
    const isOfKind = (each: Operation): boolean =>
      each.kind === kind || (kind === "all" && each.kind !== "list");
    const operationsIn = span === undefined ? null : this.operationsIn(span);
    let completed = 0;
    for (const each of operationsIn?.ended ?? history.operations) {
      const isServed = isOfKind(each) && each.outcome === "ok" && !each.healing;
      if (isServed && each.endedAt >= fromUs && each.endedAt < untilUs) completed++;
    }
    const { steps, busyUs: _, ...work } = workBetween(readings, fromUs, toUs);

    const seconds = tookUs / 1e6;
    const tally = new Tally();
    const counts: Sample["counts"] = {
      runs: 1,
      seconds,
      completed: span !== undefined && fromUs > this.idleFromUs ? NaN : completed,
      edgeShare: span === undefined ? this.edgeShare() : 0,
      reads: 0,
      staleReads: this.findsStale ? 0 : NaN,
      versions: 0,
      ...this.losses(span === undefined && (kind === "put" || kind === "all")),
      ...work,
      busiest: busiestOverMean(steps, scenario.nodes.length),
      convergeMs: span === undefined ? convergence.ms : NaN,
      recoverMs: span === undefined ? recovery.ms : NaN,
    };
    for (const each of operationsIn?.begun ?? this.operations) {
      const { outcome, startedAt, endedAt } = each;
      if (!isOfKind(each) || startedAt < fromUs || startedAt >= toUs) continue;
      tally.count(
        outcome === "pending" ? "indeterminate" : outcome,
        (endedAt - startedAt) / US_PER_MS,
      );
      if (each.kind !== "get" || outcome !== "ok") continue;
      counts.reads++;
      counts.versions += each.returned.length;
      if (this.stale.has(each.id)) counts.staleReads++;
    }
    if (span !== undefined) {
      // A span reports what happened at that time, and estimates no long-run average. So it gets
      // empty evidence, which never marks a figure as having seen too few outages.
      const evidence = {
        reach: 0,
        roundMs: 0,
        stallMs: 0,
        mayRepair: false,
        mayHint: false,
        periods: [],
      };
      return { tally, counts, evidence, whyEmpty: new Set(), spanSeconds: seconds };
    }
    const evidence = evidenceOf(this.outcome, this.operations.filter(isOfKind), this.stale);
    return { tally, counts, evidence, whyEmpty: new Set(whyEmpty(convergence, recovery)) };
  }

  /**
   * Returns the operations that began in the span, and those that ended in it. The last result is
   * cached, because the same span is sampled once for each kind of operation.
   */
  private operationsIn(span: Span): SpanOperations {
    if (this.lastSpanOperations?.span === span) return this.lastSpanOperations;
    const isInside = (us: number): boolean => us >= span.fromUs && us < span.toUs;
    const begun = this.operations.filter(({ startedAt }) => isInside(startedAt));
    const ended = this.outcome.history.operations.filter(({ endedAt }) => isInside(endedAt));
    this.lastSpanOperations = { span, begun, ended };
    return this.lastSpanOperations;
  }

  /**
   * Returns the share by which the throughput may be off because of where the measured time begins
   * and ends. The share can be negative, so that the errors of several runs can cancel out.
   */
  private edgeShare(): number {
    const { scenario: { workload }, history } = this.outcome;
    if (workload.kind !== "mix" || this.operations.length === 0) return 0;
    const openAt = (us: number): number =>
      history.operations.filter(({ startedAt, endedAt }) => startedAt < us && endedAt >= us).length;
    // After a sufficient warm-up, as many requests are in flight at the end as at the start. Any
    // difference is an error in the throughput.
    const growth = workload.warmUpMs
      ? openAt(this.throughputWindow.untilUs) - openAt(history.measuredFrom)
      : 0;
    if (workload.rate !== undefined || workload.trace !== undefined) {
      return growth / this.operations.length;
    }
    const clientLead = workload.clients * requestsAtEdge(workload.think);
    return Math.max(clientLead, Math.abs(growth)) / this.operations.length;
  }

  /**
   * Counts the acknowledged puts and the lost ones, or returns NaNs unless `areWanted`. The checker
   * counts missing copies, which are converted to puts here. It lists separately the puts whose
   * loss the faults excuse, and those count as lost too.
   */
  private losses(areWanted: boolean): Losses {
    const { checks, scenario: { config, nodes } } = this.outcome;
    const check = checks.find(({ name }) => name === "no-lost-write");
    if (check === undefined || !areWanted) {
      return { puts: NaN, putsLost: NaN, shareAtRisk: NaN, runsWithLoss: NaN };
    }
    const owners = Math.min(config.n, nodes.length);
    const puts = check.examined / owners;
    const excused = check.excusedOperations?.length ?? 0;
    const putsLost = Math.min(puts, check.found / owners + excused);
    const runsWithLoss = putsLost > 0 ? 1 : 0;
    return { puts, putsLost, shareAtRisk: shareAtRisk(this.outcome), runsWithLoss };
  }
}

function staleGetsOf(
  { scenario, history }: ScenarioOutcome,
  causality: Causality,
): (number | undefined)[] {
  if (scenario.config.mode === "lww") return staleUnderLastWriter(history, causality);
  return staleReads({ history, causality, writes: causality.byKey })
    .map(({ operations }) => operations?.[0]);
}

/**
 * Returns the steps of the busiest machine divided by the mean. The first `founders` machines always
 * count, and a spare only if it has done any work.
 */
function busiestOverMean(steps: readonly number[], founders: number): number {
  const working = steps.filter((count, i) => count > 0 || i < founders);
  const total = working.reduce((sum, count) => sum + count, 0);
  return Math.max(...working) * working.length / total;
}

/** The typical latency at the start or the end of a run is the median of this many answers. */
const EDGE_ANSWERS = 15;

/**
 * Decides which answers count for the throughput, and by what time to divide them. The time until
 * the last answer would not do, because one straggler could double the length of a short run.
 *
 * - After a warm-up, answers arrive from the start. Those that arrive until the last request is
 *   sent count.
 * - Without a warm-up, all answers count. The time is that of sending, plus the typical latency at
 *   the end.
 * - In an open loop without a warm-up, a steady latency only shifts the answers. So only the growth
 *   of the latency is added, which is the backlog of a saturated cluster.
 */
function throughputWindowOf(
  operations: readonly Operation[],
  { scenario: { workload }, history }: ScenarioOutcome,
): ThroughputWindow {
  const byStart = operations.toSorted((a, b) => a.startedAt - b.startedAt);
  const fromUs = workload.kind === "mix" ? history.measuredFrom : byStart[0]?.startedAt ?? 0;
  const sendingUs = (byStart.at(-1)?.startedAt ?? 0) - fromUs;
  if (workload.kind === "mix" && workload.warmUpMs) {
    return { untilUs: fromUs + sendingUs + 1, tookUs: sendingUs };
  }
  const latencies = byStart.filter(({ outcome }) => outcome === "ok")
    .map(({ startedAt, endedAt }) => endedAt - startedAt);
  const medianOf = (some: readonly number[]): number => quantileOf(some, 0.5).measured || 0;
  const firstUs = medianOf(latencies.slice(0, EDGE_ANSWERS));
  const lastUs = medianOf(latencies.slice(-EDGE_ANSWERS));
  // Two loads have no steady latency: a burst that is over before its first answers arrive, and an
  // overload, in which even the first answers have waited in a backlog.
  const isOverloaded = operations.some(({ reason }) => reason === "overloaded");
  const isSteady = "openLoop" in workload && sendingUs > firstUs && !isOverloaded;
  const drainUs = isSteady ? Math.max(0, lastUs - firstUs) : lastUs;
  return { untilUs: Infinity, tookUs: sendingUs + drainUs };
}

/**
 * A wait at the end of a run counts as a stall only if it lengthens the measured time by more than
 * this share. A shorter wait is ordinary latency.
 */
const STALL_SHARE_MIN = 0.05;

/**
 * Extends the time over which the throughput is measured if the run ends in a stall. The clients of
 * a closed loop send nothing while they wait. If most of them are still waiting long after the last
 * request, as in a partition that lasts to the end, that time belongs to the load.
 */
function withFinalStall(
  throughputWindow: ThroughputWindow,
  operations: readonly Operation[],
  { scenario: { workload }, history, healedAtUs }: ScenarioOutcome,
): ThroughputWindow {
  if (workload.kind !== "mix" || workload.openLoop) return throughputWindow;
  const lastEnds = new Map(operations.map(({ client, endedAt }) => [client, endedAt]));
  const endUs = Math.min(healedAtUs, quantileOf([...lastEnds.values()], 0.5).measured);
  const tookUs = endUs - history.measuredFrom;
  const hasStalled = tookUs > throughputWindow.tookUs * (1 + STALL_SHARE_MIN);
  return hasStalled
    ? { untilUs: Math.max(throughputWindow.untilUs, endUs + 1), tookUs }
    : throughputWindow;
}

/**
 * Returns the gets, puts and deletes that began in the measured time. An operation that failed over
 * to another node counts once, from the start of its first attempt to the end of its last.
 */
function measuredOperations(history: History): Operation[] {
  const repeated = new Set(history.operations.values().map(({ repeats }) => repeats));
  return history.operations.values()
    .filter(({ id, kind, healing }) => !healing && kind !== "list" && !repeated.has(id))
    .map((each) => history.sinceFirstAttempt(each))
    .filter(({ startedAt }) => startedAt >= history.measuredFrom)
    .toArray();
}
