/** What several checkers ask of the log of copies (`copy_log.ts`). */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Operation } from "../workload/history.ts";
import type { Evidence } from "./checker.ts";

/** Whether the write, or one that supersedes it, had been on the node's disk by that time. */
export function hasCommitted(
  put: Operation,
  node: NodeId,
  at: number,
  evidence: Evidence,
): boolean {
  const { record, causality, writes, nodes } = evidence;
  const index = nodes.indexOf(node);
  const byThen = (id: number) => (record.committedAt(id, index) ?? Infinity) <= at;
  if (byThen(put.id)) return true;
  const { puts = [], deletes = [] } = writes.get(put.key) ?? {};
  return puts.some((other) => byThen(other.id) && causality.covers(other.id, put.id)) ||
    deletes.some((each) =>
      each.outcome !== "failed" && (each.blind || causality.covers(each.id, put.id)) &&
      each.startedAt < at
    );
}

/** The nodes that owned the key during all that time. */
export function steadyOwners(
  key: string,
  from: number,
  until: number,
  { record }: Evidence,
): NodeId[] {
  const [first = [], ...later] = record.registers.ownersDuring(positionOf(key), from, until);
  return first.filter((id) => later.every((owners) => owners.includes(id)));
}

/**
 * The owners that during all that time were without a write which they had lost with their disk,
 * while another owner had it. Their disks must not count, as they have not copied from that owner.
 */
export function ownersWithoutData(
  key: string,
  from: number,
  until: number,
  evidence: Evidence,
): NodeId[] {
  const { copies, removals } = evidence.record;
  return (copies.gaps.get(key) ?? []).filter((gap) => {
    if (gap.from >= from || gap.to <= until) return false;
    const owners = steadyOwners(key, gap.from, until, evidence);
    // Nobody copies from a removed node.
    return owners.includes(gap.node) &&
      [...gap.keepers].some(([id, to]) => to > until && owners.includes(id) && !removals.has(id));
  }).map(({ node }) => node);
}
