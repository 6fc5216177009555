/**
 * Warnings about a run that did not measure what its scenario probably intended. These problems
 * show only in the run's outcome, so checking the scenario beforehand cannot find them.
 */
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { parseLegs } from "../../random/latency.ts";
import { usualDurationMs } from "../../simulation/scenario/scenario.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { type History, type Operation, precedes } from "../../simulation/workload/history.ts";
import { staleReads } from "../../simulation/checkers/quorum_reads.ts";
import { figuresWhere } from "./figures.ts";
import { GIVE_A_RATE, omissionWarnings } from "./exposure.ts";
import { faultWarnings } from "./fault_warnings.ts";
import type { MeasuredRun } from "./measured_run.ts";
import { NOT_TIMED, whyEmpty } from "./timing.ts";

/** Parts of the texts of warnings, by which the judge recognises them. */
export const TRAFFIC_INCOMPLETE = "the traffic is incomplete";
export const ENDLESS_REPAIR = "a repair may never end";
export const TIES = "ties decide races";
export const NO_PUT = "no put was measured";

/** A distortion of a figure is worth a warning only above this share. */
const EXCESS_MAX = 0.1;
/** `excessOfFailures` cuts a run into periods with about this many operations of each client. */
const OPERATIONS_PER_PERIOD = 10;
const PERIODS_MAX = 50;
/** The number of failures of one client within one millisecond that counts as a burst. */
const BURST_MIN = 10;

/**
 * Returns all warnings about one run. Their texts contain no measured numbers, so that equal
 * warnings of different runs and points can be merged into one. A warning about one figure begins
 * with that figure's name: see `judge/warnings.ts`.
 */
