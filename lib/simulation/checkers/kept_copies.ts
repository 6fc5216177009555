/**
 * Checker: a node that drops a hint or an orphaned copy leaves the write on W nodes, and so does an owner
 * whose place another one takes. Otherwise a read could miss the write, or a later fault could lose it,
 * although it destroys fewer than W copies. A node cannot know W, so it has to reach every owner.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import { plural } from "../../text/format.ts";
import type { Operation } from "../workload/history.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { hasCommitted, mayBeDeleted, wasRemoved } from "./copies.ts";

export const keptCopies: Checker = {
  name: "kept-copies",
  about: "dropping a copy or handing a range over leaves each acknowledged write on W nodes",
  asserted: isExact,
  check(evidence) {
    const { history, record } = evidence;
    const handedOver = record.registers.starts.length === 0 ? [] : history.operations
      .filter(({ kind, outcome, hints }) =>
        kind === "put" && outcome === "ok" && hints.length === 0
      );
    const findings = [
      ...earlyDrops(evidence),
      // Other checkers take such a disk for one that a fault has destroyed.
      ...record.setAsideInVain.map(({ node, at }) => ({
        message: `${node} set its disk aside at ${at} µs, although it cannot be outdated`,
      })),
      ...handedOver.flatMap((put) => leftBehind(put, evidence)),
    ];
    return { examined: record.copiesRemoved + handedOver.length, findings };
  },
};

function earlyDrops(evidence: Evidence): Finding[] {
  return evidence.record.copies.earlyDrops.flatMap(({ write, node, at, left, isThin }) => {
    const put = evidence.history.get(write);
    if (put.outcome !== "ok" || mayBeDeleted(put, at, evidence)) return [];
    // While owners change, the node may have asked earlier ones.
    const hasMoved = evidence.record.registers.during(positionOf(put.key), 0, at).length > 0;
    if (hasMoved && !isThin) return [];
    const message = `${node} dropped its copy of ${labelOf(put)} at ${at} µs, although an owner ` +
      `lacked it, which left ${plural(left, "copy", "copies")}`;
    return [{ message, key: put.key, operations: [write], about: [], at }];
  });
}

/** The successors that lacked the write when they took the place of an owner that had acknowledged it. */
function leftBehind(put: Operation, evidence: Evidence): Finding[] {
  const { key, acks, startedAt, endedAt, options: { w } } = put;
  const changes = evidence.record.registers.changesAfter(positionOf(key), startedAt);
  return changes.flatMap(({ senders, receiver: successor, owners, at }) => {
    const former = senders.find((id) => acks.includes(id));
    if (former === undefined || successor === undefined) return [];
    const holders = owners.filter((id) => hasCommitted(put, id, Math.max(at, endedAt), evidence));
    // A sender that stays a member hands over all that it has acknowledged, whoever else has it.
    const mayLack = endedAt > at || wasRemoved(former, evidence) || senders.length > 1;
    if (holders.includes(successor) || (mayLack && holders.length >= w)) return [];
    const message = `${successor} took the place of ${former} at ${at} µs without ` +
      `${labelOf(put)}, which left it on ${holders.length} of the owners`;
    return [{ message, key, operations: [put.id], at }];
  });
}
