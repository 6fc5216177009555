import assert from "node:assert/strict";
import * as fc from "fast-check";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import {
  boundaryOf,
  type Position,
  positionOf,
  shareBetween,
  toPosition,
} from "../ring/position.ts";
import { Ring } from "../ring/ring.ts";
import type { Siblings } from "../versions/versions.ts";
import { FAN_OUT, hexOf, LEAVES_MAX, MerkleTree, recordDigest } from "./merkle.ts";
import { TreeKeeper } from "./tree_keeper.ts";

const PLAN = { partitioning: "equal-partitions", partitions: 32, tokensPerNode: 8, n: 3 } as const;
const MEMBERS = [{ id: "n1", weight: 1 }, { id: "n2", weight: 1 }];
const RING = new Ring(makeInitialRing(MEMBERS, PLAN, SeededRandom.from(5)), 3);

function siblings(actor: string, counter: number): Siblings {
  return [{ value: "", contentType: "", dot: [actor, counter], clock: [], stampUs: 1 }];
}

/**
 * Returns the leaves in which two trees differ, by descending from the roots as an exchange does.
 */
function differing(a: MerkleTree, b: MerkleTree): number[] {
  let frontier = a.root() === b.root() ? [] : [0];
  for (let level = 0; level < a.depth; level++) {
    frontier = frontier.flatMap((index) => {
      const own = a.children(level, index);
      return b.children(level, index)
        .flatMap((hash, child) => hash === own[child] ? [] : [index * FAN_OUT + child]);
    });
  }
  return frontier;
}

/** Returns a tree for the second of `count` equal ranges, or for the whole ring if `count` is 1. */
function oneOf(count: number): MerkleTree {
  const index = count === 1 ? 0 : 1;
  const [start, end] = [boundaryOf(index, count), boundaryOf((index + 1) % count, count)];
  return new MerkleTree({ index, start, end });
}

Deno.test("merkle: a tree takes two words for each of its nodes, and none while it is empty", () => {
  const wordsOf = (tree: MerkleTree) =>
    Object.values(tree).find((field) => field instanceof Int32Array)?.length;
  for (const [count, nodes] of [[1, 1 + 16 + 256 + 4_096], [65_536, 1 + 16]] as const) {
    const tree = oneOf(count);
    assert.equal(wordsOf(tree), undefined);
    tree.toggle(tree.range.start, { high: 1, low: 1 });
    assert.equal(wordsOf(tree), 2 * nodes);
  }
});

Deno.test("merkle: the last position of a range falls into its last leaf", () => {
  for (const count of [1, 3, 7, 256, 1_000]) {
    const tree = oneOf(count);
    const end = BigInt(`0x${tree.range.end}`) || 1n << 128n;
    assert.equal(tree.leafOf(toPosition(end - 1n)), tree.leaves - 1, `${count} ranges`);
  }
});

Deno.test("merkle: an exchange finds exactly the leaves of the keys that differ", async () => {
  const keys = fc.uniqueArray(fc.integer({ min: 0, max: 4_999 }), { maxLength: 60 });
  const counts = fc.constantFrom(1, 128, 4_096, 65_536);
  await fc.assert(fc.property(counts, keys, keys, (count, common, changed) => {
    const [a, b] = [oneOf(count), oneOf(count)];
    const offset = count === 1 ? 0 : 5_000;
    const placeOf = (n: number): Position => boundaryOf(offset + n, count * 5_000);
    const toggle = (tree: MerkleTree, key: string, n: number) =>
      tree.toggle(placeOf(n), recordDigest(key, siblings("x", 1)));
    for (const n of common) for (const tree of [a, b]) toggle(tree, `c${n}`, n);
    for (const n of changed) toggle(a, `d${n}`, n);
    const expected = new Set(changed.map((n) => a.leafOf(placeOf(n))));
    assert.deepEqual(differing(a, b).toSorted(), [...expected].toSorted());
    for (const n of changed) toggle(a, `d${n}`, n);
    assert.equal(a.root(), b.root(), "after the records are removed again, the roots are equal");
  }));
});

Deno.test("merkle: all trees of a ring have about a million leaves at most, however it is cut", () => {
  const leaves = (count: number) => oneOf(count).leaves * count;
  assert.deepEqual([1, 128, 256, 512, 4_096, 65_536].map((count) => oneOf(count).depth), [
    3,
    3,
    3,
    2,
    2,
    1,
  ]);
  for (let count = 1; count <= 65_536; count = Math.ceil(count * 1.3)) {
    assert.ok(leaves(count) <= 1_048_576, `${count} ranges`);
  }
});

Deno.test("merkle: a digest covers key, dots and clocks, but not values, which the dots identify", () => {
  const one = recordDigest("k", siblings("a", 1));
  assert.notDeepEqual(recordDigest("j", siblings("a", 1)), one);
  assert.notDeepEqual(recordDigest("k", siblings("a", 2)), one);
  assert.deepEqual(recordDigest("k", siblings("a", 1).map((v) => ({ ...v, value: "x" }))), one);
  assert.deepEqual(recordDigest("k", []), { high: 0, low: 0 });
});

