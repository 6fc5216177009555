/**
 * Checker: once a node has confirmed a fence for a range, it acknowledges no write to that range
 * under the same epoch. The simulator keeps its own list of fences, and compares acknowledgements
 * with that list. For example:
 *
 * 1. n3 confirms its fence to its successor n4, and n4 makes its last copy of the range.
 * 2. n3 restarts, forgets the fence, and acknowledges a put.
 * 3. That is a finding, even if no read misses the put: n4 takes over without it.
 *
 * A fenced node also answers no peer's listing of that range, as it may lack later writes.
 *
 * A write under a later epoch passes, because the node may own the range again.
 */
import { usOf } from "../../faults/link_rules.ts";
import { always, type Checker, type Finding } from "./checker.ts";

export const fencesHold: Checker = {
  name: "fences-hold",
  about: "no node takes a write or lists the keys of a range after it has promised its fence",
  asserted: always,
  check({ record, scenario }) {
    const findings = record.servedBehindFence.map(({ node, served, at }): Finding => {
      const what = "key" in served
        ? `acknowledged a write of ${served.key}`
        : `listed the keys from ${served.position} on`;
      const message = `${node} ${what} at ${at} µs, after it had given up the range`;
      // The node decided to take the write when it arrived, which may be a timeout earlier.
      const since = at - usOf(scenario.config.timeoutMs);
      return { message, ...served, nodes: [node], since, at };
    });
    return { examined: record.registers.starts.length, findings };
  },
};
