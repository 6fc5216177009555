/** Where a run has not measured what its scenario seems to ask. Only the run itself can tell. */
import { endOf } from "../../simulation/faults/faults.ts";
import { US_PER_MS } from "../../simulation/faults/link_rules.ts";
import { recurs } from "../../simulation/faults/recurrence.ts";
import { usualDurationMs } from "../../simulation/scenario/scenario.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";

/** With fewer occurrences in all runs, these can easily miss what the fault does, and still agree. */
const OCCURRENCES_MIN = 10;

/** They have no numbers of the run, so that those of all runs and points can be told once. */
export function runWarnings(
  { scenario, history, healedAtUs }: ScenarioOutcome,
  runs: number,
): string[] {
  const { workload, durationMs, faults } = scenario;
  if (workload.kind !== "mix") return [];
  const [fromMs, toMs] = [history.measuredFrom / US_PER_MS, healedAtUs / US_PER_MS];
  if (toMs <= fromMs && fromMs > 0) {
    return ["nothing was measured, as the run ended before its warm-up did"];
  }
  const isCut = toMs >= durationMs && scenario.endWhenIdle &&
    durationMs === usualDurationMs(workload);
  const refused = history.operations.filter(({ startedAt, outcome }) =>
    startedAt === healedAtUs && outcome === "failed"
  );
  if (refused.length > Math.max(workload.clients, history.measured / 20)) {
    return [
      "refusals that took no time used up the load: give it a rate, or its clients a latency",
    ];
  }
  const ofFaults = faults.flatMap((fault, i) => {
    if (fault.atMs > toMs) return `faults[${i}] never began, as the load was over by then`;
    if (!recurs(fault)) {
      const isEarly = workload.preload && endOf(fault) < fromMs;
      return isEarly ? `faults[${i}] was over before the measured load began` : [];
    }
    const expected = runs * (toMs - Math.max(fromMs, fault.atMs)) / (fault.everyMs as number);
    if (expected >= OCCURRENCES_MIN) return [];
    return `faults[${i}] is due fewer than ${OCCURRENCES_MIN} times, too seldom to tell its effect: lengthen the load`;
  });
  return [
    ...isCut ? [`the load was cut off by the default durationMs, ${durationMs}`] : [],
    ...ofFaults,
  ];
}
