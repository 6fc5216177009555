/**
 * Joins neighbouring ranges that no token separates any more.
 *
 * Under `random-tokens`, a new node's tokens cut ranges into parts. After that node has left, the
 * parts have the same owners again, but their registers (lists of owners) may differ in epochs and
 * slots. The owner that writes these registers gives all parts one register, with the same owners
 * and an epoch above all of theirs. Every node then drops the boundary between the parts by itself
 * (`ring/ownership.ts`).
 *
 * Joining ranges is safe for these reasons:
 *
 * - The parts have the same list of owners, and so the same register writer before and after. Each
 *   point of the ring keeps one history.
 * - No owner changes. Each part only gets a new epoch, as it does when a fence is lifted. A
 *   transfer that was under way for a part is refused, and starts again if it is still needed.
 * - A node that hears of the new register late still asks the right owners. An old register that
 *   arrives late changes nothing, because its epoch is lower at every point.
 * - A successor of the register writer still begins above every epoch that it has not heard of,
 *   because a part that is far behind catches up in short strides (`epochs.ts`).
 * - If the parts' slots differ, the joined range gets new slot numbers (`ring/slots.ts`). So a
 *   request that began earlier cannot mistake one owner's copy for another's.
 */
import type { NodeId } from "../types/ids.ts";
import { withSlots } from "../ring/ownership.ts";
import type { Ring } from "../ring/ring.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import { firstOfSeries, seriesOf } from "../ring/slots.ts";
import { STRIDE_MAX } from "./epochs.ts";

/** Two or more neighbouring ranges that have their planned owners and no token between them. */
type Group = readonly number[];

/** Caches each ring's groups of joinable ranges. A ring is immutable, and every tick needs them. */
const groupsByRing = new WeakMap<Ring, readonly Group[]>();

/** Returns the groups of ranges that can be joined. Only `random-tokens` has such groups. */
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
  // Start at a range that begins at a token, because a group may wrap around the end of the ring.
  const top = ranges.findIndex(isFirst);
  const groups: number[][] = [];
  for (const range of [...ranges.slice(top), ...ranges.slice(0, top)]) {
    if (isFirst(range)) groups.push([range]);
    else groups.at(-1)?.push(range);
  }
  return groups.filter((group) => group.length > 1 && !group.some((each) => moving.has(each)));
}

/**
 * Returns the one register (list of owners) that joins all ranges of the group. Its version, or
 * epoch, is the highest that any of the ranges would get next, as `nextEpoch` gives it. If that is
 * more than `STRIDE_MAX` above the next epoch of some ranges, returns instead a register for each
 * of those ranges, `STRIDE_MAX` above its next epoch.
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
