/** Records with large values: what a write puts on the disk, and how damage is repaired. */
import assert from "node:assert/strict";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import type { Version } from "../../../lib/dynamo/versions/versions.ts";
import { openStorage } from "../open_storage.ts";
import { onFile } from "../testing/kv_files_under_test.ts";
import { get, put, withCode } from "../testing/storage_under_test.ts";

const BYTES = 200_000;

function version(counter: number, bytes = BYTES): Version {
  const value = new Uint8Array(bytes).fill(counter).toBase64();
  return { value, contentType: "a/b", clock: [], dot: ["a", counter], stampUs: 0 };
}

function recordOf(...siblings: readonly Version[]): StoredRecord {
  return { key: "k", siblings };
}

/** Returns the ids of the chunk sets in the database. The store must be closed. */
async function chunkSets(location: string): Promise<Set<string>> {
  const sets = new Set<string>();
  const kv = await Deno.openKv(location);
  for await (const { key } of kv.list({ prefix: ["c"] })) {
    sets.add((key[1] as Uint8Array).toHex().slice(0, 16));
  }
  kv.close();
  return sets;
}

onFile.test("large values: a write of one sibling leaves the others where they are", async (location) => {
  const siblings = [version(1), version(2), version(3, 10)];
  let store = await openStorage({ location });
  await put(store, recordOf(...siblings));
  await store.close();
  const first = await chunkSets(location);
  assert.equal(first.size, 2);

  // Write once while the record is in the cache, and once after it was read from the disk.
  for (const counter of [4, 5]) {
    store = await openStorage({ location });
    const before = await get(store, "k");
    assert.deepEqual(before, recordOf(...siblings));
    siblings.push(version(counter));
    await put(store, recordOf(...before?.siblings ?? [], version(counter)));
    await store.close();
    const sets = await chunkSets(location);
    assert.equal(sets.size, siblings.length - 1);
    for (const set of first) assert.ok(sets.has(set), "not written again");
  }

  store = await openStorage({ location });
  const [, second] = (await get(store, "k"))?.siblings ?? [];
  await put(store, recordOf(second as Version));
  await store.close();
  assert.equal((await chunkSets(location)).size, 1, "replaced values are removed");
  store = await openStorage({ location });
  assert.deepEqual(await get(store, "k"), recordOf(version(2)));
  await store.close();
});

onFile.test("large values: stores that overlap never refer to a value that one of them removes", async (location) => {
  let store = await openStorage({ location });
  const [one, two] = [version(1), version(2)];
  await put(store, recordOf(one, two));
  await Promise.all([put(store, recordOf(two)), put(store, recordOf(one, two))]);
  await store.close();
  store = await openStorage({ location });
  assert.deepEqual(await get(store, "k"), recordOf(one, two));
  await store.close();
});

onFile.test("large values: a repair of a damaged one writes all of them again", async (location) => {
  let store = await openStorage({ location });
  const siblings = [version(1), version(2)];
  await put(store, recordOf(...siblings));
  await store.close();
  const kv = await Deno.openKv(location);
  const [chunk] = await Array.fromAsync(kv.list<Uint8Array>({ prefix: ["c"] }));
  assert.ok(chunk);
  await kv.set(chunk.key, chunk.value.with(7, 99));
  kv.close();

  store = await openStorage({ location });
  await assert.rejects(get(store, "k"), withCode("unreadable"));
  await put(store, recordOf(...siblings));
  await store.close();
  store = await openStorage({ location });
  assert.deepEqual(await store.load("k", positionOf("k")), recordOf(...siblings));
  await store.close();
});
