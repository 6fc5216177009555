/** What was measured in a run of a scenario, on either engine. `figures.ts` makes figures of it. */
import { Causality } from "../../simulation/checkers/causality.ts";
import { staleReads } from "../../simulation/checkers/quorum_reads.ts";
import { FAULTS } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import type { History, Operation } from "../../simulation/workload/history.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { Tally } from "../workload/tally.ts";
import { type Evidence, evidenceOf, requestsAtEdge } from "./evidence.ts";
import { whyEmpty } from "./timing.ts";
import { workBetween } from "./work.ts";
import { quantileOf } from "../../stats/intervals.ts";

export const KINDS = ["get", "put", "delete"] as const;
export const ALL_KINDS = [...KINDS, "all"] as const;
export type Kind = typeof ALL_KINDS[number];

/** From the start of the run, without `toUs` itself. */
export interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

/** Counts that add up over runs. One that was not measured is NaN. */
export interface Sample {
  /** The length of the span that it covers in each run; absent for whole runs. */
  readonly spanSeconds?: number;
  readonly tally: Tally;
  readonly evidence: Evidence;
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
  /** The runs in which a recurring fault may destroy copies. */
  readonly runsAtRisk: number;
  readonly runsWithLoss: number;
}

interface Answers {
  readonly untilUs: number;
  readonly tookUs: number;
}

interface Near {
  readonly span: Span;
  readonly begun: readonly Operation[];
  readonly ended: readonly Operation[];
}

export class MeasuredRun {
  readonly operations: readonly Operation[];
  readonly causality: Causality;
  /** The ids of the gets that missed an acknowledged write. */
  readonly stale: ReadonlySet<number | undefined>;
  /** When the last request ended. With `endWhenIdle` off, faults may go on long after that. */
  readonly idleFromUs: number;
  private readonly answers: Answers;
  private lastNear: Near | null = null;

  /** `findsStale` is false for a caller without that figure, which is slow where many writes are lost. */
  constructor(readonly outcome: ScenarioOutcome, private readonly findsStale: boolean = true) {
    const { history } = outcome;
    this.operations = measuredOperations(history);
    const causality = this.causality = new Causality(history);
    const misses = findsStale ? staleReads({ history, causality, writes: causality.byKey }) : [];
    this.stale = new Set(misses.map(({ operations }) => operations?.[0]));
    this.answers = withFinalStall(answersOf(this.operations, outcome), this.operations, outcome);
    this.idleFromUs = this.operations.reduce((last, { endedAt }) => Math.max(last, endedAt), 0);
  }

  /** Of the whole run, or of a span. An operation counts where it began, and for the throughput where it ended. */
  sample(kind: Kind, span?: Span): Sample {
    const { scenario, history, work: readings, convergence, recovery } = this.outcome;
    const { fromUs, toUs } = span ?? { fromUs: history.measuredFrom, toUs: Infinity };
    const { untilUs, tookUs } = span ? { untilUs: toUs, tookUs: toUs - fromUs } : this.answers;
    const isOfKind = (each: Operation): boolean =>
      each.kind === kind || (kind === "all" && each.kind !== "list");
    const near = span === undefined ? null : this.near(span);
    let completed = 0;
    for (const each of near?.ended ?? history.operations) {
      const isServed = isOfKind(each) && each.outcome === "ok" && !each.healing;
      if (isServed && each.endedAt >= fromUs && each.endedAt < untilUs) completed++;
    }
    const { steps, ...work } = workBetween(readings, fromUs, toUs);
    const working = steps.filter((count, i) => count > 0 || i < scenario.nodes.length);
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
      busiest: Math.max(...working) * working.length / working.reduce((sum, each) => sum + each, 0),
      convergeMs: span === undefined ? convergence.ms : NaN,
      recoverMs: span === undefined ? recovery.ms : NaN,
    };
    for (const each of near?.begun ?? this.operations) {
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
      // A span shows what happened at that time, so it needs no more outages to be true.
      const evidence = { reach: 0, roundMs: 0, periods: [] };
      return { tally, counts, evidence, whyEmpty: new Set(), spanSeconds: seconds };
    }
    const evidence = evidenceOf(scenario, this.operations.filter(isOfKind), this.stale);
    return { tally, counts, evidence, whyEmpty: new Set(whyEmpty(convergence, recovery)) };
  }

  /** The operations that began in the span, and those that ended in it. Each kind asks for them in turn. */
  private near(span: Span): Near {
    if (this.lastNear?.span === span) return this.lastNear;
    const isInside = (us: number): boolean => us >= span.fromUs && us < span.toUs;
    const begun = this.operations.filter(({ startedAt }) => isInside(startedAt));
    const ended = this.outcome.history.operations.filter(({ endedAt }) => isInside(endedAt));
    return this.lastNear = { span, begun, ended };
  }

  /** By what share the edges of the measured time may shift the throughput. Runs can cancel each other. */
  private edgeShare(): number {
    const { scenario: { workload }, history } = this.outcome;
    if (workload.kind !== "mix" || this.operations.length === 0) return 0;
    const openAt = (us: number): number =>
      history.operations.filter(({ startedAt, endedAt }) => startedAt < us && endedAt >= us).length;
    // After a warm-up that was long enough, as many requests are open at the end as at the start.
    const growth = workload.warmUpMs
      ? openAt(this.answers.untilUs) - openAt(history.measuredFrom)
      : 0;
    if (workload.rate !== undefined || workload.trace !== undefined) {
      return growth / this.operations.length;
    }
    const ofClients = workload.clients * requestsAtEdge(workload.think);
    return Math.max(ofClients, Math.abs(growth)) / this.operations.length;
  }

  /** The checker counts copies, but whole puts where the faults excuse a loss. That is a loss all the same. */
  private losses(areWanted: boolean): Losses {
    const { checks, scenario: { config, nodes, faults } } = this.outcome;
    const check = checks.find(({ name }) => name === "no-lost-write");
    if (check === undefined || !areWanted) {
      return { puts: NaN, putsLost: NaN, runsAtRisk: NaN, runsWithLoss: NaN };
    }
    const owners = Math.min(config.n, nodes.length);
    const [puts, excused] = [check.examined / owners, check.excusedOperations?.length ?? 0];
    const putsLost = Math.min(puts, check.found / owners + excused);
    const isAtRisk = faults.filter(recurs)
      .some(({ kind }) => FAULTS[kind].destroys || config.durability !== "commit");
    return { puts, putsLost, runsAtRisk: Number(isAtRisk), runsWithLoss: Number(putsLost > 0) };
  }
}

