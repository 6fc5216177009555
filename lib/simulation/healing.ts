/**
 * Inspects the disks at the end of a run, when all faults are healed and the replicas must become
 * equal.
 *
 * With anti-entropy they must become equal without reads. The exception is a damaged record, if
 * there is no scrub or no disk can tell its key: only a read finds such a record. Without
 * anti-entropy, every key is read repeatedly from all its owners, within the same time limit
 * (`convergeWithinMs`).
 */
import { MerkleTree, NOTHING, recordDigest } from "../dynamo/repair/merkle.ts";
import { positionOf } from "../dynamo/ring/position.ts";
import { pastOf, type Siblings, valuesOf, type Version } from "../dynamo/versions/versions.ts";
import { isLostWithRecord } from "./world/disk_damage.ts";
import type { Machine } from "./world/machine.ts";
import { runningOf } from "./world/running.ts";
import type { World } from "./world/world.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { healsItself } from "./unfinished.ts";

/**
 * One owner's replica of a key. `siblings` is undefined if the owner has no record, and null if the
 * record is unreadable.
 */
export interface Holding {
  readonly node: string;
  readonly siblings: Siblings | null | undefined;
}

/** Returns the replicas of the key on all its owners. */
export function holdingsOf(world: World, key: string): Holding[] {
  return world.ring.primariesOfKey(key).map((node) => {
    const record = world.machine(world.indexOf(node)).disk.peek(key);
    return { node, siblings: record === null ? null : record?.siblings };
  });
}

/** True if all replicas are equal and readable. */
export function areEqual(holdings: readonly Holding[]): boolean {
  const first = holdings[0]?.siblings ?? [];
  // Identity is tested first, because in a run that does not copy messages, equal replicas mostly
  // share their version objects.
  const isSame = (version: Version, i: number): boolean =>
    version === first[i] || JSON.stringify(version) === JSON.stringify(first[i]);
  return holdings.every(({ siblings = [] }) =>
    siblings !== null && siblings.length === first.length && siblings.every(isSame)
  );
}

/** Returns the keys whose owners have different replicas. */
export function divergentKeys(world: World, keys: Iterable<string>): string[] {
  return [...keys].filter((key) => !areEqual(holdingsOf(world, key)));
}

/** Returns the keys that healing has to read, because no background repair would fix them. */
export function keysToRead(world: World, keys: Iterable<string>, scenario: Scenario): string[] {
  if (!healsItself(scenario)) return [...keys];
  const isScrubbed = scenario.config.scrubIntervalMs > 0;
  return [...keys].filter((key) =>
    holdingsOf(world, key).some(({ siblings }) => siblings === null) &&
    (!isScrubbed || isKeyLost(world, key))
  );
}

/**
 * True if the key became unreadable together with its damaged record, and no member has another
 * copy.
 */
export function isKeyLost({ machines }: World, key: string): boolean {
  return isLostWithRecord(key) &&
    machines.every((machine) => isRemoved(machine) || (machine.disk.peek(key) ?? null) === null);
}

/** Returns the keys for which some owner still has only tombstones. */
export function tombstonesLeft(world: World, keys: Iterable<string>): string[] {
  return [...keys].filter((key) =>
    holdingsOf(world, key).some(({ siblings }) =>
      siblings !== undefined && siblings !== null && siblings.length > 0 &&
      siblings.every(({ value }) => value === null)
    )
  );
}

/**
 * Returns the keys for which some owner has a version whose clock is so long that reaping should
 * shorten it.
 */
export function longPasts(world: World, keys: Iterable<string>): string[] {
  return [...keys].filter((key) =>
    holdingsOf(world, key).some(({ siblings }) =>
      (siblings ?? []).some((version) => pastOf(version) >= world.knobs.pastMax)
    )
  );
}

/**
 * Returns the ranges whose Merkle tree on a node does not match that node's disk. Ranges with an
 * unreadable record are left out. `hadTime` says whether a node has had the time to read its disk
 * again; if not, trees that the node is unsure of are skipped.
 */
