/**
 * Checker: a node that has told another one that it gives a range up acknowledges no write to it
 * under that epoch. Its successor has copied the range, and never gets what comes after.
 */
import { usOf } from "../faults/link_rules.ts";
import { always, type Checker, type Finding } from "./checker.ts";

export const fencesHold: Checker = {
  name: "fences-hold",
  about: "no node acknowledges a write to a range after it has promised its fence",
  asserted: always,
  check({ record, scenario }) {
    const findings = record.acknowledgedBehindFence.map(({ node, key, at }): Finding => {
      const message =
        `${node} acknowledged a write of ${key} at ${at} µs, after it had given up the range`;
      // The node took the write when it arrived.
      return { message, key, nodes: [node], since: at - usOf(scenario.config.timeoutMs), at };
    });
    return { examined: record.registers.starts.length, findings };
  },
};