/** So many answers at each end of a run tell its usual latency there. */
const EDGE = 15;

/**
 * The answers that count for the throughput, and the time that they took. The time until the last answer
 * would not do: one straggler could double a short run.
 *
 * After a warm-up, answers flow from the beginning, and those until the last request count. Without one,
 * all count, and the time goes on for the usual latency at the end. But in an open loop, a steady latency
 * only shifts the answers. There only its growth is added, which is the backlog of a saturated cluster.
 */
function answersOf(
  operations: readonly Operation[],
  { scenario: { workload }, history }: ScenarioOutcome,
): Answers {
  const byStart = operations.toSorted((a, b) => a.startedAt - b.startedAt);
  const fromUs = workload.kind === "mix" ? history.measuredFrom : byStart[0]?.startedAt ?? 0;
  const sendingUs = (byStart.at(-1)?.startedAt ?? 0) - fromUs;
  if (workload.kind === "mix" && workload.warmUpMs) {
    return { untilUs: fromUs + sendingUs + 1, tookUs: sendingUs };
  }
  const latencies = byStart.filter(({ outcome }) => outcome === "ok")
    .map(({ startedAt, endedAt }) => endedAt - startedAt);
  const medianOf = (some: readonly number[]): number => quantileOf(some, 0.5).measured || 0;
  const [firstUs, lastUs] = [medianOf(latencies.slice(0, EDGE)), medianOf(latencies.slice(-EDGE))];
  // A burst that is over before its first answers come has no steady part. In an overload, even the
  // first answers have waited in a backlog.
  const isOverloaded = operations.some(({ reason }) => reason === "overloaded");
  const isSteady = "openLoop" in workload && sendingUs > firstUs && !isOverloaded;
  return {
    untilUs: Infinity,
    tookUs: sendingUs + (isSteady ? Math.max(0, lastUs - firstUs) : lastUs),
  };
}

/** A final wait below this share of the run is the usual latency, or as good as. */
const STALL_MIN = 0.05;

/**
 * The clients of a closed loop send nothing while they wait. If most of them still wait long after the last
 * request, as in a partition that lasts to the end, that time belongs to the load.
 */
function withFinalStall(
  answers: Answers,
  operations: readonly Operation[],
  { scenario: { workload }, history, healedAtUs }: ScenarioOutcome,
): Answers {
  if (workload.kind !== "mix" || workload.openLoop) return answers;
  const lastEnds = new Map(operations.map(({ client, endedAt }) => [client, endedAt]));
  const endUs = Math.min(healedAtUs, quantileOf([...lastEnds.values()], 0.5).measured);
  const tookUs = endUs - history.measuredFrom;
  const hasStalled = tookUs > answers.tookUs * (1 + STALL_MIN);
  return hasStalled ? { untilUs: Math.max(answers.untilUs, endUs + 1), tookUs } : answers;
}

/** An operation that failed over counts once, from its first attempt to the end of its last. */
function measuredOperations(history: History): Operation[] {
  const repeated = new Set(history.operations.values().map(({ repeats }) => repeats));
  return history.operations.values()
    .filter(({ id, kind, healing }) => !healing && kind !== "list" && !repeated.has(id))
    .map((each) => history.sinceFirstAttempt(each))
    .filter(({ startedAt }) => startedAt >= history.measuredFrom)
    .toArray();
}