Deno.test("merkle: a key that looks like another key with its versions has a digest of its own", () => {
  const [first, second] = [siblings("a", 1), siblings("b", 2)];
  const [one, other] = [recordDigest("k", [...first, ...second]), recordDigest("k|a:1@1", second)];
  assert.notDeepEqual(other, one, "with equal digests, a tree with both would look empty");
});

Deno.test("merkle: the range of a run of leaves contains all their positions", () => {
  const tree = new MerkleTree(RING.range(3));
  const { start, end } = tree.range;
  for (let i = 0; i < 2_000; i++) {
    const position = positionOf(`key-${i}`);
    if (position < start || position >= end) continue;
    const leaf = tree.leafOf(position);
    const { from, to } = tree.rangeOf(leaf, leaf);
    assert.ok(position >= from && position < to);
    assert.ok(leaf >= 0 && leaf < tree.leaves);
  }
  assert.equal(tree.leaves, LEAVES_MAX);
});

Deno.test("merkle: leaves are scanned in runs of neighbouring leaves", () => {
  assert.deepEqual(TreeKeeper.runsOf([900, 3, 5, 901], 4_096), [[3, 5], [900, 901]]);
  assert.deepEqual(TreeKeeper.runsOf([9, 3, 4], 16), [[3, 4], [9]]);
  assert.deepEqual(TreeKeeper.runsOf([], 16), []);
  assert.deepEqual(TreeKeeper.runsOf([0, 64, 129], 4_096), [[0, 64], [129]]);
});

/** Digests and tree hashes must never change, because owners on different releases compare them. */
Deno.test("merkle: digests and trees are the same in every release", () => {
  const full: Siblings = [
    {
      value: "",
      contentType: "",
      dot: ["a", 1],
      clock: [["b", 2]],
      dots: [["c", 4]],
      stampUs: 5,
    },
  ];
  const tree = oneOf(128);
  const place = boundaryOf(3, 256);
  tree.toggle(place, recordDigest("k", full));
  const hash = hexOf(recordDigest("k", full));
  assert.equal(hash, "283d5011bcec6831");
  assert.deepEqual([tree.root(), MerkleTree.rootOf([tree, oneOf(128)])], [hash, hash]);
  assert.equal(tree.leafOf(place), 2_048);
  assert.deepEqual(tree.children(0, 0), Array.from({ length: 16 }, (_, i) => i === 8 ? hash : ""));
  assert.deepEqual(tree.children(2, 128)[0], hash);
  assert.deepEqual(
    [tree.leafOf(tree.range.start), tree.leafOf(boundaryOf(1_023, 65_536))],
    [0, 4_088],
  );
});

Deno.test("merkle: the range of some leaves is hardly longer than they are", () => {
  const whole = oneOf(1);
  const share = (first: number, last: number) => {
    const { from, to } = whole.rangeOf(first, last);
    return shareBetween(from, to) * whole.leaves;
  };
  assert.equal(share(0, whole.leaves - 1), whole.leaves);
  assert.ok(share(7, 7) > 1 && share(7, 7) < 1.01);
  assert.ok(share(7, 9) > 3 && share(7, 9) < 3.01);
  assert.equal(whole.rangeOf(0, 0).from, whole.range.start);
  assert.equal(whole.rangeOf(9, whole.leaves - 1).to, whole.range.end);
});

Deno.test("merkle: a leaf is corrected to what the disk holds", () => {
  const [tree, right] = [oneOf(128), oneOf(128)];
  const digest = recordDigest("k", siblings("a", 1));
  right.toggle(right.range.start, digest);
  assert.equal(tree.setLeaf(0, { high: 0, low: 0 }), false);
  assert.equal(tree.setLeaf(0, digest), true);
  assert.equal(tree.setLeaf(0, digest), false);
  assert.equal(tree.root(), right.root());
  assert.equal(tree.setLeaf(0, { high: 0, low: digest.low }), true);
  assert.equal(tree.setLeaf(0, { high: 0, low: 0 }), true);
  assert.equal(tree.root(), oneOf(128).root());
});

Deno.test("merkle: the leaves that hold something are listed in order, with their hashes", () => {
  const tree = oneOf(1);
  assert.deepEqual(tree.leafHashes(), []);
  const places = [4_000, 17, 900].map((n) => boundaryOf(n, 5_000));
  for (const [i, place] of places.entries()) tree.toggle(place, { high: 0, low: i + 1 });
  tree.toggle(boundaryOf(0, 5_000), { high: 5, low: 0 });
  const expected = [[0, "0000000500000000"], [17, 2], [900, 3], [4_000, 1]].map(([n, hash]) => [
    tree.leafOf(boundaryOf(n as number, 5_000)),
    typeof hash === "string" ? hash : `${hash}`.padStart(16, "0"),
  ]);
  assert.deepEqual(tree.leafHashes(), expected);
});
