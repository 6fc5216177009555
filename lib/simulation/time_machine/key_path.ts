/**
 * Computes the path from the root of a range's Merkle tree to one key, on each of the key's owners.
 * A tree has up to 4,096 leaves, so a frame carries only this path and the hashes beside it.
 *
 * The trees are built from the disks, because a node that is down has none in memory.
 */
import { hexOf, MerkleTree, recordDigest, type TreeHash } from "../../dynamo/repair/merkle.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Digest64 } from "../../dynamo/util/digest.ts";
import type { Siblings } from "../../dynamo/versions/versions.ts";
import type { World } from "../world/world.ts";

/** A node of the Merkle tree, or a key below one of its leaves. */
export interface Branch {
  /** The tree node's number within its level, or the key. */
  readonly id: number | string;
  /** The branch's hash on each owner, in the order of the owners. */
  readonly hashes: readonly TreeHash[];
  /** The number of keys below this branch that at least one owner has. */
  readonly keyCount: number;
}

export interface KeyPath {
  readonly key: string;
  readonly grid: string;
  readonly range: number;
  readonly owners: readonly string[];
  /**
   * The rows of the drawing: the root, then the children of each tree node on the path, and last a
   * few keys of the key's leaf. `place` is the index of the row's branch that leads to the key.
   */
  readonly rows: readonly { readonly branches: readonly Branch[]; readonly place: number }[];
}

const LEAF_KEYS_MAX = 4;

/** Returns the path to `key` in its owners' Merkle trees. `keys` must be all keys of the run. */
export function keyPathOf(world: World, key: string, keys: Iterable<string>): KeyPath {
  const { ring, knobs: { treeFanOut: fanOut } } = world;
  const range = ring.rangeOfKey(key);
  const owners = ring.primaries(range);
  const disks = owners.map((id) => world.machine(world.indexOf(id)).disk);
  const newTree = (): MerkleTree => new MerkleTree(ring.range(range), fanOut);
  const shape = newTree();
  const trees = owners.map(newTree);
  const leafOf = (each: string): number => shape.leafOf(positionOf(each));
  const held = [...keys].filter((each) =>
    ring.rangeOfKey(each) === range && disks.some((disk) => disk.peek(each)?.siblings.length)
  );
  for (const each of held) {
    const digests = digestsOf(each, disks.map((disk) => disk.peek(each)?.siblings));
    digests.forEach((digest, i) => trees[i]?.toggle(positionOf(each), digest));
  }

  const leaves = held.map(leafOf);
  const rows = Array.from({ length: shape.depth + 1 }, (_, level) => {
    const leavesEach = fanOut ** (shape.depth - level);
    const index = Math.floor(leafOf(key) / leavesEach);
    const place = index % fanOut;
    const branches = Array.from({ length: level === 0 ? 1 : fanOut }, (_, i): Branch => {
      const id = index - place + i;
      const keyCount = leaves.filter((leaf) => Math.floor(leaf / leavesEach) === id).length;
      return { id, hashes: trees.map((tree) => tree.hash(level, id)), keyCount };
    });
    return { branches, place };
  });
  const others = held.filter((each, i) => each !== key && leaves[i] === leafOf(key));
  const named = [...others.slice(0, LEAF_KEYS_MAX - 1), key];
  const branches = named.map((id): Branch => {
    const hashes = digestsOf(id, disks.map((disk) => disk.peek(id)?.siblings)).map(hexOf);
    return { id, hashes, keyCount: held.includes(id) ? 1 : 0 };
  });
  const leaf = { branches, place: named.length - 1 };
  return { key, grid: ring.grid, range, owners, rows: [...rows, leaf] };
}

/**
 * Returns the digest of each owner's copy. Owners mostly share the same array of versions, which is
 * then hashed only once.
 */
function digestsOf(key: string, copies: readonly (Siblings | undefined)[]): Digest64[] {
  const first = recordDigest(key, copies[0] ?? []);
  return copies.map((siblings) =>
    siblings === copies[0] ? first : recordDigest(key, siblings ?? [])
  );
}
