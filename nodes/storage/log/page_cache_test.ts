import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PageCache } from "./page_cache.ts";

const pageOf = (number: number) => new Uint8Array(1 + number * 37 % 300).fill(number);

Deno.test("page cache: it stays within its limit, and what it has given out never changes", async () => {
  const acts = fc.array(fc.tuple(fc.nat(40), fc.nat(3)), { size: "large" });
  await fc.assert(fc.property(fc.nat(5_000), acts, (bytesMax, acts) => {
    const cache = new PageCache(bytesMax);
    const given: [number, Uint8Array][] = [];
    for (const [number, act] of acts) {
      const isAdded = act > 0;
      if (isAdded) cache.add(number, pageOf(number));
      else cache.delete(number);
      const page = cache.get(number);
      assert.equal(page !== undefined, isAdded && pageOf(number).length + 4 <= bytesMax);
      assert.ok(cache.bytes <= bytesMax);
      if (page !== undefined) given.push([number, page]);
    }
    for (const [number, page] of given) assert.deepEqual(page, pageOf(number));
    for (const [number] of acts) cache.delete(number);
    assert.equal(cache.bytes, 0);
  }));
});

Deno.test("page cache: when it is full, the oldest pages go, and not many at once", () => {
  const cache = new PageCache(8_000);
  const numbers = Array.from({ length: 500 }, (_, number) => number);
  for (const number of numbers) cache.add(number, new Uint8Array(96));
  const kept = numbers.filter((number) => cache.get(number));
  assert.ok(kept.length >= 55 && kept.length <= 80, `${kept.length}`);
  assert.deepEqual(kept, numbers.slice(-kept.length));
});
