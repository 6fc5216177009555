/**
 * Checkers: background work is done in time although the clients never stop. For example, n3 misses
 * a write in a partition, and the clients keep all disks busy afterwards. If n3 still lacks the
 * write after the time that "Times under load" in docs/guarantees.md allows, that is a finding.
 *
 * `steady/watch.ts` gathers the findings during the run. A case counts as examined only if the calm
 * lasted until its deadline, so short runs examine nothing.
 */
import { whyNotPrompt } from "../steady/calm.ts";
import type { Subject } from "../steady/watch.ts";
import { always, type Checker } from "./checker.ts";

export const UNDER_LOAD: readonly Checker[] = [
  checkerOf("repair-in-time", "under load, missed writes reach their owners in time", [
    "repair",
    "comparison",
  ]),
  checkerOf("scrub-in-time", "under load, damaged records are repaired in time", ["scrub"]),
  checkerOf("reaping-in-time", "under load, tombstones are removed in time", ["reaping"]),
  checkerOf("handoff-in-time", "under load, hints and stand-ins' copies go in time", ["handoff"]),
  checkerOf("moves-in-time", "under load, transfers and refills end in time", ["move"]),
  checkerOf("witnessed-in-time", "peers store in time how far a node's disk has got", [
    "witnessing",
  ]),
  checkerOf("outages-noticed", "a dead or frozen node is believed down in time", ["outage"]),
  checkerOf("steady-state", "the state of a node does not grow with the time", ["state"]),
];

function checkerOf(name: string, about: string, subjects: readonly Subject[]): Checker {
  return {
    name,
    about,
    asserted: always,
    check({ scenario, watch }) {
      const verdicts = subjects.flatMap((subject) => watch?.verdictOn(subject) ?? []);
      // One note speaks for all these checkers.
      const isFirst = name === UNDER_LOAD[0]?.name && scenario.config.gossipIntervalMs > 0;
      const why = isFirst ? whyNotPrompt(scenario) : null;
      return {
        ...why !== null && { note: `no time under load, and no suspicion, is judged: ${why}` },
        examined: verdicts.reduce((sum, { examined }) => sum + examined, 0),
        findings: verdicts.flatMap(({ findings }) => findings.map((message) => ({ message }))),
      };
    },
  };
}