export function runWarnings(run: MeasuredRun, runs: number): string[] {
  return [
    ...loadWarnings(run.outcome),
    ...servedWarnings(run),
    ...omissionWarnings(run),
    ...updateWarnings(run),
    ...staleWarnings(run),
    ...modeWarnings(run),
    ...faultWarnings(run, runs),
    ...repairWarnings(run.outcome),
    ...timeoutWarnings(run.outcome),
    ...lostWarnings(run),
    ...tieWarnings(run),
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

/**
 * Returns true if a put of the preload failed. If a put failed over to another node, only its last
 * attempt counts.
 */
function hasFailedPreload({ operations, preloaded }: History): boolean {
  const puts = operations.slice(0, preloaded);
  const repeated = new Set(puts.map(({ repeats }) => repeats));
  return puts.some(({ id, outcome }) => outcome !== "ok" && !repeated.has(id));
}

/**
 * Warns if unanswered deletes hide many stale reads. A delete without a context that got no answer
 * may remove a value at any later time. So from then on, no get of its key counts as stale for
 * lacking a value.
 */
function staleWarnings(
  { outcome: { scenario, history }, causality, stale }: MeasuredRun,
): string[] {
  if (scenario.config.mode === "lww") return [];
  const isOpen = ({ blind, outcome }: Operation): boolean => blind && outcome === "indeterminate";
  const affectedKeys = [...causality.byKey].filter(([, { deletes }]) => deletes.some(isOpen));
  if (affectedKeys.length === 0) return [];
  // Search for stale reads again without the open deletes, among the puts that followed them.
  const writes = new Map(affectedKeys.map(([key, { puts, deletes }]) => {
    const open = deletes.filter(isOpen);
    const laterPuts = puts.filter((put) => open.every((each) => precedes(each, put)));
    return [key, { puts: laterPuts, deletes: deletes.filter((each) => !isOpen(each)) }];
  }));
  const excused = staleReads({ history, causality, writes })
    .filter(({ operations }) => !stale.has(operations?.[0]));
  if (excused.length <= EXCESS_MAX * stale.size) return [];
  return [
    "stale may be too low, as deletes without a context got no answer, and could explain any missing value: leave deletes out of workload.acts",
  ];
}

const LOSSES = figuresWhere(({ kind }) => kind === "loss");

function hasFound({ checks }: ScenarioOutcome, checker: string): boolean {
  return checks.some(({ name, found }) => name === checker && found > 0);
}

/**
 * Warns that `stale` and `lost` may be higher than expected with plain vector clocks. The figures
 * assume that a put replaces only what its client has read, but there it may replace more. The
 * older value then counts as lost, and a get that misses it as stale.
 */
function modeWarnings({ outcome, stale }: MeasuredRun): string[] {
  const { mode } = outcome.scenario.config;
  if (mode !== "vector-clock") return [];
  const figures: string[] = [];
  if (stale.size > 0) figures.push("stale");
  if (hasFound(outcome, "no-lost-write")) figures.push(...LOSSES);
  return figures.map((figure) =>
    `${figure} counts a value as missing even if ${mode} has replaced it with a newer one whose writer had not read it: to leave that out, set config.mode to dvv`
  );
}

function lostWarnings({ operations, outcome }: MeasuredRun): string[] {
  const hasHealed = !hasFound(outcome, "no-lost-write") || !hasFound(outcome, "convergence");
  const isPut = ({ kind }: Operation): boolean => kind === "put";
  const whyNone = outcome.history.operations.some(isPut)
    ? `is only in the row of all operations, as ${NO_PUT}: ask for the operation "all"`
    : "is empty, as nothing was put";
  return LOSSES.flatMap((figure) => [
    ...hasHealed
      ? []
      : [`${figure} may count copies that another owner has, as the cluster never healed`],
    ...operations.some(isPut) ? [] : [`${figure} ${whyNone}`],
  ]);
}

/** Warns of each repair time that is empty, and of traffic that was counted only in part. */
function repairWarnings({ convergence, recovery }: ScenarioOutcome): string[] {
  // A run that lacks one of its faults puts every figure in doubt, not only `recoverMs`.
  const warnings = recovery === NOT_TIMED.refused
    ? [...whyEmpty(convergence, NOT_TIMED.unasked), recovery.why as string]
    : whyEmpty(convergence, recovery);
  if (convergence === NOT_TIMED.late) {
    warnings.push(
      `the run ended before its repair, so ${TRAFFIC_INCOMPLETE}: raise convergeWithinMs`,
    );
  }
  return warnings;
}

/**
 * Warns if a repair did not finish, and its data could fill a link for a whole timeout. Only then
 * can limited bandwidth make the repair's calls time out again and again.
 */
function timeoutWarnings({ scenario, convergence, recovery, work }: ScenarioOutcome): string[] {
  const { network: { bytesPerSecond = Infinity }, config, workload } = scenario;
  const isLate = [convergence, recovery].includes(NOT_TIMED.late);
  const bytes = Math.max(workload.valueBytes, work.at(-1)?.repairBytes ?? 0);
  if (!isLate || 1_000 * bytes / bytesPerSecond < config.timeoutMs) return [];
  return [
    `${ENDLESS_REPAIR} if its messages need longer than a timeout for their link: if more time does not help, raise config.timeoutMs`,
  ];
}

/**
 * Warns if the clients of a closed loop inflated the share of failures by retrying at once after
 * each quick error.
 */
function servedWarnings({ operations, outcome }: MeasuredRun): string[] {
  const { workload } = outcome.scenario;
  const isClosed = workload.kind === "mix" && !workload.openLoop;
  if (!isClosed) return [];
  const isExcessive = excessOfFailures(operations, workload.clients) > EXCESS_MAX;
  if (!isExcessive && !hasBurstOfFailures(operations)) return [];
  return [
    `failures count too often, as clients asked again at once after an error: ${GIVE_A_RATE}`,
  ];
}

/**
 * Warns that the traffic depends on the order of simultaneous events. With constant delays, the
 * clients of a closed loop stay in step, so a get may reach a replica in the very microsecond in
 * which a put does. That matters only if such races have caused repairs or refusals.
 */
function tieWarnings({ operations, outcome: { scenario, work } }: MeasuredRun): string[] {
  const { workload, network, faults } = scenario;
  const { W, A, R, S } = parseLegs(network.latency);
  const isInStep = workload.kind === "mix" && !workload.openLoop &&
    [W, A, R, S].every(({ shape }) => shape.kind === "constant");
  const hasRaces = operations.some(({ reason }) => reason === "overloaded") ||
    faults.length === 0 && Number(work.at(-1)?.repairBytes) > 0;
  if (!isInStep || !hasRaces) return [];
  return [
    `${TIES} between requests, and with them the traffic, as all delays are constant: give network.latency a spread, as in "all=exp(1)"`,
  ];
}

/**
 * Warns if failed gets kept many puts from being sent. An update is a get followed by a put, and it
 * ends if the get fails, so an outage hits fewer puts than gets. The updates of a YCSB workload
 * send their put regardless.
 */
function updateWarnings({ operations }: MeasuredRun): string[] {
  const puts = operations.filter(({ kind }) => kind === "put");
  const gets = operations.filter(({ kind, act }) => kind === "get" && act === "update");
  const unsent = Math.min(
    gets.length - puts.filter(({ act }) => act === "update").length,
    gets.filter(({ outcome }) => outcome !== "ok").length,
  );
  const failed = puts.filter(({ outcome }) => outcome !== "ok").length;
  if (unsent <= EXCESS_MAX * failed) return [];
  return [
    "served leaves out the put of each update whose get failed, as it was never sent, so puts may seem to fare better than they would: use a mix of requests without `workload.acts.update`",
  ];
}

/**
 * Returns true if one client had many failures within one millisecond. A refusal may take no time
 * at all, so a client that retries at once can use up any part of the load in that time.
 */
function hasBurstOfFailures(operations: readonly Operation[]): boolean {
  const bursts = Map.groupBy(
    operations.filter(({ outcome }) => outcome !== "ok"),
    ({ client, startedAt }) => `${client} ${Math.floor(startedAt / US_PER_MS)}`,
  );
  return [...bursts.values()].some((burst) => burst.length >= BURST_MIN);
}

/**
 * Returns by how much the share of failures would be lower if each client had the same weight in
 * each period of the run. For example, one of two clients gets 900 errors while the other is served
 * 100 times. Then 90% of the operations fail, but only 50% of the clients do, and the excess is
 * 0.4.
 */
function excessOfFailures(operations: readonly Operation[], clients: number): number {
  const fromUs = operations[0]?.startedAt ?? 0;
  const toUs = operations.at(-1)?.startedAt ?? 0;
  const periods = Math.min(
    PERIODS_MAX,
    Math.ceil(operations.length / clients / OPERATIONS_PER_PERIOD),
  );
  const periodOf = (us: number): number =>
    Math.floor(periods * (us - fromUs) / (toUs - fromUs + 1));
  const groupOf = ({ client, startedAt }: Operation): number =>
    client + clients * periodOf(startedAt);
  const groups = [...Map.groupBy(operations, groupOf).values()];
  const failedShare = (some: readonly Operation[]): number =>
    some.filter(({ outcome }) => outcome !== "ok").length / some.length;
  const meanOfGroups = groups.reduce((sum, group) => sum + failedShare(group), 0) / groups.length;
  return failedShare(operations) - meanOfGroups;
}
