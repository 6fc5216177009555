import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { ConfigError } from "../types/config.ts";
import type { Random } from "../types/random.ts";
import { fairShares, joinRing, makeInitialRing } from "./initial_ring.ts";
import { Ring } from "./ring.ts";
import type { RingMember, RingState } from "./ring_state.ts";

const members = (weights: number[]) => weights.map((weight, i) => ({ id: `n${i + 1}`, weight }));

Deno.test("every node owns a partition, even with a low weight, so every key has N owners", () => {
  const uneven = members([1, 1, 0.5, 3, 1, 3, 3, 3]);
  const shares = fairShares(uneven, 8);
  assert.deepEqual([...shares.values()], Array(8).fill(1));
  const plan = { partitioning: "equal-partitions", partitions: 8, tokensPerNode: 4, n: 5 } as const;
  const ring = new Ring(makeInitialRing(uneven, plan, SeededRandom.from(31)), 5);
  for (let range = 0; range < ring.rangeCount; range++) {
    assert.equal(new Set(ring.primaries(range)).size, 5);
  }
});

Deno.test("shares add up, and follow the weights if there are enough partitions", () => {
  const shares = fairShares(members([0.01, 1, 3]), 16);
  assert.equal([...shares.values()].reduce((sum, share) => sum + share), 16);
  assert.deepEqual([...shares.values()], [1, 4, 11]);
});

Deno.test("fewer partitions than nodes are refused", () => {
  const plan = { partitioning: "equal-partitions", partitions: 2, tokensPerNode: 4, n: 3 } as const;
  assert.throws(
    () => makeInitialRing(members([1, 1, 1]), plan, SeededRandom.from(1)),
    (error) =>
      error instanceof ConfigError && /partitions must be at least .* 3/.test(error.message),
  );
});

Deno.test("a joining node takes no node's last partition", () => {
  const plan = { partitioning: "equal-partitions", partitions: 8, tokensPerNode: 4, n: 3 } as const;
  let ring = makeInitialRing(members([1, 3, 2, 0.5, 3]), plan, SeededRandom.from(1));
  for (const id of ["x", "y", "z"]) {
    ring = joinRing(ring, { id, weight: 3 }, 4, SeededRandom.from(2));
    const owners = new Set(ring.tokens.map((token) => token.owner));
    assert.equal(owners.size, ring.members.length, `after ${id}`);
  }
});

/** A generator that always draws 0, so that a tie goes to the first candidate. */
const FIRST: Random = { uint32: () => 0, clone: () => FIRST };
const ownersOf = ({ tokens }: RingState) => tokens.map(({ owner }) => owner).join(" ");

Deno.test("equal partitions are dealt by weight, and to other nodes than their neighbours", () => {
  const plan = { partitioning: "equal-partitions", partitions: 8, tokensPerNode: 4, n: 2 } as const;
  const weighted = [{ id: "c", weight: 1 }, { id: "a", weight: 2 }, { id: "b", weight: 1 }];
  const ring = makeInitialRing(weighted, plan, FIRST);
  assert.equal(ownersOf(ring), "a b a c a b a c");
  assert.deepEqual(ring.members.map(({ id }) => id), ["a", "b", "c"]);
  assert.equal(ring.partitions, 8);
  assert.deepEqual(ring.tokens[3], { position: `6${"0".repeat(31)}`, owner: "c", epoch: 1 });
});

Deno.test("equal partitions are dealt to nodes of other zones than their neighbours'", () => {
  const plan = { partitioning: "equal-partitions", partitions: 4, tokensPerNode: 4, n: 2 } as const;
  const zoned = ["a", "b", "c", "d"].map((id, i) => ({ id, weight: 1, zone: i < 2 ? "x" : "y" }));
  assert.equal(ownersOf(makeInitialRing(zoned, plan, FIRST)), "a c b d");
  // Even if all nodes share one zone, a node gets two neighbouring partitions only as a last
  // resort.
  const single = [["a", 2], ["b", 1], ["c", 1]].map(([id, weight]) => ({ id, weight, zone: "x" }));
  const ring = makeInitialRing(single as RingMember[], { ...plan, partitions: 8 }, FIRST);
  assert.equal(ownersOf(ring), "a b a c a b a c");
});

Deno.test("equal partitions: the first ones are near the last, over the top of the circle", () => {
  const plan = { partitioning: "equal-partitions", partitions: 5, tokensPerNode: 4, n: 3 } as const;
  const ring = makeInitialRing(members([1, 1, 1, 1]), plan, FIRST);
  assert.equal(
    ownersOf(ring),
    "n1 n2 n3 n4 n1",
    "n1, which has the first one, is avoided at first",
  );
});

Deno.test("random tokens follow weights, and every node has one", () => {
  let drawn = 0;
  const random: Random = { uint32: () => drawn++, clone: () => random };
  const plan = { partitioning: "random-tokens", partitions: 8, tokensPerNode: 4, n: 2 } as const;
  const weighted = [{ id: "a", weight: 1.5 }, { id: "b", weight: 0.01 }];
  const ring = makeInitialRing(weighted, plan, random);
  assert.equal(ownersOf(ring), "a a a a a a b");
  assert.equal(ring.partitions, 0);
  assert.equal(ring.tokens[1]?.position, "00000004000000050000000600000007");
  const joined = joinRing(ring, { id: "c", weight: 0.5 }, 4, random);
  assert.equal(ownersOf(joined), "a a a a a a b c c");
  assert.deepEqual(joined.tokens.map(({ epoch }) => epoch), Array(9).fill(1));
});

Deno.test("shares are rounded by their remainders, and for fewer partitions than nodes some get none", () => {
  assert.deepEqual([...fairShares(members([1, 1, 1]), 2).values()], [1, 1, 0]);
  assert.deepEqual([...fairShares(members([1, 1, 1]), 4).values()], [2, 1, 1]);
  assert.deepEqual([...fairShares(members([11, 9]), 4).values()], [2, 2]);
});

Deno.test("a joining node gets nothing where every node has one partition", () => {
  const plan = { partitioning: "equal-partitions", partitions: 3, tokensPerNode: 4, n: 2 } as const;
  const ring = makeInitialRing(members([1, 1, 1]), plan, FIRST);
  assert.equal(ownersOf(joinRing(ring, { id: "a", weight: 1 }, 4, FIRST)), ownersOf(ring));
});

Deno.test("a joining node takes its partitions from the node that has too many", () => {
  const tokens = [..."bbccaaaa"].map((owner, i) => ({ position: `${i}`, owner, epoch: 1 }));
  const three = ["a", "b", "c"].map((id) => ({ id, weight: 1 }));
  const ring = { partitioning: "equal-partitions", partitions: 8, tokens, members: three } as const;
  assert.equal(ownersOf(joinRing(ring, { id: "d", weight: 1 }, 4, FIRST)), "b b c c a a d d");
});
