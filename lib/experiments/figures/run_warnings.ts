/** Where a run has not measured what its scenario seems to ask. Only the run itself can tell. */
import { endOf } from "../../simulation/faults/faults.ts";
import { US_PER_MS, usOf } from "../../simulation/faults/link_rules.ts";
import { recurs } from "../../simulation/faults/recurrence.ts";
import { usualDurationMs } from "../../simulation/scenario/scenario.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";

/** With fewer occurrences in all runs, these can easily miss what the fault does, and still agree. */
const OCCURRENCES_MIN = 10;

/** Warnings have no numbers of the run, so that those of all runs and points can be told once. */
export function loadWarnings({ scenario, history, healedAtUs }: ScenarioOutcome): string[] {
  const { workload, durationMs, endWhenIdle } = scenario;
  if (workload.kind !== "mix") return [];
  if (history.measured === 0 && history.measuredFrom > 0) {
    return ["nothing was measured, as the run ended before its warm-up did"];
  }
  const failed = history.operations.filter(({ outcome, healing }) =>
    outcome === "failed" && !healing
  );
  const atOnceMax = Math.max(2 * workload.clients, history.measured / 20);
  const bursts = [...Map.groupBy(failed, ({ startedAt }) => startedAt).values()];
  if (!workload.openLoop && bursts.some(({ length }) => length > atOnceMax)) {
    return ["refusals that took no time used up the load: give the workload a rate"];
  }
  const isCut = healedAtUs >= usOf(durationMs) && endWhenIdle &&
    durationMs === usualDurationMs(workload);
  return isCut ? [`the load was cut off by the default durationMs, ${durationMs}`] : [];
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
