import assert from "node:assert/strict";
import { SeededRandom } from "../../../lib/random/seeded.ts";
import { MARK_KEY } from "./commit_mark.ts";
import { type Change, KvTable } from "../deno_kv/kv_table.ts";
import type { Address } from "../format/record_address.ts";
import { inlineFrame, isIntact } from "../format/record_frame.ts";
import { pageKey } from "./record_pages.ts";
import { FailingDisk } from "../testing/failing_disk.ts";
import { addressAt, frameFor, logBytes, one } from "../testing/frames_under_test.ts";
import { flipped, withFile } from "../testing/kv_files_under_test.ts";

const CACHE_BYTES = 64 * 1_048_576;
const RECORDS = 6_000;

function onDisk(name: string, body: (kv: Deno.Kv, disk: FailingDisk) => Promise<void>): void {
  Deno.test(`key lists: ${name}`, () =>
    withFile(async (path) => {
      const disk = new FailingDisk();
      using kv = await disk.openKv(path);
      await body(kv, disk);
    }));
}

/** Writes pages of 100 records each. */
async function fill(kv: Deno.Kv, first = 0, count = RECORDS): Promise<void> {
  const { table } = await KvTable.open(kv, 0);
  for (let at = first; at < first + count; at += 100) {
    await table.commit(Array.from({ length: 100 }, (_, i) => [...one(at + i, 0)]).flat());
  }
}

/**
 * Opens the log, and returns the share of it that was read. Asserts that all records of {@link
 * fill} are found.
 */
async function shareRead(kv: Deno.Kv): Promise<number> {
  const { table } = await KvTable.open(kv, CACHE_BYTES);
  const share = table.records.cacheBytes / await logBytes(kv);
  for (let n = 0; n < RECORDS; n++) assert.deepEqual(await table.get(addressAt(n)), frameFor(n, 0));
  return share;
}

const listsIn = (kv: Deno.Kv) => Array.fromAsync(kv.list<Uint8Array>({ prefix: ["k"] }));

function chunkedFor(number: number): Uint8Array {
  const manifest = { set: "12345678", bytes: 9, checksum: 9, chunks: 1 };
  return inlineFrame(addressAt(number), "k", "{}", [manifest]) as Uint8Array;
}

onDisk("an opening reads only the last pages", async (kv) => {
  await fill(kv);
  assert.ok(await shareRead(kv) < 0.15);
});

onDisk("missing and damaged ones cost no record, and are made again", async (kv) => {
  await fill(kv);
  for (const [i, { key, value }] of (await listsIn(kv)).entries()) {
    if (i % 3 === 0) await kv.delete(key);
    if (i % 3 === 1) await kv.set(key, flipped(value));
  }
  assert.ok(await shareRead(kv) > 0.6);
  await fill(kv, RECORDS, 300);
  assert.ok(await shareRead(kv) < 0.15);
});

onDisk("a record of a missing page is unreadable, not absent", async (kv) => {
  await fill(kv);
  await kv.delete(pageKey(1));
  const { table } = await KvTable.open(kv, CACHE_BYTES);
  const frame = await table.records.read(addressAt(0));
  assert.ok(frame !== null && !isIntact(addressAt(0), frame));
});

onDisk("an old one does not describe new pages that have the same numbers", async (kv) => {
  await fill(kv, RECORDS);
  await kv.delete(MARK_KEY);
  for (let page = 1; page <= RECORDS / 100; page++) await kv.delete(pageKey(page));
  await fill(kv);
  await shareRead(kv);
});

onDisk(
  "openings agree with a Map after deletes, compaction and failed commits",
  async (kv, disk) => {
    const random = SeededRandom.from("key lists");
    const model = new Map<Address, Uint8Array | null>();
    const chunked = new WeakSet<Uint8Array>();
    const change = (): Change => {
      const [number, chance] = [random.uint32() % 1_500, random.float()];
      if (chance < 0.2) return [addressAt(number), null];
      const frame = chance < 0.205 ? chunkedFor(number) : frameFor(number, random.uint32());
      if (chance < 0.205) chunked.add(frame);
      return [addressAt(number), frame];
    };
    disk.onCommit = (commit) =>
      random.float() < 0.1 ? Promise.reject(new Error("failed")) : commit();
    for (let opening = 0; opening < 20; opening++) {
      const { table, notable } = await KvTable.open(kv, CACHE_BYTES, 0);
      for (const [address, frame] of model) assert.deepEqual(await table.get(address), frame);
      assert.deepEqual(
        notable,
        new Map([...model].filter(([, frame]) => frame && chunked.has(frame))),
      );
      for (let commit = 0; commit < 20; commit++) {
        const changes = Array.from({ length: random.uint32() % 200 }, change);
        await table.commit(changes).then(
          () => changes.forEach((each) => model.set(...each)),
          () => {},
        );
      }
    }
    const { length } = await listsIn(kv);
    assert.ok(length > 0 && length < 8, `${length} lists are left`);
  },
);
