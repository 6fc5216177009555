import assert from "node:assert/strict";
import * as fc from "fast-check";
import { KvTable } from "./kv_table.ts";
import { type Address, kvKey, OBJECTS_END } from "../format/record_address.ts";
import { isIntact } from "../format/record_frame.ts";
import { changesIn, pageKey } from "../log/record_pages.ts";
import { addressAt, frameFor } from "../testing/frames_under_test.ts";
import { flipped, onFile, withFile } from "../testing/kv_files_under_test.ts";
import { withCode } from "../testing/storage_under_test.ts";

/** The log may keep no garbage, so that each commit compacts it. */
const NO_GARBAGE = 0;
const MIB = 1_048_576;

async function pagesIn(kv: Deno.Kv): Promise<Uint8Array[]> {
  return await Array.fromAsync(kv.list<Uint8Array>({ prefix: ["p"] }), ({ value }) => value);
}

Deno.test("table: records agree with a map during compaction, and after each opening", async () => {
  const change = fc.record({
    number: fc.integer({ min: 0, max: 60 }),
    value: fc.option(fc.integer({ min: 0, max: 255 })),
  });
  const commit = fc.array(change, { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(
      fc.array(commit, { maxLength: 60 }),
      fc.array(fc.nat(59)),
      fc.constantFrom(NO_GARBAGE, MIB),
      fc.constantFrom(0, 2_000, MIB),
      (commits, openings, garbageMin, cacheBytesMax) =>
        withFile(async (path) => {
          const model = new Map<Address, Uint8Array>();
          let kv = await Deno.openKv(path);
          let { table } = await KvTable.open(kv, cacheBytesMax, garbageMin);
          for (const [i, changes] of commits.entries()) {
            const batch = new Map<Address, Uint8Array | null>();
            for (const { number, value } of changes) {
              batch.set(addressAt(number), value === null ? null : frameFor(number, value, value));
            }
            await table.commit(batch);
            for (const [address, value] of batch) {
              if (value === null) model.delete(address);
              else model.set(address, value);
            }
            if (openings.includes(i)) {
              const { version } = table;
              kv.close();
              kv = await Deno.openKv(path);
              ({ table } = await KvTable.open(kv, cacheBytesMax, garbageMin));
              assert.equal(table.version, version);
            }
            if (i % 5 === 0) await compare(table, model);
          }
          await compare(table, model);
          kv.close();
        }),
    ),
    { numRuns: 25 },
  );
});

async function compare(table: KvTable, model: ReadonlyMap<Address, Uint8Array>): Promise<void> {
  const addresses = table.records.from("o", OBJECTS_END, Infinity);
  assert.deepEqual(addresses, [...model.keys()].sort());
  for (const address of addresses) {
    assert.deepEqual(await table.get(address), model.get(address));
    assert.deepEqual(await table.records.read(address, true), model.get(address));
  }
  assert.equal(await table.get(addressAt(61)), null);
}

onFile.test("table: garbage stays below half of the log, also when most records never change", async (path) => {
  const kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, MIB, NO_GARBAGE);
  const last = new Map<Address, Uint8Array>();
  const write = async (numbers: readonly number[], value: number) => {
    const batch = new Map(numbers.map((n) => [addressAt(n), frameFor(n, value, 300)]));
    await table.commit(batch);
    for (const [address, frame] of batch) last.set(address, frame);
  };
  for (let i = 0; i < 60; i++) await write(Array.from({ length: 20 }, (_, n) => i * 20 + n), 0);
  const before = sizeOf(await pagesIn(kv));
  for (let i = 0; i < 400; i++) await write([i % 10, 600, 601, 602], i);
  const after = sizeOf(await pagesIn(kv));
  assert.ok(after < 2.5 * before, `${before} bytes of records, ${after} after the writes`);
  for (const [address, frame] of last) assert.deepEqual(await table.get(address), frame);
  kv.close();
});

onFile.test("table: garbage of commits of any size is removed, and none exceeds Deno KV's limit", async (path) => {
  const kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 64 * MIB, NO_GARBAGE);
  for (const [records, length] of [[1, 30_000], [13, 30_000], [900, 300], [60, 6_500]] as const) {
    const numbers = Array.from({ length: records }, (_, n) => n);
    for (let i = 0; i < 60; i++) {
      await table.commit(new Map(numbers.map((n) => [addressAt(n), frameFor(n, i, length)])));
    }
    const current = table.records.frameBytes;
    const size = sizeOf(await pagesIn(kv));
    assert.ok(
      size < 4 * current,
      `${records} records of ${length}: ${size} for ${current} bytes`,
    );
  }
  kv.close();
});

function sizeOf(pages: readonly Uint8Array[]): number {
  return pages.reduce((sum, page) => sum + page.length, 0);
}

onFile.test("table: a deleted record stays deleted after its pages were removed", async (path) => {
  let kv = await Deno.openKv(path);
  let { table } = await KvTable.open(kv, MIB, NO_GARBAGE);
  await table.commit(new Map([[addressAt(1), frameFor(1, 1)], [addressAt(2), frameFor(2, 1)]]));
  await table.commit(new Map([[addressAt(1), null]]));
  for (let i = 0; i < 30; i++) {
    await table.commit(new Map([[addressAt(3), frameFor(3, i)]]));
    kv.close();
    kv = await Deno.openKv(path);
    ({ table } = await KvTable.open(kv, MIB, NO_GARBAGE));
    assert.equal(await table.get(addressAt(1)), null);
    assert.deepEqual(await table.get(addressAt(2)), frameFor(2, 1));
  }
  const heads = (await pagesIn(kv)).flatMap(changesIn);
  assert.ok(heads.every(([address]) => address !== addressAt(1)), "the deletion is forgotten");
  kv.close();
});

