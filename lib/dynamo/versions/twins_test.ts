/** Tests merges of two versions under one dot. */
import assert from "node:assert/strict";
import { hexOf, recordDigest } from "../repair/merkle.ts";
import { merged } from "./sound.ts";
import { twinDotsIn } from "./twins.ts";
import { sameSiblings, type Version, VERSION_MODES, versioning, withoutPast } from "./versions.ts";

const ONE: Version = {
  value: "b25l",
  contentType: "text/plain",
  dot: ["a", 2],
  clock: [["a", 1]],
  stampUs: 7,
};

const TWINS: Readonly<Record<string, Version>> = {
  "another stamp": { ...ONE, stampUs: 5 },
  "another stamp and a shorter past": { ...ONE, stampUs: 9, clock: [] },
  "the same stamp and another value": { ...ONE, value: "dHdv" },
  "the same stamp and no value": { ...ONE, value: null },
};

for (const [name, twin] of Object.entries(TWINS)) {
  Deno.test(`twins: dvv keeps a version with ${name} as a sibling`, () => {
    const dvv = versioning("dvv");
    const both = merged(dvv, [ONE], [twin]);
    assert.deepEqual(new Set(both), new Set([ONE, twin]));
    assert.deepEqual(twinDotsIn(both), [ONE.dot]);
    assert.deepEqual(merged(dvv, [twin], both), both);
    assert.deepEqual(merged(dvv, both, withoutPast(both)), withoutPast(both));
    assert.ok(!sameSiblings([ONE], [twin]), "a read repairs the replicas");
    assert.notEqual(hexOf(recordDigest("k", both)), hexOf(recordDigest("k", [ONE])));
  });

  Deno.test(`twins: all modes merge a version with ${name} alike in both orders`, () => {
    for (const rules of VERSION_MODES.map(versioning)) {
      assert.deepEqual(merged(rules, [ONE], [twin]), merged(rules, [twin], [ONE]));
    }
  });
}

Deno.test("twins: a sibling that has got the clock of each twin merges alike in both orders", () => {
  const rules = versioning("vector-clock");
  const context = { clock: [], stampUs: 0 };
  const put = (siblings: readonly Version[], value: string, nowUs: number) =>
    rules.write(siblings, { actor: "a", context, value, contentType: "", nowUs }).siblings;
  const snapshot = put([], "one", 1);
  const [lost, again] = [put(snapshot, "two", 2), put(snapshot, "three", 3)];
  assert.deepEqual(rules.merge(lost, again), rules.merge(again, lost));
  assert.equal(rules.merge(lost, again).length, 3);
});
