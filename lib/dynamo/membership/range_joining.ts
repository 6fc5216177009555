/**
 * Joins neighbouring ranges that only the past separates.
 *
 * Under `random-tokens` each join cuts ranges at the new node's tokens. When the node has left, the
 * parts have the same owners again, but registers with different epochs, and perhaps slots. The
 * *register writer* gives them one register: the same owners, an epoch above all of theirs. Then the
 * boundary separates nothing, and every node drops it by itself (`ownership.ts`).
 *
 * Why this is safe:
 * - Equal lists of owners have the same first one, so one node writes the registers of all parts
 *   before and after, and each point keeps one history.
 * - No owner changes. For each part it is what lifting a fence is: the next epoch with the same
 *   owners. A transfer that was under way for a part is refused, and starts again.
 * - A node that hears of it late loses no owner that it could count. One that brings back an old
 *   register changes nothing, as its epoch is lower at every point.
 * - A successor of the register writer begins above every epoch that it has not heard of, because a
 *   part that is far behind catches up in strides (`epochs.ts`).
 * - Slots that differ are not matched but numbered anew (`slots.ts`), so no request that began before
 *   takes one owner's copy for another's.
 */
import type { NodeId } from "../types/ids.ts";
import { withSlots } from "../ring/ownership.ts";
import type { Ring } from "../ring/ring.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import { firstOfSeries, seriesOf } from "../ring/slots.ts";
import { STRIDE_MAX } from "./epochs.ts";

/** Ranges next to each other, without a token between them, all with their planned owners. */
type Group = readonly number[];

/** A ring never changes, and its groups are asked for at every look at the moves. */
const groupsByRing = new WeakMap<Ring, readonly Group[]>();

/** The groups of ranges that can be joined. Partitions are never joined. */
export function joinableGroups(ring: Ring): readonly Group[] {
  if (ring.state.partitioning !== "random-tokens") return [];
  const groups = groupsByRing.get(ring) ?? findGroups(ring);
  groupsByRing.set(ring, groups);
  return groups;
}

function findGroups(ring: Ring): Group[] {
  const moving = new Set(ring.steps.map(({ range }) => range));
  const isFirst = (range: number) => ring.isBoundary(ring.range(range).start);
  const ranges = [...ring.ranges];
  // The last group may run over the top of the circle.
  const top = ranges.findIndex(isFirst);
  const groups: number[][] = [];
  for (const range of [...ranges.slice(top), ...ranges.slice(0, top)]) {
    if (isFirst(range)) groups.push([range]);
    else groups.at(-1)?.push(range);
  }
  return groups.filter((group) => group.length > 1 && !group.some((each) => moving.has(each)));
}

/**
 * One register for all ranges of the group, or first a stride for each that is too far behind.
 * `nextEpoch`: the epoch that a range would have next.
 */
export function joiningRegisters(
  ring: Ring,
  group: Group,
  nextEpoch: (range: number) => number,
): RangeRegister[] {
  const epoch = Math.max(...group.map(nextEpoch));
  const strides = group.map((range) => ({
    ...ring.register(range),
    epoch: nextEpoch(range) + STRIDE_MAX,
  }));
  const behind = strides.filter((stride) => stride.epoch < epoch);
  if (behind.length > 0) return behind;
  const { start, owners } = strides[0] as RangeRegister;
  const { end } = strides.at(-1) as RangeRegister;
  return [withSlots({ start, end, owners, epoch }, slotsFor(ring, group, owners))];
}

function slotsFor(ring: Ring, group: Group, owners: readonly NodeId[]): readonly number[] {
  const known = group.map((range) => ring.slots(range));
  const [first = []] = known;
  if (known.every((slots) => slots.join() === first.join())) return first;
  const series = 1 + Math.max(...known.map(seriesOf));
  return owners.map((_, i) => firstOfSeries(series) + i);
}
