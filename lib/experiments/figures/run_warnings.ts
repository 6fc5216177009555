/** Where a run has not measured what its scenario seems to ask. Only the run itself can tell. */
import { endOf, type Fault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import { usualDurationMs } from "../../simulation/scenario/scenario.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { type History, type Operation, precedes } from "../../simulation/workload/history.ts";
import { staleReads } from "../../simulation/checkers/quorum_reads.ts";
import { type Figure, FIGURES } from "./figures.ts";
import type { MeasuredRun } from "./measured_run.ts";
import { NOT_TIMED, whyEmpty } from "./timing.ts";

/** With fewer occurrences of a fault, all runs may miss its effect, and their interval is too narrow. */
const OCCURRENCES_MIN = 10;
const EXCESS_MAX = 0.1;
const OPERATIONS_A_PERIOD = 10;
const PERIODS_MAX = 50;
const BURST_MIN = 10;

/** A figure that a question plots or checks. */
export interface AskedFigure {
  readonly figure: Figure;
  /** It is taken from the row of all operations together. */
  readonly isOfAll: boolean;
}

/** Warnings have no numbers of the run, so that those of all runs and points can be told once. */
export function runWarnings(
  run: MeasuredRun,
  runs: number,
  asked: readonly AskedFigure[],
): string[] {
  const figures = asked.map(({ figure }) => figure);
  return [
    ...loadWarnings(run.outcome),
    ...servedWarnings(run),
    ...staleWarnings(run),
    ...faultWarnings(run, runs, figures),
    ...cacheWarnings(run.outcome, figures),
    ...changeWarnings(run.outcome),
    ...repairWarnings(run.outcome, figures),
    ...lostWarnings(run, asked),
  ];
}

export function loadWarnings({ scenario, history, healedAtUs }: ScenarioOutcome): string[] {
  const { workload, durationMs, endWhenIdle } = scenario;
  if (workload.kind !== "mix") return [];
  const isCut = healedAtUs >= usOf(durationMs) && endWhenIdle &&
    durationMs === usualDurationMs(workload);
  const warnings: string[] = [];
  if (history.measured === 0 && history.measuredFrom > 0) {
    warnings.push("nothing was measured, as the run ended before its warm-up did");
  } else if (isCut) warnings.push(`the load was cut off by the default durationMs, ${durationMs}`);
  if (hasFailedPreload(history)) {
    warnings.push(
      "puts of the preload failed, so some keys may have no value: let faults begin after the preload, and give it enough config.timeoutMs and capacity.queueMax",
    );
  }
  return warnings;
}

/** A put that has failed over counts by its last attempt. */
function hasFailedPreload({ operations, preloaded }: History): boolean {
  const puts = operations.slice(0, preloaded);
  const repeated = new Set(puts.map(({ repeats }) => repeats));
  return puts.some(({ id, outcome }) => outcome !== "ok" && !repeated.has(id));
}

/**
 * A delete without a context that got no answer may remove a value at any later time. So from then on,
 * no get of its key counts as stale for lacking a value. This warns if that excuses many gets.
 */
function staleWarnings({ outcome: { history }, causality, stale }: MeasuredRun): string[] {
  const isOpen = ({ blind, outcome }: Operation): boolean => blind && outcome === "indeterminate";
  const writes = new Map(
    [...causality.byKey].filter(([, { deletes }]) => deletes.some(isOpen))
      .map(([key, { puts, deletes }]) => [key, {
        puts: puts.filter((put) => deletes.every((each) => !isOpen(each) || precedes(each, put))),
        deletes: deletes.filter((each) => !isOpen(each)),
      }]),
  );
  if (writes.size === 0) return [];
  const excused = staleReads({ history, causality, writes })
    .filter(({ operations }) => !stale.has(operations?.[0]));
  if (excused.length <= EXCESS_MAX * stale.size) return [];
  return [
    "stale may be too low, as deletes without a context got no answer, and could explain any missing value: leave deletes out of workload.acts",
  ];
}

/** The figures judge a copy by what its node reads, and a node with a cache still reads a damaged one. */
function cacheWarnings({ scenario }: ScenarioOutcome, asked: readonly Figure[]): string[] {
  const index = scenario.faults.findIndex((fault) => fault.kind === "disk-corrupt" && fault.cached);
  const judgesCopies = asked.some((name) => ["recoverMs", "convergeMs", "lost"].includes(name));
  if (index < 0 || !judgesCopies) return [];
  return [
    `faults[${index}] is cached, so the damaged records count as whole until their node restarts: leave cached out to measure their repair`,
  ];
}

/** Owners stay equal while a node joins or leaves, so `convergeMs` and the traffic do not wait for that. */
function changeWarnings({ scenario, healedAtUs, work, recovery }: ScenarioOutcome): string[] {
  const countedUntilUs = work.at(-1)?.atUs ?? Infinity;
  const begun = scenario.faults.filter(({ atMs }) => usOf(atMs) <= healedAtUs);
  const change = begun.findLast(({ kind }) => ["join", "leave", "return"].includes(kind));
  const goesOn = recovery === NOT_TIMED.late || (recovery.endUs ?? 0) > countedUntilUs;
  if (change === undefined || !goesOn) return [];
  const name = `faults[${scenario.faults.indexOf(change)}] (${change.kind})`;
  return [
    `${name} went on after the load, and only recoverMs includes all of it: to count its traffic, set endWhenIdle to false and durationMs beyond the recovery`,
  ];
}

function lostWarnings(
  { operations, outcome }: MeasuredRun,
  asked: readonly AskedFigure[],
): string[] {
  const hasFound = (checker: string): boolean =>
    outcome.checks.some(({ name, found }) => name === checker && found > 0);
  const warnings: string[] = [];
  if (hasFound("no-lost-write") && hasFound("convergence")) {
    warnings.push("the cluster never healed, so lost may count copies that another owner has");
  }
  const needsPuts = asked.some(({ figure, isOfAll }) => figure === "lost" && !isOfAll);
  if (needsPuts && !operations.some(({ kind }) => kind === "put")) {
    warnings.push(
      'no put was measured, so only the row of all operations has lost: ask for the operation "all"',
    );
  }
  return warnings;
}

/** The column `whyEmpty` has every reason. A warning repeats those that the question depends on. */
function repairWarnings(
  { convergence, recovery }: ScenarioOutcome,
  asked: readonly Figure[],
): string[] {
  const isRefused = recovery === NOT_TIMED.refused;
  const warnings = whyEmpty(
    asked.includes("convergeMs") ? convergence : NOT_TIMED.unasked,
    asked.includes("recoverMs") || isRefused ? recovery : NOT_TIMED.unasked,
  );
  if (convergence === NOT_TIMED.late) {
    warnings.push(
      "the run ended before its repair, so the traffic is incomplete: raise convergeWithinMs",
    );
  }
  return warnings;
}

function servedWarnings({ operations, outcome }: MeasuredRun): string[] {
  const { workload } = outcome.scenario;
  const isClosed = workload.kind === "mix" && !workload.openLoop;
  if (!isClosed) return [];
  const isExcessive = excessOfFailures(operations, workload.clients) > EXCESS_MAX;
  if (!isExcessive && !hasBurstOfFailures(operations)) return [];
  return [
    "failures count too often, as clients asked again at once after an error: give the workload a rate",
  ];
}

/** A refusal may take no time, so a client can use up any part of the load within one millisecond. */
function hasBurstOfFailures(operations: readonly Operation[]): boolean {
  const bursts = Map.groupBy(
    operations.filter(({ outcome }) => outcome !== "ok"),
    ({ client, startedAt }) => `${client} ${Math.floor(startedAt / US_PER_MS)}`,
  );
  return [...bursts.values()].some(({ length }) => length >= BURST_MIN);
}

/**
 * By how much the share of failures would be lower if each client, in each period of the run, counted
 * alike. Say one of two clients gets 900 errors while the other is served 100 times. Then 90% of
 * the operations fail, but only 50% of the clients, and the excess is 0.4.
 */
function excessOfFailures(operations: readonly Operation[], clients: number): number {
  const [fromUs = 0, toUs = 0] = [operations[0]?.startedAt, operations.at(-1)?.startedAt];
  const periods = Math.min(
    PERIODS_MAX,
    Math.ceil(operations.length / clients / OPERATIONS_A_PERIOD),
  );
  const periodOf = (us: number): number =>
    Math.floor(periods * (us - fromUs) / (toUs - fromUs + 1));
  const groups = [
    ...Map.groupBy(operations, ({ client, startedAt }) => client + clients * periodOf(startedAt))
      .values(),
  ];
  const failedOf = (some: readonly Operation[]): number =>
    some.filter(({ outcome }) => outcome !== "ok").length / some.length;
  return failedOf(operations) -
    groups.reduce((sum, group) => sum + failedOf(group), 0) / groups.length;
}

function faultWarnings(
  { outcome, idleFromUs }: MeasuredRun,
  runs: number,
  asked: readonly Figure[],
): string[] {
  const { scenario: { workload, faults }, history, healedAtUs } = outcome;
  // Repairs and losses can be measured on an idle cluster, but the clients' figures cannot.
  const needsRequests = asked.some((name) => name !== "lost" && !FIGURES[name].isOfCluster);
  const fromMs = history.measuredFrom / US_PER_MS;
  const toMs = Math.min(healedAtUs, needsRequests ? idleFromUs : Infinity) / US_PER_MS;
  return faults.flatMap((fault, i) => {
    if (usOf(fault.atMs) > healedAtUs) {
      return `faults[${i}] never began, as the load was over by then`;
    }
    if (!recurs(fault)) {
      if (usOf(endOf(fault)) > healedAtUs) return `faults[${i}] ${cutShort(fault)}`;
      if (fault.atMs > toMs) return `faults[${i}] began after the last request: lengthen the load`;
      const isEarly = "preload" in workload && endOf(fault) < fromMs;
      return isEarly ? `faults[${i}] was over before the measured load began` : [];
    }
    const expected = runs * (toMs - Math.max(fromMs, fault.atMs)) / (fault.everyMs as number);
    if (expected >= OCCURRENCES_MIN) return [];
    return `faults[${i}] is due fewer than ${OCCURRENCES_MIN} times, too seldom to tell its effect: lengthen the load`;
  });
}

function cutShort({ kind }: Fault): string {
  const remedy = kind === "bandwidth"
    ? "network.bytesPerSecond lasts through the repair"
    : "to let it last, lengthen the load, or set endWhenIdle to false and durationMs to its end";
  return `(${kind}) was cut short when the load ended, so the repair ran without it: ${remedy}`;
}
