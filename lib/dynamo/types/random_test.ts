import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { below, pick, type Random, shuffled } from "./random.ts";

Deno.test("randomness: `below` reaches every value in its range, and shuffles are permutations", () => {
  const random = SeededRandom.from(1);
  const seen = new Set(Array.from({ length: 500 }, () => below(random, 7)));
  assert.deepEqual([...seen].toSorted(), [0, 1, 2, 3, 4, 5, 6]);
  assert.deepEqual(shuffled(random, [1, 2, 3, 4]).toSorted(), [1, 2, 3, 4]);
});

/** Returns a generator that draws the given numbers in order, and then zeros. */
function giving(...numbers: number[]): Random {
  const random = { uint32: () => numbers.shift() ?? 0, clone: () => random };
  return random;
}

Deno.test("randomness: what would favour the lowest values is drawn again", () => {
  const highest = 2 ** 32 - 1;
  // 2^32 is 4 more than a multiple of 7, so `below` must reject the 4 highest numbers.
  assert.equal(below(giving(highest, highest - 3, 12), 7), 5);
  assert.equal(below(giving(highest - 4, 12), 7), 6);
});

Deno.test("randomness: picks and shuffles are those of the numbers drawn", () => {
  assert.equal(pick(giving(5), ["a", "b", "c"]), "c");
  assert.throws(() => pick(giving(), []), /without elements/);
  assert.deepEqual(shuffled(giving(0, 1), ["a", "b", "c"]), ["c", "b", "a"]);
  assert.deepEqual(shuffled(giving(0, 0), ["a", "b", "c"]), ["b", "c", "a"]);
  const random = giving(3, 2, 7);
  assert.deepEqual(shuffled(random, ["a", "b", "c"]), ["b", "c", "a"]);
  assert.equal(random.uint32(), 7, "a run can be repeated only if no more numbers are drawn");
});
