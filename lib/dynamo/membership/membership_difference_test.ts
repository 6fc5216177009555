import assert from "node:assert/strict";
import * as fc from "fast-check";
import { boundaryOf } from "../ring/position.ts";
import {
  differingParts,
  entriesIn,
  isEmptyState,
  PART_DIGESTS_LENGTH_MAX,
  partDigestsOf,
} from "./membership_difference.ts";
import type { MembershipState } from "./membership_state.ts";

const PARTITIONS = 4_096;
const UNCHANGED: MembershipState = { members: [], tokens: [], registers: [] };

/**
 * Returns the view of a cluster of 1,000 nodes in which every range has changed owners once, and
 * the ranges in `again` twice.
 */
function stateOf(again: readonly number[]): MembershipState {
  const registers = Array.from({ length: PARTITIONS }, (_, i) => ({
    start: boundaryOf(i, PARTITIONS),
    end: boundaryOf((i + 1) % PARTITIONS, PARTITIONS),
    owners: ["n1", "n2", `n${i}`],
    epoch: again.includes(i) ? 3 : 2,
  }));
  const members = Array.from({ length: 1_000 }, (_, i) => ({
    member: { id: `n${i}`, url: `http://10.0.0.1:${9_000 + i}`, weight: 1, dataId: "q2k1m0zz" },
    memberStatus: "member" as const,
    version: 2,
  }));
  return { members, tokens: [], registers };
}

Deno.test("difference: the digests of all parts are as long as a peer may send them", () => {
  assert.equal(partDigestsOf(stateOf([])).length, PART_DIGESTS_LENGTH_MAX);
});

const bytesOf = (value: unknown) => JSON.stringify(value).length;

Deno.test("difference: one change of 5,000 entries costs a small part of them", () => {
  const [one, other] = [stateOf([]), stateOf([7])];
  const digests = partDigestsOf(other);
  const parts = differingParts(partDigestsOf(one), digests);
  assert.equal(parts.length, 1);
  const sent = entriesIn(one, parts);
  const back = entriesIn(other, parts, sent);
  assert.deepEqual(back, { members: [], tokens: [], registers: [other.registers[7]] });
  const bytes = bytesOf([digests, parts, sent, back]);
  assert.ok(bytes < bytesOf(other) / 50, `${bytes} of ${bytesOf(other)} bytes`);
  assert.deepEqual(differingParts(digests, partDigestsOf(stateOf([7]))), [], "equal views");
});

Deno.test("difference: every digit of a part's digest counts", () => {
  const digests = partDigestsOf(stateOf([]));
  const changed = (at: number) =>
    digests.slice(0, at) + (digests[at] === "0" ? "1" : "0") + digests.slice(at + 1);
  for (const at of [20, 27, 35]) {
    assert.deepEqual(differingParts(digests, changed(at)), [1], `${at}`);
  }
});

Deno.test("difference: a new era reaches the side that has not heard of it", () => {
  const [one, other] = [stateOf([]), { ...stateOf([]), era: 1 }];
  const parts = differingParts(partDigestsOf(one), partDigestsOf(other));
  assert.equal(entriesIn(other, parts, entriesIn(one, parts)).era, 1);
  assert.equal(entriesIn(other, parts).era, 1);
  assert.equal(entriesIn(one, parts).era, undefined);
  assert.ok(isEmptyState(entriesIn(one, parts, entriesIn(other, parts))));
});

Deno.test("difference: what both sides exchange is all in which they differ", async () => {
  const changes = fc.uniqueArray(fc.nat(PARTITIONS - 1), { maxLength: 5 });
  await fc.assert(
    fc.property(changes, changes, (mine, theirs) => {
      const [one, other] = [stateOf(mine), stateOf(theirs)];
      const parts = differingParts(partDigestsOf(one), partDigestsOf(other));
      const back = entriesIn(other, parts, entriesIn(one, parts));
      const expected = other.registers.filter((_, i) => mine.includes(i) !== theirs.includes(i));
      assert.deepEqual(back.registers, expected);
      assert.equal(isEmptyState(back), expected.length === 0);
    }),
    { numRuns: 20 },
  );
});

Deno.test("difference: members, tokens and registers that one side lacks are found, and no others", () => {
  const whole = stateOf([]);
  const token = (i: number) => ({ position: boundaryOf(i, 256), owner: "n1", epoch: 2 });
  const tokens = [token(3), token(200)];
  for (const [i, entry] of whole.members.slice(0, 40).entries()) {
    const news = { members: [entry], tokens: [], registers: [] };
    const parts = differingParts(partDigestsOf(UNCHANGED), partDigestsOf(news));
    assert.equal(parts.length, 1, `member ${i}`);
    assert.deepEqual(entriesIn({ ...whole, tokens }, parts).members.includes(entry), true);
  }
  const parts = differingParts(partDigestsOf(UNCHANGED), partDigestsOf({ ...UNCHANGED, tokens }));
  assert.deepEqual(parts, [3, 200]);
  assert.deepEqual(entriesIn({ ...UNCHANGED, tokens }, [3]).tokens, [token(3)]);
  const sent = { ...UNCHANGED, tokens: [token(3)] };
  assert.deepEqual(entriesIn({ ...UNCHANGED, tokens }, parts, sent).tokens, [token(200)]);
  assert.deepEqual(
    [UNCHANGED, { ...UNCHANGED, era: 1 }, sent].map(isEmptyState),
    [true, false, false],
  );
});
