/**
 * The epochs that register writers begin.
 *
 * A register writer may advance a range, tell nobody or one receiver, and be lost: it was removed, or its
 * disk was. The next one does not know of that register, which may still be heard of. So no two of them
 * may begin the same epoch, and the later one's must win:
 *
 * - The successor of a removed register writer leaves a gap, and a wider one for each further owner that
 *   was removed before it could tell of its own.
 * - A node whose disk was replaced or rolled back, or that was a member before, has an entry in the
 *   membership with the first epoch that it may begin. That is above all that it can have begun before. The
 *   other owners must have the entry on their disks before the node begins any epoch: then its next life
 *   hears of it, and begins above this one.
 * - A range that is to be joined with its neighbour may be any number of epochs behind it. It catches up in
 *   strides that stay within the gap, each from a register that the other owners have on their disks.
 */
import { withSlots } from "../ring/ownership.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { Guarding } from "../types/guards.ts";
import type { NodeId } from "../types/ids.ts";
import type { Membership } from "./membership.ts";

/**
 * A register writer that nobody hears of advances a range a few times at most, as every live sender
 * has to fence itself first.
 */
const UNHEARD_MAX = 100;

/** The epochs that a range may skip at once, when all its owners have its present register. */
export const STRIDE_MAX = UNHEARD_MAX / 2;

/** The epoch that the register writer `self` gives the range next. */
export function nextEpoch(
  membership: Membership,
  range: number,
  self: NodeId,
  out: Guarding,
): number {
  const { ring } = membership;
  const first = (id: NodeId) => membership.entry(id)?.epochsFrom ?? 1;
  const owners = ring.primaries(range);
  const place = owners.findIndex((id) => !membership.isGone(id));
  const removed = place < 0 ? owners : owners.slice(0, place);
  const heard = Math.max(ring.epochOf(range), ...removed.map(first));
  const step = out.guard("writer-removed", removed.length > 0) ? removed.length * UNHEARD_MAX : 1;
  return Math.max(heard + step, first(self));
}

/**
 * The register with the removed owners that lead it moved to the end, in their slots. So the gap for them is
 * left once: a second one would reach the epochs of the next successor.
 */
export function withWriterFirst(membership: Membership, register: RangeRegister): RangeRegister {
  const { owners, slots = owners.map((_, i) => i), ...place } = register;
  const writer = owners.findIndex((id) => !membership.isGone(id));
  if (writer <= 0) return register;
  const rotated = <T>(list: readonly T[]) => [...list.slice(writer), ...list.slice(0, writer)];
  return withSlots({ ...place, owners: rotated(owners) }, rotated(slots));
}

/** The first epoch for a node that may have begun others, of which nobody has heard. */
export function epochsForNewLife(membership: Membership): number {
  const { ring } = membership;
  const heard = [
    ...Array.from(ring.ranges, (range) => ring.epochOf(range)),
    ...membership.entries().flatMap(({ epochsFrom }) => epochsFrom ?? []),
  ];
  return heard.reduce((a, b) => Math.max(a, b)) + (ring.n + 1) * UNHEARD_MAX;
}
