import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type Clock,
  counterOf,
  covers,
  isBefore,
  isCoveredBy,
  mergeClocks,
  truncateClock,
  withEntry,
} from "./clock.ts";

const actors = ["a", "b", "c", "d"];
const clocks: fc.Arbitrary<Clock> = fc
  .dictionary(fc.constantFrom(...actors), fc.integer({ min: 1, max: 5 }))
  .map((entries) => Object.entries(entries).sort().map(([actor, n]) => [actor, n] as const));

Deno.test("clocks: merge is commutative, associative and idempotent", async () => {
  await fc.assert(fc.property(clocks, clocks, clocks, (a, b, c) => {
    assert.deepEqual(mergeClocks(a, b), mergeClocks(b, a));
    assert.deepEqual(mergeClocks(mergeClocks(a, b), c), mergeClocks(a, mergeClocks(b, c)));
    assert.deepEqual(mergeClocks(a, a), a);
  }));
});

Deno.test("clocks: the merge is the smallest clock that covers both", async () => {
  await fc.assert(fc.property(clocks, clocks, (a, b) => {
    const merged = mergeClocks(a, b);
    assert.ok(isCoveredBy(a, merged) && isCoveredBy(b, merged));
    for (const actor of actors) {
      assert.equal(counterOf(merged, actor), Math.max(counterOf(a, actor), counterOf(b, actor)));
    }
    assert.deepEqual(merged.map((entry) => entry[0]), merged.map((entry) => entry[0]).toSorted());
  }));
});

Deno.test("clocks: an entry is added as if the clock were merged with one that has it alone", async () => {
  const entry = fc.tuple(fc.constantFrom(...actors), fc.integer({ min: 1, max: 5 }));
  await fc.assert(fc.property(clocks, entry, (clock, entry) => {
    assert.deepEqual(withEntry(clock, entry), mergeClocks(clock, [entry]));
  }));
});

Deno.test("clocks: of two different ones, the covered one is before the other", async () => {
  await fc.assert(fc.property(clocks, clocks, (a, b) => {
    const isSame = JSON.stringify(a) === JSON.stringify(b);
    assert.equal(isBefore(a, b), isCoveredBy(a, b) && !isSame);
    assert.equal(isCoveredBy(a, b) && isCoveredBy(b, a), isSame);
  }));
});

Deno.test("clocks: versions are ordered as in figure 3 of the paper", () => {
  const d2: Clock = [["Sx", 2]];
  const d3 = withEntry(d2, ["Sy", 1]);
  const d4 = withEntry(d2, ["Sz", 1]);
  const d5 = withEntry(mergeClocks(d3, d4), ["Sx", 3]);
  assert.ok(isBefore(d2, d3) && !isBefore(d3, d2));
  assert.ok(!isBefore(d3, d4) && !isBefore(d4, d3));
  assert.ok(isBefore(d3, d5) && isBefore(d4, d5));
  assert.ok(covers(d5, ["Sx", 3]) && !covers(d4, ["Sy", 1]));
});

Deno.test("clocks: an equal or empty clock changes nothing, and nothing is copied", () => {
  const clock: Clock = [["a", 1], ["b", 2]];
  assert.equal(mergeClocks(clock, []), clock);
  assert.equal(mergeClocks([], clock), clock);
  assert.equal(withEntry(clock, ["a", 1]), clock);
  assert.equal(withEntry(clock, ["b", 1]), clock);
  assert.deepEqual(withEntry(clock, ["b", 3]), [["a", 1], ["b", 3]]);
});

Deno.test("clocks: of two equal counters the later time is kept", () => {
  const early: Clock = [["a", 1]];
  const late: Clock = [["a", 1, 1]];
  assert.deepEqual(mergeClocks(early, late), late);
  assert.deepEqual(mergeClocks(late, early), late);
  assert.equal(withEntry(late, ["a", 1]), late);
  const later: Clock = [["a", 1, 2]];
  assert.deepEqual([mergeClocks(late, later), mergeClocks(later, late)], [later, later]);
});

Deno.test("clocks: truncation drops only the entries that advanced longest ago", () => {
  const clock: Clock = [["a", 1, 30], ["b", 1, 10], ["c", 1, 20]];
  assert.deepEqual(truncateClock(clock, 2), [["a", 1, 30], ["c", 1, 20]]);
  assert.equal(truncateClock(clock, 3), clock);
  // The remaining entries stay sorted by actor, not by the time of their last write.
  const rising: Clock = [["a", 9, 1], ["b", 3, 2], ["c", 2, 3], ["d", 1, 4]];
  assert.deepEqual(truncateClock(rising, 3), rising.slice(1));
  // An entry without a timestamp counts as the oldest. In a tie, the first actors are kept.
  assert.deepEqual(truncateClock([["a", 1], ["b", 1, 1], ["c", 1]], 1), [["b", 1, 1]]);
  assert.deepEqual(truncateClock([["a", 1, 7], ["b", 1, 7], ["c", 1, 7]], 2), [
    ["a", 1, 7],
    ["b", 1, 7],
  ]);
});
