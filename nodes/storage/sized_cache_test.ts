import assert from "node:assert/strict";
import { sizedCache } from "./sized_cache.ts";
import { recordFor } from "./testing/storage_under_test.ts";

Deno.test("cache: recently used records stay, and the size stays within the limit", () => {
  const cache = sizedCache(10_000.5);
  for (let i = 0; i < 1_000; i++) {
    cache.set(`o${i}`, recordFor(`k${i}`), { size: 200 });
    assert.ok(cache.calculatedSize <= 10_000);
    assert.deepEqual(cache.get("o0"), recordFor("k0"), `used at every step, after ${i}`);
  }
  assert.equal(cache.get("o1"), undefined);
  assert.deepEqual(cache.get("o999"), recordFor("k999"));
});

Deno.test("cache: a record larger than the cache is not kept, and its older version is removed", () => {
  for (const bytesMax of [0, 5_000]) {
    const cache = sizedCache(bytesMax);
    cache.set("o1", recordFor("k", "small"), { size: 100 });
    cache.set("o1", recordFor("k", "large"), { size: 5_001 });
    assert.deepEqual([cache.get("o1"), cache.calculatedSize], [undefined, 0]);
  }
});

Deno.test("cache: a replaced or deleted record is removed and no longer counted", () => {
  const cache = sizedCache(1_000);
  cache.set("o1", recordFor("k", "old"), { size: 100 });
  cache.set("o1", recordFor("k", "new"), { size: 10 });
  assert.deepEqual([cache.get("o1"), cache.calculatedSize], [recordFor("k", "new"), 10]);
  cache.delete("o1");
  cache.delete("o1");
  assert.deepEqual([cache.get("o1"), cache.calculatedSize], [undefined, 0]);
});
