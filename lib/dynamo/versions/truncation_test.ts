/** Tests writes in `vector-clock` mode whose clock has no room for a further entry. */
import assert from "node:assert/strict";
import { CLOCK_ENTRIES_MAX, contextOf, type Siblings, versioning } from "./versions.ts";

const rules = versioning("vector-clock");

/** Returns the siblings after `actor` has read them and written at the time `nowUs`. */
function written(siblings: Siblings, actor: string, nowUs: number): Siblings {
  const write = { actor, context: contextOf(siblings), value: actor, contentType: "", nowUs };
  return rules.write(siblings, write).siblings;
}

Deno.test("truncation: a write survives in any order of merging, though its time lags", () => {
  let full: Siblings = [];
  for (let i = 0; i < CLOCK_ENTRIES_MAX; i++) full = written(full, `a${i}`, 1_000 + i);
  const later = written(full, "a5", 2_000);
  for (const nowUs of [5, 1_000]) {
    const lagging = written(full, "z", nowUs);
    assert.equal(lagging[0]?.clock.length, CLOCK_ENTRIES_MAX);
    const merged = rules.merge(later, lagging);
    assert.deepEqual(merged.map(({ value }) => value), ["a5", "z"]);
    assert.deepEqual(rules.merge(lagging, later), merged);
  }
});
