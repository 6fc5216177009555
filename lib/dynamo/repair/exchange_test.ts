/** Tests the decisions of `Exchange` on two trees in memory, without sending messages. */
import assert from "node:assert/strict";
import { boundaryOf, positionOf } from "../ring/position.ts";
import type { KeyDigest, KeyPlace } from "../types/records.ts";
import { Exchange, type KeyPage } from "./exchange.ts";
import { hexOf, MerkleTree, recordDigest } from "./merkle.ts";
import { KNOBS } from "../types/knobs.ts";

type Held = Readonly<Record<string, number>>;

const digestOf = (key: string, counter: number) =>
  recordDigest(key, [{
    value: "",
    contentType: "",
    dot: ["a", counter],
    clock: [],
    stampUs: 0,
  }]);

function treeOf(held: Held): MerkleTree {
  const tree = new MerkleTree({ index: 0, start: boundaryOf(0, 1), end: boundaryOf(0, 1) });
  for (const [key, counter] of Object.entries(held)) {
    tree.toggle(positionOf(key), digestOf(key, counter));
  }
  return tree;
}

function keysIn(held: Held, leaves: readonly number[], tree: MerkleTree): KeyDigest[] {
  return Object.entries(held)
    .filter(([key]) => leaves.includes(tree.leafOf(positionOf(key))))
    .map(([key, counter]) => [key, hexOf(digestOf(key, counter))]);
}

function page(keys: readonly KeyDigest[], next: KeyPlace | null = null): KeyPage {
  return { keys, next, large: [] };
}

/** Compares one range, and returns what differs and how many nodes and leaves were asked for. */
function compared(own: Held, theirs: Held) {
  const exchange = new Exchange(1, "peer", "grid", 0, 1);
  const [ownTree, theirTree] = [treeOf(own), treeOf(theirs)];
  exchange.onRoots([7]);
  const asked = { nodes: 0, leaves: 0, calls: 0, fruitless: 0 };
  for (
    let step = exchange.next(KNOBS.treeNodesPerCall);
    step.kind !== "done";
    step = exchange.next(KNOBS.treeNodesPerCall)
  ) {
    asked.calls++;
    if (step.kind === "children") {
      const { level, nodes } = step;
      assert.ok(nodes.length <= 64);
      asked.nodes += nodes.length;
      exchange.onChildren(nodes.map((index) => theirTree.children(level, index)), ownTree);
    } else if (step.kind === "keys") {
      const { leaves } = step;
      asked.leaves += leaves.length;
      exchange.onKeys("own", page(keysIn(own, leaves, ownTree)));
      const [first, ...others] = keysIn(theirs, leaves, theirTree);
      exchange.onKeys(
        "theirs",
        page(first === undefined ? [] : [first], { key: "", position: positionOf("") }),
      );
      assert.notEqual(exchange.listing, null, "a page is missing");
      exchange.onKeys("theirs", page(others));
      assert.equal(exchange.listing, null);
      asked.fruitless += exchange.takeFruitless().length;
    }
    assert.equal(exchange.currentRange, 7);
  }
  return { asked, toRepair: exchange.toRepair, differing: exchange.rangesDiffering };
}

Deno.test("exchange: it goes down to the leaves that differ, and finds the keys that do", () => {
  const common = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`key-${i}`, 1]));
  const { asked, toRepair, differing } = compared(
    { ...common, changed: 1, own: 1 },
    { ...common, changed: 2, theirs: 1 },
  );
  assert.deepEqual(toRepair.toSorted((a, b) => a.key < b.key ? -1 : 1), [
    { key: "changed", atPeer: true, bytes: 0, behind: null },
    { key: "own", atPeer: false, bytes: 0, behind: "theirs" },
    { key: "theirs", atPeer: true, bytes: 0, behind: "own" },
  ]);
  assert.deepEqual([asked.leaves, differing], [3, 1]);
  assert.ok(asked.nodes <= 7, "the root, and at most three nodes on each of two levels");
});

Deno.test("exchange: many nodes are asked for in several calls", () => {
  const theirs = Object.fromEntries(Array.from({ length: 900 }, (_, i) => [`key-${i}`, 1]));
  const { asked, toRepair } = compared({}, theirs);
  assert.equal(toRepair.length, 900);
  assert.ok(asked.nodes > 200 && asked.nodes <= 1 + 16 + 256);
});

Deno.test("exchange: leaves that differ without a key that does are dirty", () => {
  const exchange = new Exchange(1, "peer", "grid", 0, 1);
  exchange.onRoots([0]);
  exchange.next(KNOBS.treeNodesPerCall);
  const [own, theirs] = [treeOf({}), treeOf({ a: 1 })];
  let step = exchange.next(KNOBS.treeNodesPerCall);
  for (let level = 0; level < own.depth; level++) {
    const nodes = step.kind === "children" ? step.nodes : [0];
    exchange.onChildren(nodes.map((index) => theirs.children(level, index)), own);
    step = exchange.next(KNOBS.treeNodesPerCall);
  }
  assert.ok(step.kind === "keys");
  exchange.onKeys("own", page([]));
  exchange.onKeys("theirs", page([]));
  assert.deepEqual(exchange.takeFruitless(), [theirs.leafOf(positionOf("a"))]);
  assert.deepEqual(exchange.takeFruitless(), []);
});

Deno.test("exchange: above 512 shared ranges, groups of 256 are compared first", () => {
  const ranges = Array.from({ length: 513 }, (_, range) => range);
  const exchange = new Exchange(1, "peer", "grid", 0, 1);
  assert.throws(() => exchange.currentRange, /before one is compared/);
  assert.equal(exchange.group(ranges.slice(1), KNOBS.groupRanges), null);
  const groups = exchange.group(ranges, KNOBS.groupRanges);
  assert.deepEqual([...groups ?? []].map(([group, { length }]) => [group, length]), [
    [0, 256],
    [1, 256],
    [2, 1],
  ]);
  exchange.onRoots([2, 9]);
  assert.deepEqual(exchange.next(KNOBS.treeNodesPerCall), { kind: "roots", ranges: [512] });
  assert.equal(exchange.rangesDiffering, 0);
  exchange.onRoots([512]);
  assert.deepEqual(exchange.next(KNOBS.treeNodesPerCall), {
    kind: "children",
    range: 512,
    level: 0,
    nodes: [0],
  });
  assert.equal(exchange.rangesDiffering, 1);
  exchange.onChildren([[]], treeOf({}));
  assert.deepEqual(exchange.next(KNOBS.treeNodesPerCall), { kind: "done" });
});
