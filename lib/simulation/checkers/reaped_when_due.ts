/**
 * Checker: no tombstone is reaped before its grace time, by the setting and the clock of the node
 * that reaps it. And no clock is shortened before it has `pastMax` entries.
 *
 * An early reaping alone brings no value back, but it breaks the promise of a restore:
 *
 * 1. n3 misses a delete, and its snapshot is taken.
 * 2. The tombstone is reaped after a minute instead of a day, and the other snapshots are taken.
 * 3. The restore brings the value back. `snapshots-hold` excuses that, because the key was reaped.
 *
 * Step 2 is a finding, even if no restore follows. The evidence is `record/expiry_log.ts`.
 */
import { always, type Checker } from "./checker.ts";

export const reapedWhenDue: Checker = {
  name: "reaped-when-due",
  about:
    "no tombstone is reaped before its grace time, and no clock is shortened before it is long",
  asserted: always,
  check({ record: { expiries } }) {
    const findings = expiries.undue.map(({ node, key, what, at }) => ({
      message: what === "tombstone"
        ? `${node} removed the tombstone of ${key} at ${at} µs, although its grace time was not ` +
          "over by the setting and the clock of the reaping node"
        : `${node} shortened the clocks of ${key} at ${at} µs, although none of them was long`,
      key,
      at,
    }));
    return { examined: expiries.reapings, findings };
  },
};
