/**
 * Checker: a node that drops a hint or an orphaned copy leaves the write on W nodes, and so does an owner
 * whose place another one takes. Otherwise a read could miss the write, or a later fault could lose it,
 * although it destroys fewer than W copies.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Operation } from "../workload/history.ts";
import { Deleted } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  type Hole,
  isExact,
  labelOf,
} from "./checker.ts";
import { hasCommitted } from "./copies.ts";
import { isBehindLostFence, judged, lastOwnersRemoved, wasOut, whyMayBeLost } from "./excuses.ts";

export const keptCopies: Checker = {
  name: "kept-copies",
  about: "dropping a copy or handing a range over leaves each acknowledged write on W nodes",
  asserted: isExact,
  check(evidence) {
    const { history, record } = evidence;
    const handedOver = record.registers.size === 0 ? [] : history.operations
      .filter(({ kind, outcome, hints }) =>
        kind === "put" && outcome === "ok" && hints.length === 0
      );
    const findings = [
      ...earlyDrops(evidence),
      // Other checkers take such a disk for one that a fault has destroyed.
      ...record.setAsideInVain.map(({ node, at }) => ({
        message:
          `${node} set its disk aside at ${at} µs, although no disk of the run was an earlier one`,
      })),
      ...handedOver.flatMap((put) => leftBehind(put, evidence)),
    ];
    return { examined: record.copiesRemoved + handedOver.length, findings };
  },
};

function earlyDrops({ history, record, causality, writes }: Evidence): Finding[] {
  return record.copies.earlyDrops.flatMap(({ write, node, at, left }) => {
    const put = history.get(write);
    const deletes = (writes.get(put.key)?.deletes ?? [])
      .filter(({ outcome, startedAt }) => outcome !== "failed" && startedAt < at);
    if (put.outcome !== "ok" || new Deleted(causality, deletes).has(put)) return [];
    const message = `${node} dropped its copy of ${labelOf(put)} at ${at} µs, which left ` +
      `${left} of the ${put.options.w} copies that it was acknowledged with`;
    return [{ message, key: put.key, operations: [write] }];
  });
}

/** The successors that lacked the write when they took the place of an owner that had acknowledged it. */
function leftBehind(put: Operation, evidence: Evidence): Finding[] {
  const { key, acks, startedAt, endedAt, options: { w } } = put;
  const changes = evidence.record.registers.changesAfter(positionOf(key), startedAt);
  // `one_owner_list.ts` reports the conflicts.
  return changes.filter(({ isConflict }) => !isConflict).flatMap(({ before, owners, at }) => {
    const former = before.find((id) => acks.includes(id) && !owners.includes(id));
    const successor = owners.find((id) => !before.includes(id));
    if (former === undefined || successor === undefined) return [];
    const holders = owners.filter((id) => hasCommitted(put, id, Math.max(at, endedAt), evidence));
    if (holders.includes(successor) || holders.length >= w) return [];
    const message = `${successor} took the place of ${former} at ${at} µs without ` +
      `${labelOf(put)}, which left ${holders.length} of its ${w} copies on owners`;
    // A removed owner that returns may hear only from a peer for which the range is still its own.
    const isRetaken = lastOwnersRemoved(positionOf(key), startedAt, evidence).includes(successor);
    const excuses = [
      whyMayBeLost(put, at, evidence),
      isRetaken ? "range-taken-twice" as const : whyNotHandedOn(put, at, evidence),
    ];
    return judged({ message, key, operations: [put.id] }, ...excuses);
  });
}

/** The hole in which a node that has acknowledged the write could not know that it had to hand it on. */
function whyNotHandedOn(put: Operation, until: number, evidence: Evidence): Hole | null {
  const { nodes, record: { boots, copies } } = evidence;
  if (put.acks.some((id) => wasOut(id, put, evidence))) return "removed-unaware";
  if (isBehindLostFence(put, evidence)) return "fence-lost";
  const isRestored = boots.unnoticed(0, until, true).some(({ node, at }) =>
    copies.woundsOf(put, until).some((wound) =>
      wound.node === nodes[node] && wound.from <= at && wound.to > until
    )
  );
  return isRestored ? "backup-unnoticed" : null;
}
