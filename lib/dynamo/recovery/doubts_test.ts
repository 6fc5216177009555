import assert from "node:assert/strict";
import { dealtRing } from "../../../tests/core/dealt_ring.ts";
import { Doubts } from "./doubts.ts";

const ring = dealtRing(["n1", "n2", "n3", "n4"]);
const starts = (...ranges: number[]) => ranges.map((range) => ring.range(range).start);
const disk = (id: string, dataId = "d1") => ({
  id,
  dataId,
  incarnation: 1,
  bootNumber: 7,
  writes: 9,
});

function raised(finder: string, nodes: string[], ranges: number[], w = 2): Doubts {
  const doubts = new Doubts(undefined, w);
  for (const range of ranges) {
    doubts.raise(
      finder,
      nodes.map((id) => disk(id)),
      ring.range(range),
      w,
    );
  }
  return doubts;
}

Deno.test("doubts: it takes the disks of W nodes", () => {
  const isRaised = (w: number, disks: ReturnType<typeof disk>[]) =>
    new Doubts(undefined, w).raise("a", disks, ring.range(0), w) === "new";
  const two = [disk("n2"), disk("n3")];
  assert.equal(isRaised(2, [disk("n2"), disk("n2", "d2")]), false);
  assert.deepEqual([isRaised(2, two), isRaised(3, two)], [true, false]);
});

Deno.test("doubts: W is the smallest of the nodes', at least two, and two if one has not told", () => {
  assert.equal(new Doubts(undefined, 1).smallestW([]), 2);
  const doubts = new Doubts(undefined, 4);
  doubts.onPeerW("n2", 3);
  doubts.onPeerW("n3", 5);
  const smallest = () => [["n3"], ["n2", "n3"], ["n3", "n4"]].map((ids) => doubts.smallestW(ids));
  assert.deepEqual(smallest(), [4, 3, 2]);
  doubts.onPeerW("n2", undefined);
  assert.deepEqual(smallest(), [4, 2, 2]);
});

Deno.test("doubts: neighbouring ranges are kept as one, up to the whole ring", () => {
  const some = raised("a", ["n2", "n3"], [3, 1, 2, 2, 7]);
  assert.deepEqual(
    [some.startsIn(ring), some.record?.open[0]?.ranges.length],
    [starts(1, 2, 3, 7), 2],
  );
  const all = raised("a", ["n2", "n3"], [...ring.ranges].toReversed());
  assert.deepEqual([all.startsIn(ring).length, all.record?.open[0]?.ranges.length], [32, 1]);
});

Deno.test("doubts: records merge in any order, and what has ended stays so", () => {
  const nodes = ["n1", "n2", "n3"];
  const [early, late] = [[0], [0, 5]].map((ranges) => raised("a", nodes, ranges));
  const back = (id: string) => {
    const doubts = raised("a", nodes, [0]);
    doubts.onBack((each) => each.id === id);
    return doubts;
  };
  const mergeOf = (all: (Doubts | undefined)[]) => {
    const doubts = new Doubts(undefined, 2);
    for (const each of all) doubts.merge(each!.record!);
    assert.equal(all.some((each) => doubts.merge(each!.record!)), false, "nothing is new twice");
    return [doubts.startsIn(ring), doubts.missing.map(({ id }) => id)];
  };
  const cases = [
    [[early, back("n1"), late], [starts(0, 5), ["n2", "n3"]]],
    [[back("n1"), late, back("n3"), early], [[], []]],
  ] as const;
  for (const [all, expected] of cases) {
    for (let turn = 0; turn < all.length; turn++) {
      const order = [...all.slice(turn), ...all.slice(0, turn)];
      assert.deepEqual([mergeOf(order), mergeOf(order.toReversed())], [expected, expected]);
    }
  }
});

Deno.test("doubts: a possible loss is given up with no range, or with the ranges of its disks", () => {
  const doubts = raised("a", ["n2", "n3"], [0]);
  const possible = () => doubts.missing.map(({ id }) => id);
  for (const other of ["n3", "n4"]) doubts.raiseWithoutRanges([disk("n2"), disk(other)], 2);
  doubts.accept(new Set(starts(7)), ring);
  assert.deepEqual(possible(), ["n2", "n3", "n4"]);
  doubts.accept(new Set(starts(0)), ring);
  assert.deepEqual(possible(), ["n2", "n4"]);
  doubts.accept(new Set(), ring);
  assert.equal(doubts.raiseWithoutRanges([disk("n4"), disk("n2")], 2), false);
  assert.deepEqual(possible(), []);
});

Deno.test("doubts: one is given up only with all its ranges, and then for good", () => {
  const doubts = raised("a", ["n2", "n3"], [0, 5]);
  const earlier = doubts.record!;
  assert.deepEqual(doubts.accept(new Set(starts(0, 1)), ring), []);
  assert.deepEqual(doubts.accept(new Set(starts(0, 1, 5)), ring), earlier.open);
  const restarted = new Doubts(doubts.record, 2);
  restarted.merge(earlier);
  assert.equal(restarted.raise("a", [disk("n2"), disk("n3")], ring.range(9), 2), null);
  assert.equal(restarted.areOpen, false);
  assert.equal(restarted.raise("b", [disk("n2"), disk("n3")], ring.range(9), 2), "new");
});
