/**
 * Checker: limits hold. During the run nothing grows beyond its configured limit. At the end no
 * work is left, and what grew with the number of writes and membership changes is small again.
 *
 * The evidence is the peaks of the run, and each node's counters and state at the end. For example,
 * if n1 still counts a request as in flight at the end, it has leaked that request. Open calls pass
 * if gossip or repair is on, because such background work never stops.
 */
import { CLOCK_ENTRIES_MAX } from "../../dynamo/versions/versions.ts";
import { always, type Checker, type Evidence, type Finding, hasBackgroundWork } from "./checker.ts";

export const bounds: Checker = {
  name: "bounds",
  about: "requests, hints and clocks stay within their limits, and no work is left at the end",
  asserted: always,
  check(evidence) {
    const findings: Finding[] = [];
    for (const { node, stats } of evidence.stats) {
      for (const name of hasBackgroundWork(evidence.scenario) ? CLIENT_WORK : ALL_WORK) {
        if (stats[name] !== 0) {
          findings.push({
            message: `${node} still has ${stats[name]} ${name} at the end`,
          });
        }
      }
    }
    const { requestsMax, handoffReceiveMax } = evidence.scenario.config;
    if (evidence.handoffsPeak > handoffReceiveMax) {
      const message = `a node received ${evidence.handoffsPeak} hints at once; the limit ` +
        `handoffReceiveMax is ${handoffReceiveMax}`;
      findings.push({ message });
    }
    if (evidence.requestsInFlightPeak > requestsMax) {
      const message = `a node had ${evidence.requestsInFlightPeak} requests in flight; the limit ` +
        `requestsMax is ${requestsMax}`;
      findings.push({ message });
    }
    const entriesMax = clockEntriesMax(evidence);
    const { clockEntriesPeak } = evidence.record;
    if (clockEntriesPeak > entriesMax) {
      findings.push({
        message: `a clock had ${clockEntriesPeak} entries; the limit is ${entriesMax}`,
      });
    }
    for (const key of evidence.longPasts ?? []) {
      const message = `the clocks of ${key} have not been shortened, long after the faults`;
      findings.push({ message, key });
    }
    const { rangesCut = 0 } = evidence;
    if (rangesCut > 0) {
      findings.push({ message: `${rangesCut} ranges begin at no token, although nothing moves` });
    }
    for (const { former, where } of evidence.formerMembers ?? []) {
      findings.push({ message: `${where} still has an entry for ${former}, which is no member` });
    }
    return { examined: evidence.stats.length, findings };
  },
};

const CLIENT_WORK = ["requestsInFlight"] as const;
const ALL_WORK = ["requestsInFlight", "conversations", "calls", "recordsBusy"] as const;

/**
 * Returns the most entries that a clock may have. In `dvv` that is one for each actor. Each start
 * of a node adds an actor, and so does each failed store and each record that was replaced or
 * reaped.
 */
function clockEntriesMax({ scenario, boots, actorsRenewed }: Evidence): number {
  switch (scenario.config.mode) {
    case "vector-clock":
      return CLOCK_ENTRIES_MAX;
    case "lww":
      return 0;
    case "dvv":
      return boots + actorsRenewed;
  }
}
