/**
 * Checker: a node that has told another one that it gives a range up acknowledges no write to it
 * under that epoch. Its successor has copied the range, and never gets what comes after.
 */
import { always, type Checker, type Finding } from "./checker.ts";

export const fencesHold: Checker = {
  name: "fences-hold",
  about: "no node acknowledges a write to a range after it has promised its fence",
  asserted: always,
  check({ record, nodes }) {
    const findings = record.acknowledgedBehindFence.map((
      { node, key, at, isUnaware },
    ): Finding => ({
      message: `${
        nodes[node]
      } acknowledged a write of ${key} at ${at} µs, after it had given up the range`,
      key,
      hole: isUnaware ? "fence-lost" : undefined,
    }));
    return { examined: record.registers.size, findings };
  },
};
