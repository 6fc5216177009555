/** Where a run has not measured what its scenario seems to ask. Only the run itself can tell. */
import { endOf } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import { usualDurationMs } from "../../simulation/scenario/scenario.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import type { Operation } from "../../simulation/workload/history.ts";
import type { MeasuredRun } from "./measured_run.ts";

/** With fewer occurrences of a fault, all runs may miss its effect, and their interval is too narrow. */
const OCCURRENCES_MIN = 10;
const EXCESS_MAX = 0.1;
const OPERATIONS_A_PERIOD = 10;
const PERIODS_MAX = 50;

/** Warnings have no numbers of the run, so that those of all runs and points can be told once. */
export function loadWarnings({ scenario, history, healedAtUs }: ScenarioOutcome): string[] {
  const { workload, durationMs, endWhenIdle } = scenario;
  if (workload.kind !== "mix") return [];
  if (history.measured === 0 && history.measuredFrom > 0) {
    return ["nothing was measured, as the run ended before its warm-up did"];
  }
  const isCut = healedAtUs >= usOf(durationMs) && endWhenIdle &&
    durationMs === usualDurationMs(workload);
  return isCut ? [`the load was cut off by the default durationMs, ${durationMs}`] : [];
}

export function servedWarnings({ operations, outcome }: MeasuredRun): string[] {
  const { workload } = outcome.scenario;
  const isClosed = workload.kind === "mix" && !workload.openLoop;
  if (!isClosed || !(excessOfFailures(operations, workload.clients) > EXCESS_MAX)) return [];
  return [
    "failures count too often, as clients asked again at once after an error: give the workload a rate",
  ];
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

export function faultWarnings(
  { scenario: { workload, faults }, history, healedAtUs }: ScenarioOutcome,
  runs: number,
): string[] {
  const [fromMs, toMs] = [history.measuredFrom / US_PER_MS, healedAtUs / US_PER_MS];
  return faults.flatMap((fault, i) => {
    if (fault.atMs > toMs) return `faults[${i}] never began, as the load was over by then`;
    if (!recurs(fault)) {
      const isEarly = "preload" in workload && endOf(fault) < fromMs;
      return isEarly ? `faults[${i}] was over before the measured load began` : [];
    }
    const expected = runs * (toMs - Math.max(fromMs, fault.atMs)) / (fault.everyMs as number);
    if (expected >= OCCURRENCES_MIN) return [];
    return `faults[${i}] is due fewer than ${OCCURRENCES_MIN} times, too seldom to tell its effect: lengthen the load`;
  });
}