export function wrongTrees(
  { machines, knobs }: World,
  hadTime: (node: string) => boolean,
): { readonly node: string; readonly range: number }[] {
  return runningOf(machines).flatMap(({ id, disk, replica }) => {
    const { membership, ring, trees } = replica;
    if (!trees.isSure && !(hadTime(id) && membership.isActive(id))) return [];
    const right = new Map<number, MerkleTree>();
    const unreadable = new Set<number>();
    for (const key of disk.keys()) {
      const range = ring.rangeOfKey(key);
      const record = disk.peek(key);
      if (record === null) unreadable.add(range);
      else if (record !== undefined && replica.isCompared(record)) {
        if (!right.has(range)) {
          right.set(range, new MerkleTree(ring.range(range), knobs.treeFanOut));
        }
        right.get(range)?.toggle(positionOf(key), recordDigest(key, record.siblings));
      }
    }
    return trees.ranges.filter((range) =>
      !unreadable.has(range) &&
      trees.tree(ring.grid, range)?.root() !== (right.get(range)?.root() ?? NOTHING)
    )
      .map((range) => ({ node: id, range }));
  });
}

/**
 * Describes each node whose count of live and deleted keys does not match its disk. A node that is
 * counting is left out, and so is one with an unreadable record or a change under way.
 */
export function wrongCounts({ machines }: World): string[] {
  return runningOf(machines).flatMap(({ id, disk, replica }) => {
    const { keys, recordsBusy } = replica.stats();
    if (keys === null || recordsBusy > 0 || disk.hasDamage) return [];
    const records = [...disk.keys()].map((key) => disk.peek(key)?.siblings ?? []);
    const live = records.filter((siblings) => valuesOf(siblings).length > 0);
    const deletes = records.filter((siblings) =>
      siblings.length > 0 && valuesOf(siblings).length === 0
    )
      .map((siblings) => Math.max(...siblings.map(({ stampUs }) => stampUs)));
    const oldest = deletes.reduce((a, b) => Math.min(a, b), Infinity);
    const oldestDeleteAt = deletes.length === 0 ? null : Math.ceil(oldest / 1e6) * 1e6;
    const counted = JSON.stringify(keys);
    const right = JSON.stringify({ live: live.length, deleted: deletes.length, oldestDeleteAt });
    return counted === right ? [] : [`${id} has counted ${counted}, but its disk has ${right}`];
  });
}

/** Returns the number of ranges that do not begin at a token, because a move has split them off. */
export function rangesCut({ ring }: World): number {
  return Array.from({ length: ring.rangeCount }, (_, range) => ring.range(range))
    .filter(({ start }) => !ring.isBoundary(start)).length;
}

/**
 * True if the machine runs a node that knows of its removal. Such a node will not use its disk
 * again.
 */
function isRemoved({ id, replica }: Machine): boolean {
  return replica?.membership.memberStatus(id) === "removed";
}

/**
 * Returns how many hints each running node holds for each target. The numbers come from the disk.
 * For a target that the disk lacks, the node's own count is used, so that a wrong count shows up
 * too.
 */
export function hintsHeld(world: World) {
  return runningOf(world.machines).flatMap((machine) => {
    const { id: node, replica, disk } = machine;
    if (isRemoved(machine)) return [];
    const counts = new Map([...replica.hintCounts, ...disk.hintCounts()]);
    return Array.from(counts, ([target, count]) => ({ node, target, count }));
  });
}

/**
 * True if {@link hintsHeld} would find any hint. Stops at the first one, so a run can ask often.
 */
export function hasHints({ machines }: World): boolean {
  return runningOf(machines).some((machine) =>
    (machine.replica.hintCounts.length > 0 || machine.disk.hintCounts().length > 0) &&
    !isRemoved(machine)
  );
}

/** Returns the orphaned replicas: copies without a hint on nodes that do not own their keys. */
export function orphanedReplicas(world: World): { readonly node: string; readonly key: string }[] {
  const { ring } = world;
  return runningOf(world.machines).flatMap((machine) => {
    const { id, disk } = machine;
    if (isRemoved(machine)) return [];
    return [...disk.keys()]
      .filter((key) => disk.peek(key)?.hintFor === undefined && disk.peek(key) !== null)
      .filter((key) => !ring.primariesOfKey(key).includes(id))
      .map((key) => ({ node: id, key }));
  });
}

/** The most reads that healing sends at once, so that it does not exceed the nodes' limits. */
export const KEYS_AT_ONCE = 32;
