import assert from "node:assert/strict";
import * as fc from "fast-check";
import { latin1Of, OBJECT_ID_BYTES } from "../format/record_address.ts";
import { INLINE_BYTES_MAX, UnreadableFrame } from "../format/record_frame.ts";
import {
  changesIn,
  earlierHeads,
  hasHeads,
  headOf,
  headsIn,
  isSound,
  pageKey,
  pageNumber,
  pageOf,
  pagesOf,
  placeIn,
  type RecordChange,
  withHeads,
} from "./record_pages.ts";

const NO_HEADS = new Uint8Array(0);
const address = fc.uint8Array({ minLength: OBJECT_ID_BYTES, maxLength: OBJECT_ID_BYTES })
  .map((bytes) => `o${latin1Of(bytes)}`);
const frame = fc.option(fc.uint8Array({ minLength: 1, maxLength: 3_000 }));
const changes = fc.array(fc.tuple(address, frame), { maxLength: 100 });

function plain(list: readonly RecordChange[]) {
  return list.map(([at, bytes]) => [at, bytes?.toHex()]);
}

Deno.test("pages: they keep the changes in order, and each has the heads of the one before", async () => {
  await fc.assert(fc.property(changes, fc.integer({ min: 1, max: 2 ** 40 }), (given, number) => {
    const pages = pagesOf(given, number, NO_HEADS);
    assert.deepEqual(pages.map((page) => page.number), pages.map((_, i) => number + i));
    assert.deepEqual(plain(pages.flatMap(({ bytes }) => changesIn(bytes))), plain(given));
    for (const [i, { number, bytes }] of pages.entries()) {
      assert.ok(hasHeads(number, bytes) && isSound(bytes));
      const next = pages[i + 1];
      if (next === undefined) continue;
      const repaired = withHeads(number, null, earlierHeads(next.bytes));
      assert.deepEqual(
        changesIn(repaired).map(([at, found]) => [at, found !== null]),
        changesIn(bytes).map(([at, found]) => [at, found !== null]),
      );
    }
  }));
});

Deno.test("pages: damage anywhere is noticed, and the heads are found in the next page", () => {
  const first: RecordChange[] = [
    [`o${"a".repeat(24)}`, new Uint8Array([1, 2, 3])],
    [`o${"b".repeat(24)}`, null],
    [`o${"c".repeat(24)}`, new Uint8Array([4, 5])],
  ];
  const [page] = pagesOf(first, 5, NO_HEADS);
  assert.ok(page);
  const [next] = pagesOf([[`o${"d".repeat(24)}`, null]], 6, headsIn(page.bytes));
  assert.ok(next);
  assert.equal(hasHeads(6, page.bytes), false);
  for (let at = 0; at < page.bytes.length; at++) {
    const damaged = page.bytes.with(at, (page.bytes[at] as number) ^ 0x10);
    if (hasHeads(5, damaged)) assert.equal(isSound(damaged), false, `byte ${at}`);
    else {
      const repaired = withHeads(5, damaged, earlierHeads(next.bytes));
      assert.deepEqual(plain(changesIn(repaired)), plain(first), `byte ${at}`);
    }
  }
  assert.throws(() => withHeads(5, null, earlierHeads(null)), UnreadableFrame);
  assert.throws(() => withHeads(4, null, earlierHeads(next.bytes)), UnreadableFrame);
});

Deno.test("pages: no page exceeds Deno KV's limit, whatever is before it", () => {
  const deletions: RecordChange[] = Array.from(
    { length: 2_000 },
    () => [`o${"a".repeat(24)}`, null],
  );
  const largest: RecordChange = [`o${"b".repeat(24)}`, new Uint8Array(INLINE_BYTES_MAX + 7)];
  const pages = pagesOf([...deletions, largest, largest, ...deletions], 1, NO_HEADS);
  assert.ok(pages.every(({ bytes }) => bytes.length <= 65_536));
  assert.equal(pages.flatMap(({ bytes }) => changesIn(bytes)).length, 4_002);
});

Deno.test("pages: numbers can be read from keys, and places have the page and the head", () => {
  for (const number of [1, 255, 256, 2 ** 32, 2 ** 42]) {
    assert.equal(pageNumber(pageKey(number)), number);
    const place = placeIn(number, 585);
    assert.deepEqual([pageOf(place), headOf(place)], [number, 585]);
  }
  assert.throws(() => pageNumber(["p", "5"]), UnreadableFrame);
});