onFile.test("table: a damaged record stays damaged through compaction, and costs no other one", async (path) => {
  let kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 0, NO_GARBAGE);
  await table.commit(new Map([1, 2, 3].map((n) => [addressAt(n), frameFor(n, n)])));
  const { value } = await kv.get<Uint8Array>(pageKey(1));
  await kv.set(pageKey(1), flipped(value as Uint8Array));
  for (let i = 0; i < 30; i++) await table.commit(new Map([[addressAt(9), frameFor(9, i)]]));
  assert.equal((await kv.get(pageKey(1))).value, null);
  kv.close();
  kv = await Deno.openKv(path);
  const again = await KvTable.open(kv, MIB, NO_GARBAGE);
  assert.deepEqual([...again.notable.keys()], [addressAt(3)]);
  assert.deepEqual(await again.table.get(addressAt(1)), frameFor(1, 1));
  const damaged = await again.table.get(addressAt(3));
  assert.ok(damaged instanceof Uint8Array && !isIntact(addressAt(3), damaged));
  kv.close();
});

onFile.test("table: a missing page costs its records and no other ones", async (path) => {
  let kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 0);
  for (const n of [1, 2, 3]) await table.commit(new Map([[addressAt(n), frameFor(n, n)]]));
  const isLost = async (n: number) => {
    const found = await table.get(addressAt(n));
    return found instanceof Uint8Array && !isIntact(addressAt(n), found);
  };
  for (const n of [2, 3]) {
    assert.equal(await isLost(n), false);
    const { value } = await kv.get(pageKey(n));
    await kv.delete(pageKey(n));
    assert.equal(await isLost(n), true, `page ${n}`);
    await kv.set(pageKey(n), value);
  }
  await kv.delete(pageKey(2));
  kv.close();
  kv = await Deno.openKv(path);
  const again = await KvTable.open(kv, 0);
  assert.deepEqual([...again.notable.keys()], [addressAt(2)]);
  assert.deepEqual(await again.table.get(addressAt(1)), frameFor(1, 1));
  // If the copy of a damaged page's heads in the next page is damaged too, the page's keys are
  // unknown.
  await kv.set(pageKey(3), new Uint8Array(20));
  await assert.rejects(KvTable.open(kv, 0), /page 2 of its log is damaged/);
  kv.close();
});

onFile.test("table: rows change with records, and are listed in order", async (path) => {
  const kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 0);
  const value = new Uint8Array([1]);
  await table.commit(new Map([["hb", value], [addressAt(1), frameFor(1, 1)], ["ha", value]]));
  await table.commit(new Map([["mx", value], ["hc", value], ["hb", null]]));
  const listed = async (rows: AsyncIterable<{ address: Address }>) =>
    await Array.fromAsync(rows, ({ address }) => address);
  assert.deepEqual(await listed(table.rows("h")), ["ha", "hc"]);
  assert.deepEqual(await listed(table.rowsFrom("hb", "hz", 1)), ["hc"]);
  assert.deepEqual((await kv.get(kvKey("mx"))).value, value);
  assert.deepEqual(await table.getRows(["ha", "hb"]), [value, null]);
  kv.close();
});

Deno.test("table: a second writer of the same database is refused before it overwrites", async () => {
  for (const address of [addressAt(1), "mx"]) {
    await withFile(async (path) => {
      const [kv, other] = [await Deno.openKv(path), await Deno.openKv(path)];
      const { table } = await KvTable.open(kv, MIB);
      const { table: second } = await KvTable.open(other, MIB);
      await table.commit(new Map([[address, frameFor(1, 1)]]));
      const theirs = new Map([[address, frameFor(1, 2)]]);
      await assert.rejects(second.commit(theirs), withCode("in-use"));
      await assert.rejects(second.commit(theirs), withCode("in-use"));
      await table.commit(new Map([[addressAt(3), frameFor(3, 3)]]));
      assert.deepEqual(await table.get(address), frameFor(1, 1));
      kv.close();
      other.close();
    });
  }
});

Deno.test("table: a commit that may have happened never fails as if the disk were full", async () => {
  const quota = () => Promise.reject(new Error("quota exceeded"));
  for (const isMarkReadable of [true, false]) {
    await withFile(async (path) => {
      const kv = await Deno.openKv(path);
      const { table } = await KvTable.open(kv, MIB);
      // The commit happens, but its answer is lost, and the service refuses the client's retry.
      const atomic = kv.atomic();
      const commit = atomic.commit.bind(atomic);
      atomic.commit = () => commit().then(quota);
      kv.atomic = () => atomic;
      if (!isMarkReadable) kv.get = quota;
      const committed = table.commit([[addressAt(1), frameFor(1, 1, 1)]]);
      await (isMarkReadable ? committed : assert.rejects(committed, withCode("io")));
      assert.equal(table.isIndeterminate, !isMarkReadable);
      kv.close();
    });
  }
});
