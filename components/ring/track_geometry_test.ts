import assert from "node:assert/strict";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { PARTITIONINGS, type RingState } from "../../lib/dynamo/ring/ring_state.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import {
  arcKey,
  isWithinSpan,
  moved,
  rangesInView,
  spanOf,
  tracksOf,
  WHOLE_RING,
  zoomed,
} from "./track_geometry.ts";

function ringState(partitions: number, partitioning = PARTITIONINGS[0]): RingState {
  const members = Array.from({ length: 5 }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));
  const plan = { partitioning: partitioning ?? "equal-partitions", partitions, tokensPerNode: 4 };
  return makeInitialRing(members, { ...plan, n: 3 }, SeededRandom.from(1));
}

for (const partitioning of PARTITIONINGS) {
  Deno.test(`tracks: everywhere the owners are those of the ring: ${partitioning}`, () => {
    const ring = new Ring(ringState(16, partitioning), 3);
    const arcs = tracksOf(ring);
    const length = arcs.reduce((sum, { fromTurn, toTurn }) => sum + toTurn - fromTurn, 0);
    assert.ok(Math.abs(length - 3) < 1e-9);
    for (let range = 0; range < ring.rangeCount; range++) {
      const { fromTurn, toTurn } = spanOf(ring, range);
      const there = arcs.filter((arc) => isWithinSpan((fromTurn + toTurn) / 2 % 1, arc));
      assert.deepEqual(there.map(({ track }) => track).toSorted(), [0, 1, 2]);
      assert.deepEqual(
        there.map(({ owner }) => owner).toSorted(),
        ring.primaries(range).toSorted(),
      );
    }
  });
}

Deno.test("tracks: an owner stays on its track, so there are far fewer arcs than replicas", () => {
  const ring = new Ring(ringState(128), 3);
  assert.ok(tracksOf(ring).length < 128 * 3 / 2, `${tracksOf(ring).length} arcs`);
});

Deno.test("tracks: a ring of very many partitions has a bounded number of arcs", () => {
  const arcs = tracksOf(new Ring(ringState(4_096), 3));
  assert.ok(arcs.length <= 3 * 1_024);
  assert.equal(new Set(arcs.map(({ owner }) => owner)).size, 5);
});

Deno.test("tracks: one changed owner changes the arcs around it only", () => {
  const state = ringState(64);
  const before = new Ring(state, 3);
  const segments = Array.from({ length: 64 }, (_, range) => ({
    start: before.range(range).start,
    owners: before.primaries(range),
    epoch: 1,
  }));
  const change = segments.map((segment, range) => {
    if (range !== 20) return segment;
    const other = ["n1", "n2", "n3", "n4", "n5"].find((id) => !segment.owners.includes(id));
    return { ...segment, owners: [...segment.owners.slice(0, 2), other ?? ""] };
  });
  const known = new Set(tracksOf(before).map(arcKey));
  const after = tracksOf(new Ring({ ...state, segments: change }, 3));
  const changed = after.filter((arc) => !known.has(arcKey(arc)));
  assert.ok(changed.length > 0);
  assert.ok(changed.length < after.length / 2, `${changed.length} of ${after.length}`);
});

Deno.test("zoom: in steps to a place and back, along the ring, with the ranges in view", () => {
  const ring = new Ring(ringState(128), 3);
  assert.deepEqual(rangesInView(ring, WHOLE_RING), []);
  const near = zoomed(WHOLE_RING, true, 0.501);
  assert.deepEqual(near, { factor: 4, turn: 0.501 });
  const seen = rangesInView(ring, near).map(({ range }) => range);
  assert.ok(seen.includes(64) && seen.length < 20, seen.join());
  assert.deepEqual(zoomed(near, false, 0), WHOLE_RING);
  assert.ok(moved({ factor: 4, turn: 0.01 }, false).turn > 0.9);
  // With 1,024 ranges, too many are in view to label any.
  assert.deepEqual(rangesInView(new Ring(ringState(1_024), 3), near), []);
  // A view across the top of the ring has both the last range and the first.
  const top = rangesInView(ring, { factor: 8, turn: 0 }).map(({ range }) => range);
  assert.ok(top.includes(127) && top.includes(0), top.join());
});
