/** What several checkers ask of the log of copies (`copy_log.ts`). */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Evidence } from "./checker.ts";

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
