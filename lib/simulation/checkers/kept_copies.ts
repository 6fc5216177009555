/**
 * Checker: nodes do not reduce the number of copies of an acknowledged write. A stand-in or former
 * owner may drop its copy only when every owner has the write, since it cannot know the write's W.
 * And a successor must have the writes that its predecessor acknowledged.
 *
 * The evidence is the logs of copies and of registers. For example, with W = 2:
 *
 * 1. The owner n1 and the stand-in n4 acknowledge a put.
 * 2. n4 drops its copy while n2 and n3 still lack the put.
 * 3. That is a finding, even if anti-entropy repairs it: one lost disk could have lost the put.
 *
 * A drop passes if the put may have been deleted, or if a fault took the copy that an owner lacks.
 * That owner may have lost its copy just after confirming it.
 *
 * A hint is a promise of a further copy, so it may end only when its target has the record, or when
 * the hint has expired. And a node sets its disk aside only if that disk is outdated.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { clocksMs } from "../../faults/fault_traits.ts";
import { usOf } from "../../faults/link_rules.ts";
import { plural } from "../../text/format.ts";
import type { Operation } from "../workload/history.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { hasCommitted, mayBeDeleted, steadyOwners, wasRemoved } from "./copies.ts";

/** A disk is outdated if it is this many eras behind. A member that was down may be one behind. */
const ERAS_OUTDATED = 2;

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
      ...undeliveredHints(evidence),
      ...needlessSetAsides(evidence),
      ...handedOver.flatMap((put) => leftBehind(put, evidence)),
    ];
    return { examined: record.copiesRemoved + handedOver.length, findings };
  },
};

function earlyDrops(evidence: Evidence): Finding[] {
  return evidence.record.copies.earlyDrops.flatMap(({ write, node, at, left, isBelowW }) => {
    const put = evidence.history.get(write);
    if (put.outcome !== "ok" || mayBeDeleted(put, at, evidence)) return [];
    // After a move, the dropping node may have asked the earlier owners. The drop then passes if W
    // copies remain.
    const hasMoved = evidence.record.registers.during(positionOf(put.key), 0, at).length > 0;
    if (hasMoved && !isBelowW) return [];
    const message = `${node} dropped its copy of ${labelOf(put)} at ${at} µs, although an owner ` +
      `lacked it, which left ${plural(left, "copy", "copies")}`;
    return [{ message, key: put.key, operations: [write], about: [], at }];
  });
}

function undeliveredHints(evidence: Evidence): Finding[] {
  const { history, record, scenario: { faults } } = evidence;
  const clocksUs = usOf(clocksMs(faults));
  return record.endings.hints.flatMap(({ node, hint, write, at }) => {
    const put = history.get(write);
    const { node: target } = hint;
    // A hint may go to another owner once it has expired, or if its target does not own the key.
    const mayHaveExpired = at + clocksUs >= record.expiries.expiryOf(node, hint);
    if (mayHaveExpired || hasCommitted(put, target, at, evidence)) return [];
    if (!steadyOwners(put.key, 0, Infinity, evidence).includes(target)) return [];
    const message = `${node} ended its hint at ${at} µs, although ${target} lacked ${labelOf(put)}`;
    return [{ message, key: put.key, operations: [write], about: [], at }];
  });
}

/**
 * Finds the disks that nodes set aside without a cause. Other checkers count such a disk as
 * destroyed by a fault, so a node that sets a good disk aside would excuse its own loss.
 */
function needlessSetAsides({ news, record: { setAsides, swaps } }: Evidence): Finding[] {
  const joins = news.entriesOf("join");
  return setAsides.flatMap(({ node, at, erasBehind }) => {
    // A disk can be outdated only after a rollback: the node's own, or another node's while this
    // node has a new disk. The simulator logs a `reboot` only for a process that was reverted.
    const mayBeOld = news.nextTimeOf("reboot", node, 0) <= at ||
      (news.rollbacks.some((each) => each.at <= at) &&
        [...swaps, ...joins].some((each) => each.node === node && each.at < at));
    // A directory with which its node was removed is set aside at any age.
    if (mayBeOld && (erasBehind >= ERAS_OUTDATED || news.nextTimeOf("removal", node, 0) <= at)) {
      return [];
    }
    return [{ message: `${node} set its disk aside at ${at} µs, although it cannot be outdated` }];
  });
}

/**
 * Finds successors that lacked the put when they took the place of an owner that had acknowledged
 * it.
 */
function leftBehind(put: Operation, evidence: Evidence): Finding[] {
  const { key, acks, startedAt, endedAt, options: { w } } = put;
  const changes = evidence.record.registers.changesAfter(positionOf(key), startedAt);
  return changes.flatMap(({ senders, receiver: successor, before, owners, at }) => {
    const former = senders.find((id) => acks.includes(id));
    if (former === undefined || successor === undefined) return [];
    // A successor copies nothing from a removed node, so it cannot get a put that only such nodes
    // have. The budget may not excuse that: it counts a running node's copies as destroyed only
    // once the administrator has heard that the removal is committed, which may never happen.
    const isRemoved = (id: NodeId): boolean =>
      evidence.news.nextTimeOf("removal", id, startedAt) <= at;
    const hasSource = before.some((id) => !isRemoved(id) && hasCommitted(put, id, at, evidence));
    if (acks.every(isRemoved) && !hasSource) return [];
    // A slow put may reach the former owner only after the range has come back to it.
    const isBack = changes.some((each) =>
      each.receiver === former && each.at > at && each.at < endedAt
    );
    if (isBack && !hasCommitted(put, former, at, evidence)) return [];
    // One saved register may hold both a move and the departure of another owner without a
    // successor. If only one of the two former owners had the put, `honest-health` demands that the
    // others copy it, so nothing is demanded here.
    if (owners.length < before.length && !senders.every((id) => acks.includes(id))) return [];
    const holders = owners.filter((id) => hasCommitted(put, id, Math.max(at, endedAt), evidence));
    // In an ordinary move, the successor must have the put, whoever else has it. W copies on owners
    // are enough if the put ended after the move, the sender was removed, or several owners were
    // replaced at once.
    const mayLack = endedAt > at || wasRemoved(former, evidence) || senders.length > 1;
    if (holders.includes(successor) || (mayLack && holders.length >= w)) return [];
    const message = `${successor} took the place of ${former} at ${at} µs without ` +
      `${labelOf(put)}, which left it on ${holders.length} of the owners`;
    return [{ message, key, operations: [put.id], at }];
  });
}
