/**
 * Checker: once a node has confirmed a fence for a range, it acknowledges no write to that range
 * under the same epoch. The simulator keeps its own list of fences, and compares acknowledgements
 * with that list. For example:
 *
 * 1. n3 confirms its fence to its successor n4, and n4 makes its last copy of the range.
 * 2. n3 restarts, forgets the fence, and acknowledges a put.
 * 3. That is a finding, even if no read misses the put: n4 takes over without it.
 *
 * A write under a later epoch passes, because the node may own the range again.
 */
import { usOf } from "../../faults/link_rules.ts";
import { always, type Checker, type Finding } from "./checker.ts";

export const fencesHold: Checker = {
  name: "fences-hold",
  about: "no node acknowledges a write to a range after it has promised its fence",
  asserted: always,
  check({ record, scenario }) {
    const findings = record.acknowledgedBehindFence.map(({ node, key, at }): Finding => {
      const message =
        `${node} acknowledged a write of ${key} at ${at} µs, after it had given up the range`;
      // The node decided to take the write when it arrived, which may be a timeout earlier.
      return { message, key, nodes: [node], since: at - usOf(scenario.config.timeoutMs), at };
    });
    return { examined: record.registers.starts.length, findings };
  },
};
