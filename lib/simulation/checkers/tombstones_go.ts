/**
 * Checker: once the faults are over and every member is up, all tombstones are reaped. Reaping that
 * never happens would pass every check of safety. For example, if n1 never raises the era, no value
 * returns, but the owners' disks still have the tombstones at the end.
 *
 * A run is skipped if it gives reaping no chance, as when the grace time is too long: see
 * `mustReap`.
 */
import { always, type Checker } from "./checker.ts";

export const tombstonesGo: Checker = {
  name: "tombstones-go",
  about: "the tombstones of deleted keys are removed in the end",
  asserted: always,
  check({ tombstonesLeft, final }) {
    if (tombstonesLeft === undefined || tombstonesLeft === null) {
      return { examined: 0, findings: [] };
    }
    const findings = tombstonesLeft.map((key) => ({
      message: `the tombstone of ${key} is still there, long after the faults and its grace time`,
      key,
    }));
    return { examined: final.size, findings };
  },
};
