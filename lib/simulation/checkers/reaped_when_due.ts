/**
 * Checker: no tombstone is reaped before its grace time, by the setting and the clock of the node
 * that reaps it. While one node's clock is right, the others take at most an hour off that time. And
 * no clock is shortened before it has `pastMax` entries.
 *
 * An early reaping alone brings no value back, but it breaks the promise of a restore:
 *
 * 1. n3 misses a delete, and its snapshot is taken.
 * 2. The tombstone is reaped after a minute instead of a day, and the other snapshots are taken.
 * 3. The restore brings the value back. `snapshots-hold` excuses that, because the key was reaped.
 *
 * Step 2 is a finding, even if no restore follows. The evidence is `record/expiry_log.ts`.
 */
import { KNOBS } from "../../dynamo/types/knobs.ts";
import { isInGroup } from "../../faults/fault_traits.ts";
import { usOf } from "../../faults/link_rules.ts";
import { always, type Checker, type Evidence, type Finding } from "./checker.ts";

export const reapedWhenDue: Checker = {
  name: "reaped-when-due",
  about:
    "no tombstone is reaped before its grace time, and no clock is shortened before it is long",
  asserted: always,
  check(evidence) {
    const { expiries } = evidence.record;
    const findings = expiries.undue.map(({ node, key, what, at }) => ({
      message: what === "tombstone"
        ? `${node} removed the tombstone of ${key} at ${at} µs, although its grace time was not ` +
          "over by the setting and the clock of the reaping node"
        : `${node} shortened the clocks of ${key} at ${at} µs, although none of them was long`,
      key,
      at,
    }));
    return { examined: expiries.reapings, findings: [...findings, ...cutShort(evidence)] };
  },
};

function cutShort({ nodes, record: { expiries: { youngest } }, scenario }: Evidence): Finding[] {
  const wrong = scenario.faults.flatMap((fault) => isInGroup(fault, "clock") ? fault.node : []);
  if (youngest === null || nodes.every((id) => wrong.includes(id))) return [];
  const { node, key, at, ageUs } = youngest;
  const graceMs = Math.min(
    ...nodes.map((id) =>
      scenario.nodeConfig?.[id]?.tombstoneGraceMs ?? scenario.config.tombstoneGraceMs
    ),
  );
  const { clockOffsetMsMax } = { ...KNOBS, ...scenario.knobs };
  if (ageUs >= usOf(graceMs - clockOffsetMsMax)) return [];
  const message = `${node} removed the tombstone of ${key} at ${at} µs, when it was ${ageUs} µs ` +
    "old: a wrong clock has cut its grace time short";
  return [{ message, key, at }];
}
