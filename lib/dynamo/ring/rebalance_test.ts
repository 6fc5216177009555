// @ts-nocheck -- a plain `deno test` checks types, and these tests have no annotations.
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { joinRing, makeInitialRing } from "./initial_ring.ts";
import { givePartitions } from "./rebalance.ts";
import { Ring } from "./ring.ts";

const PLAN = { partitioning: "equal-partitions", partitions: 128, tokensPerNode: 32, n: 3 };

const membersOf = (count, { zones = 0, weights = [1] } = {}) =>
  Array.from({ length: count }, (_, i) => ({
    id: `n${i + 1}`,
    weight: weights[i % weights.length],
    ...zones > 0 && { zone: `z${i % zones}` },
  }));
const found = (members, n, seed) =>
  makeInitialRing(members, { ...PLAN, n }, SeededRandom.from(seed));
function ownersOf(state, n) {
  const ring = new Ring(state, n);
  return [...ring.ranges].map((range) => ring.planned(range));
}
const replicasOf = (state, n, id) => ownersOf(state, n).filter((ids) => ids.includes(id)).length;
const busiest = (state, n) =>
  Math.max(...state.members.map(({ id, weight }) => replicasOf(state, n, id) / weight));
function copies(before, after, n) {
  const held = ownersOf(before, n);
  return ownersOf(after, n).flatMap((ids, i) => ids.filter((id) => !held[i].includes(id))).length;
}
const changed = (before, after) => after.tokens.flatMap((t, i) => t === before.tokens[i] ? [] : i);

const CASES = {
  "equal nodes": [3, {}],
  "three zones": [3, { zones: 3 }],
  "two zones": [3, { zones: 2 }],
  "weights": [3, { weights: [1, 2, 1, 1, 3] }],
  "weights and zones": [3, { zones: 3, weights: [1, 2, 1, 1, 3] }],
  "N = 5 in three zones": [5, { zones: 3 }],
};

for (const [name, [n, kind]] of Object.entries(CASES)) {
  Deno.test(`rebalance: ${name}: after each join and leave as even as a new ring, with few copies`, () => {
    const all = membersOf(12, kind);
    const random = SeededRandom.from(name);
    let state = found(all.slice(0, 1), n, 1);
    let [copied, needed] = [0, 0];
    const advance = (next, moved) => {
      const ratio = busiest(next, n) / busiest(found(next.members, n, 1), n);
      assert.ok(ratio <= 1.1, `${ratio} times as busy with ${next.members.length} nodes`);
      copied += copies(state, next, n);
      needed += moved;
      state = next;
    };
    for (const member of all.slice(1)) {
      const next = joinRing(state, member, 32, random, n);
      assert.ok(changed(state, next).every((i) => next.tokens[i].owner === member.id));
      advance(next, replicasOf(next, n, member.id));
    }
    for (const id of ["n2", "n7", "n12", "n1", "n5", "n9", "n10"]) {
      const members = state.members.filter((member) => member.id !== id);
      const next = { ...state, members, tokens: givePartitions(state, members, n, random) };
      assert.ok(next.tokens.every(({ owner }) => owner !== id));
      assert.ok(changed(state, next).every((i) => state.tokens[i].owner === id));
      advance(next, replicasOf(state, n, id));
    }
    assert.ok(copied <= 1.1 * needed, `${copied} copies where ${needed} are needed`);
  });
}

Deno.test("rebalance: a fourth node gets three quarters of the ranges, and so do the others", () => {
  for (let seed = 1; seed <= 10; seed++) {
    const all = membersOf(4);
    const state = joinRing(found(all.slice(0, 3), 3, seed), all[3], 32, SeededRandom.from(seed), 3);
    for (const { id } of all) {
      assert.ok(Math.abs(replicasOf(state, 3, id) / 128 - 0.75) <= 0.05, `${id}, seed ${seed}`);
    }
  }
});

Deno.test("rebalance: when the only node of a zone leaves, its replicas are spread evenly", () => {
  const staying = membersOf(6, { zones: 2 });
  const state = found([...staying, { id: "far", weight: 1, zone: "far" }], 3, 1);
  const tokens = givePartitions(state, staying, 3, SeededRandom.from(1));
  assert.ok(busiest({ ...state, members: staying, tokens }, 3) <= 1.1 * 64);
});

Deno.test("zones: above N = 3 a new ring fills them in rounds, and a ring without the rule does not", () => {
  for (const [nodes, zones, n] of [[9, 3, 5], [12, 3, 6], [8, 2, 4]]) {
    const state = found(membersOf(nodes, { zones }), n, 77123);
    const zoneOf = (id) => state.members.find((member) => member.id === id).zone;
    const fullest = (ring) =>
      Math.max(
        ...ownersOf(ring, n).flatMap((ids) => [...Map.groupBy(ids, zoneOf).values()])
          .map(({ length }) => length),
      );
    assert.equal(fullest(state), Math.ceil(n / zones));
    assert.ok(fullest({ ...state, zoneRule: undefined }) > Math.ceil(n / zones));
  }
});

Deno.test("zones: up to N = 3 both rules agree, and none is recorded", () => {
  for (const zones of [2, 3, 4]) {
    const state = found(membersOf(7, { zones }), 3, zones);
    assert.ok(!("zoneRule" in state));
    assert.deepEqual(ownersOf({ ...state, zoneRule: "rounds" }, 3), ownersOf(state, 3));
  }
});

Deno.test("zones: a zone with too few nodes is made up for by the others, evenly", () => {
  const members = [...membersOf(8, { zones: 2 }), { id: "far", weight: 1, zone: "far" }];
  for (const ids of ownersOf(found(members, 7, 1), 7)) {
    const zones = Map.groupBy(ids, (id) => members.find((member) => member.id === id).zone);
    assert.deepEqual([...zones.values()].map(({ length }) => length).toSorted(), [1, 3, 3]);
  }
});
