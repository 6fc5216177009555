/**
 * Warnings about faults that did not affect the load or the figures in the way that the author of
 * the scenario probably intended, such as a fault that begins after the last request.
 */
import { FAULTS } from "../../faults/fault_table.ts";
import { isMembershipFault, isOrderlyChange } from "../../faults/fault_traits.ts";
import { ANY_NODE, type Fault, type HoldFault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import type { MeasuredRun } from "./measured_run.ts";
import { faultEnds } from "./recovery_timer.ts";
import { NOT_TIMED } from "./timing.ts";

/**
 * A recurring fault should occur at least this often in all runs together. Otherwise every run may
 * miss its effect, and the confidence interval comes out too narrow.
 */
const OCCURRENCES_MIN = 10;

/** Parts of the texts of warnings. The judge recognises the warnings by these phrases. */
export const NEVER_BEGAN = "never began, as the load was over by then";
export const CUT_SHORT = "was cut short when the load ended";
export const OVER_TOO_SOON = "was over before the measured load began";
export const AFTER_REQUESTS = "began after the last request";
export const AMONG_REQUESTS = "while requests are sent";
export const AFTER_LOAD = "went on after the load";
export const DURING_PRELOAD = "began during the preload";

/** Returns all warnings about the faults of one run. `runs` is the number of runs of its point. */
export function faultWarnings(run: MeasuredRun, runs: number): string[] {
  return [
    ...scheduleWarnings(run, runs),
    ...preloadWarnings(run.outcome),
    ...cacheWarnings(run.outcome),
    ...changeWarnings(run.outcome),
    ...holdWarnings(run.outcome),
    ...earlierFaultWarnings(run.outcome),
  ];
}

/** Warns of each `hold` fault that began, but found no call or disk access to delay. */
function holdWarnings({ scenario, healedAtUs, effectiveHolds = [] }: ScenarioOutcome): string[] {
  return scenario.faults.flatMap((fault, i) => {
    if (fault.kind !== "hold" || usOf(fault.atMs) > healedAtUs) return [];
    if (effectiveHolds.some((hold) => isOccurrenceOf(fault, hold))) return [];
    return `faults[${i}] kept nothing back in at least one run: no such call or disk access came in its time`;
  });
}

/** Returns true if `hold`, which took effect, comes from the scenario's `fault`. */
function isOccurrenceOf(fault: HoldFault, hold: HoldFault): boolean {
  const targetFields = ["what", "answer", "peer", "key"] as const;
  const isSameTarget = targetFields.every((name) => hold[name] === fault[name]);
  const isSameNode = fault.node === hold.node || fault.node === ANY_NODE;
  const isSameTime = recurs(fault) || hold.atMs === fault.atMs;
  return isSameTarget && isSameNode && isSameTime;
}

/**
 * Warns of faults that came too early, too late or too seldom for the load, or were cut short by
 * its end.
 */
function scheduleWarnings(
  { outcome, idleFromUs }: MeasuredRun,
  runs: number,
): string[] {
  const { scenario: { workload, faults }, history, healedAtUs } = outcome;
  const endMsOf = faultEnds(faults);
  const fromMs = history.measuredFrom / US_PER_MS;
  const toMs = Math.min(healedAtUs, idleFromUs) / US_PER_MS;
  return faults.flatMap((fault, i) => {
    if (usOf(fault.atMs) > healedAtUs) {
      return `faults[${i}] ${NEVER_BEGAN}`;
    }
    if (!recurs(fault)) {
      const endUs = usOf(endMsOf(fault));
      const late = fault.atMs > toMs ? [`faults[${i}] ${AFTER_REQUESTS}: lengthen the load`] : [];
      if (endUs > healedAtUs) return [...late, `faults[${i}] ${cutShortText(fault)}`];
      if (late.length > 0) return late;
      if (!("preload" in workload) || endUs >= history.measuredFrom) return [];
      return earlyWarnings(`faults[${i}]`, fault, outcome);
    }
    // Repairs and losses can also be measured on an idle cluster, after the last request.
    const isSeldomUntil = (ms: number): boolean =>
      runs * (ms - Math.max(fromMs, fault.atMs)) / (fault.everyMs as number) < OCCURRENCES_MIN;
    if (!isSeldomUntil(toMs)) return [];
    const when = isSeldomUntil(healedAtUs / US_PER_MS) ? "" : ` ${AMONG_REQUESTS}`;
    return `faults[${i}] is due fewer than ${OCCURRENCES_MIN} times${when}, too seldom to tell its effect: lengthen the load`;
  });
}

/**
 * Warns of a fault that ended before the measured load began. A membership change or a loss of data
 * counts as going on until the data has been copied, so it may still overlap with the load.
 */
function earlyWarnings(
  name: string,
  fault: Fault,
  { history, recovery }: ScenarioOutcome,
): string[] {
  const warning = `${name} ${OVER_TOO_SOON}`;
  const { startUs = Infinity, endUs = Infinity } = recovery;
  if (!movesData(fault) || endUs < history.measuredFrom) return [warning];
  const wasRecovering = startUs < history.measuredFrom;
  // Only the recovery from the last fault is timed. An earlier fault may or may not have been
  // repaired when the load began, so its warning is qualified.
  return wasRecovering ? [] : [`${warning}, unless the cluster still lacked copies then`];
}

function cutShortText({ kind }: Fault): string {
  const remedy = kind === "bandwidth"
    ? "network.bytesPerSecond lasts through the repair"
    : "to let it last, lengthen the load, or set endWhenIdle to false and durationMs to its end";
  return `(${kind}) ${CUT_SHORT}, so the repair ran without it: ${remedy}`;
}

/**
 * Warns of a fault that moves or destroys data before the preload has written all keys. The repair
 * then covers only some of the keys, and looks quicker than it is.
 */
function preloadWarnings({ scenario: { faults }, history }: ScenarioOutcome): string[] {
  const lastPutUs = history.operations[history.preloaded - 1]?.startedAt ?? 0;
  return faults.flatMap((fault, i) =>
    movesData(fault) && !recurs(fault) && usOf(fault.atMs) < lastPutUs
      ? `faults[${i}] ${DURING_PRELOAD}, when only some keys were written: raise its atMs, and workload.startMs with it`
      : []
  );
}

function movesData(fault: Fault): boolean {
  return isMembershipFault(fault) || FAULTS[fault.kind].destroys;
}

/**
 * Warns of a `disk-corrupt` fault with `cached` set. The figures judge a copy by what its node
 * reads, and the node still reads the intact record from its cache, so the damage does not show.
 */
function cacheWarnings({ scenario }: ScenarioOutcome): string[] {
  const index = scenario.faults.findIndex((fault) => fault.kind === "disk-corrupt" && fault.cached);
  if (index < 0) return [];
  return [
    `faults[${index}] is cached, so the damaged records count as whole until their node restarts: leave cached out to measure their effect`,
  ];
}

/**
 * Warns if a membership change outlasted the counting of traffic. The owners' copies stay equal
 * while a node joins or leaves, so neither `convergeMs` nor the traffic figures wait for the change
 * to end.
 */
function changeWarnings({ scenario, healedAtUs, work, recovery }: ScenarioOutcome): string[] {
  const countedUntilUs = work.at(-1)?.atUs ?? Infinity;
  const begun = scenario.faults.filter(({ atMs }) => usOf(atMs) <= healedAtUs);
  const change = begun.findLast(isOrderlyChange);
  const outlastsCounting = recovery === NOT_TIMED.late || (recovery.endUs ?? 0) > countedUntilUs;
  if (change === undefined || !outlastsCounting) return [];
  const name = `faults[${scenario.faults.indexOf(change)}] (${change.kind})`;
  return [
    `${name} ${AFTER_LOAD}, and only recoverMs includes all of it: to count its traffic, set endWhenIdle to false and durationMs beyond the recovery`,
  ];
}

/**
 * Warns that `recoverMs` covers only the last fault. For example, a node is replaced while a disk
 * is slow for an hour. The timer starts at the end of that hour, when the replacement is long
 * complete.
 */
function earlierFaultWarnings({ scenario: { faults }, recovery }: ScenarioOutcome): string[] {
  const endMsOf = faultEnds(faults);
  const earlier = faults.find((fault) =>
    !recurs(fault) && usOf(endMsOf(fault)) < (recovery.startUs ?? 0)
  );
  if (earlier === undefined) return [];
  const name = `faults[${faults.indexOf(earlier)}] (${earlier.kind})`;
  return [
    `recoverMs counts from the end of the last fault, and leaves out any earlier repair of ${name}: to time that, let no other fault end later`,
  ];
}
