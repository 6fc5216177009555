/**
 * Chooses the next epoch (version number) of a range's register, its list of owners.
 *
 * A register writer may begin an epoch, tell few nodes or none, and then be removed or lose its
 * disk. The next writer does not know that register, but gossip may still spread it. So two writers
 * must never begin the same epoch, and the later writer's epoch must be higher. Three rules see to
 * that:
 *
 * - The successor of a removed writer leaves a gap of `UNHEARD_MAX` epochs for each removed owner
 *   that precedes it in the list of owners. If n1 is removed in epoch 1, n2 begins epoch 101. If n1
 *   and n2 are both removed, n3 begins epoch 201.
 * - A node whose disk was replaced or rolled back, or that joins again, may have forgotten epochs
 *   that it began. Its membership entry gets `epochsFrom`, a lower bound for its new epochs that
 *   lies above the forgotten ones. The node advances a range only once the other owners, except
 *   former members, have stored that entry. If the node loses its disk again, it learns the bound
 *   from them, and sets a higher one.
 * - A range that is to be joined with its neighbour may be any number of epochs behind that
 *   neighbour. A single jump could pass the gap that a successor leaves. So the range catches up in
 *   *strides* that stay within that gap, and the other owners must store each stride's register
 *   before the next stride begins.
 */
import { withSlots } from "../ring/ownership.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { Guarding } from "../types/guards.ts";
import type { NodeId } from "../types/ids.ts";
import type { Membership } from "./membership.ts";

/**
 * How far a range's epoch (the version of its list of owners) jumps for each removed node that may
 * have written the list. The protocol assumes, but does not check, that a writer advances a range
 * only a few times without its successor hearing of it. A writer that is cut off is unlikely to get
 * far: before each move, a live sender must fence (stop serving) the range in the present epoch.
 * Hole 9 in docs/guarantees.md says what happens otherwise.
 */
const UNHEARD_MAX = 100;

/**
 * The most that one stride adds to a range's next epoch (the version of its list of owners), to
 * catch up with a neighbouring range. This is less than the gap left after the list's writer is
 * removed.
 */
export const STRIDE_MAX = UNHEARD_MAX / 2;

/**
 * Returns the epoch (version) that `self` gives the range's next list of owners. That is usually
 * the present epoch plus one. If the present list begins with removed owners, the function instead
 * adds `UNHEARD_MAX` for each of those, to the highest of the present epoch and their
 * `epochsFrom`. The result is never below the `epochsFrom` of `self`.
 */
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
 * Returns a range's register (its versioned list of owners) with any removed owners at the front
 * moved to the end. Each owner keeps its slot. Without this rotation, a register writer would skip
 * epochs for the same removed owner twice, and could collide with its own successor:
 *
 * 1. In epoch 1 the owners are n1, n2 and n3. n1 is removed, so n2 skips to epoch 101.
 * 2. n1 is still listed first, so n2's next register skips again, to epoch 201.
 * 3. n2 is removed before n3 has heard of either register. n3 skips from epoch 1 for two removed
 *    owners, and also begins epoch 201.
 */
export function withWriterFirst(membership: Membership, register: RangeRegister): RangeRegister {
  const { owners, slots = owners.map((_, i) => i), ...place } = register;
  const writer = owners.findIndex((id) => !membership.isGone(id));
  if (writer <= 0) return register;
  const rotated = <T>(list: readonly T[]) => [...list.slice(writer), ...list.slice(0, writer)];
  return withSlots({ ...place, owners: rotated(owners) }, rotated(slots));
}

/**
 * Returns the lowest epoch (`epochsFrom`) that a node may give a range's list of owners, if it may
 * have begun epochs of which no other node has heard. The result exceeds every known epoch and
 * `epochsFrom` by the widest gap that {@link nextEpoch} leaves (N times `UNHEARD_MAX`), plus
 * another `UNHEARD_MAX`.
 */
export function epochsForNewLife(membership: Membership): number {
  const { ring } = membership;
  const heard = [
    ...Array.from(ring.ranges, (range) => ring.epochOf(range)),
    ...membership.entries().flatMap(({ epochsFrom }) => epochsFrom ?? []),
  ];
  return heard.reduce((a, b) => Math.max(a, b)) + (ring.n + 1) * UNHEARD_MAX;
}
