/** The log of records under faults: commits that fail or come late, damaged and missing pages, garbage. */
import assert from "node:assert/strict";
import { KvTable } from "../deno_kv/kv_table.ts";
import { type Address, latin1Of } from "../format/record_address.ts";
import { inlineFrame, isIntact } from "../format/record_frame.ts";
import { pageKey } from "./record_pages.ts";
import { FailingDisk } from "../testing/failing_disk.ts";
import { addressAt, damage, frameFor, logBytes, one } from "../testing/frames_under_test.ts";
import { onFile, onKv } from "../testing/kv_files_under_test.ts";

const MIB = 1_048_576;

onKv.test(
  "log: a record can be read between a commit that compacts its page and its callback",
  async (kv, disk) => {
    const { table } = await KvTable.open(kv, 0, 0);
    await table.commit(one(1, 1));
    const found: unknown[] = [];
    disk.onCommit = async (commit) => {
      const result = await commit();
      found.push(await table.get(addressAt(1)).catch((error) => error));
      return result;
    };
    for (let i = 0; i < 20; i++) await table.commit(one(2, i));
    for (const [i, each] of found.entries()) assert.deepEqual(each, frameFor(1, 1), `commit ${i}`);
  },
);

onKv.test(
  "log: records stay readable after a commit whose outcome stays unknown",
  async (kv, disk) => {
    let isConnected = true;
    const flaky = new Proxy(kv, {
      get(_, name) {
        if (name === "get" && !isConnected) {
          return () => Promise.reject(new Error("connection lost"));
        }
        return Reflect.get(kv, name);
      },
    });
    const { table } = await KvTable.open(flaky, 0, 0);
    await table.commit(one(1, 1));
    for (let i = 0; i < 20; i++) {
      isConnected = false;
      disk.onCommit = async (commit) => {
        await commit();
        throw new Error("connection lost");
      };
      await table.commit(one(2, i)).catch(() => {});
      isConnected = true;
    }
    const found = await table.get(addressAt(1)).catch((error) => error);
    assert.deepEqual(found, frameFor(1, 1));
  },
);

onKv.test(
  "log: a commit that was given up on cannot replace a row that was acknowledged later",
  async (kv, disk) => {
    const { table } = await KvTable.open(kv, MIB);
    let late = () => Promise.resolve<unknown>(null);
    disk.onCommit = (commit) => {
      late = commit;
      return Promise.reject(new Error("timed out"));
    };
    await assert.rejects(table.commit(new Map([["mx", new Uint8Array([1])]])));
    disk.onCommit = (commit) => commit();
    await table.commit(new Map([["mx", new Uint8Array([2])], ...one(1, 1)]));
    await late();
    const found = await table.get("mx");
    assert.deepEqual(found, new Uint8Array([2]));
  },
);

onFile.test("log: a second writer cannot replace a row after the first wrote it with a record", async (path) => {
  const [kv, other] = [await Deno.openKv(path), await Deno.openKv(path)];
  const { table } = await KvTable.open(kv, MIB);
  const { table: second } = await KvTable.open(other, MIB);
  await table.commit(new Map([["mx", new Uint8Array([1])], ...one(1, 1)]));
  await second.commit(new Map([["mx", new Uint8Array([2])]])).catch(() => {});
  const found = await table.get("mx");
  kv.close();
  other.close();
  assert.deepEqual(found, new Uint8Array([1]));
});

onFile.test("log: a late commit fails also after the page with its number was removed", async (path) => {
  const disk = new FailingDisk();
  let kv = await disk.openKv(path);
  const { table } = await KvTable.open(kv, MIB, 0);
  await table.commit(one(1, 1));
  let late = () => Promise.resolve<unknown>(null);
  disk.onCommit = (commit) => {
    late = commit;
    return Promise.reject(new Error("timed out"));
  };
  await assert.rejects(table.commit(one(1, 2)));
  disk.onCommit = (commit) => commit();
  await table.commit(new Map([[addressAt(1), null]]));
  for (let i = 0; i < 20; i++) await table.commit(one(2, i));
  await late();
  kv.close();
  kv = await Deno.openKv(path);
  const opened = await KvTable.open(kv, MIB, 0).then(({ table }) => table.get(addressAt(1)))
    .catch((error) => error);
  kv.close();
  assert.equal(opened, null);
});

onKv.test("log: one damaged bit in the heads of the last page costs no other page", async (kv) => {
  const { table } = await KvTable.open(kv, MIB);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  await damage(kv, 3, 20);
  const found = await KvTable.open(kv, MIB).then(({ table }) => table.get(addressAt(1)))
    .catch((error) => error);
  assert.deepEqual(found, frameFor(1, 1));
});

onKv.test("log: the records of the first page are not absent if it is missing", async (kv) => {
  const { table } = await KvTable.open(kv, MIB);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  await kv.delete(pageKey(1));
  const found = await KvTable.open(kv, 0).then(({ table }) => table.get(addressAt(1)));
  assert.notEqual(found, null, "page 2 still says that page 1 had this record");
});

onKv.test("log: an old record is not served if the last page is missing", async (kv) => {
  const { table } = await KvTable.open(kv, MIB);
  await table.commit(one(1, 1));
  await table.commit(one(1, 2));
  await table.commit(new Map([["mx", new Uint8Array([1])]]));
  await kv.delete(pageKey(2));
  const again = await KvTable.open(kv, 0).catch(() => null);
  const found = await again?.table.get(addressAt(1));
  assert.ok(again === null || again.table.version < table.version || !isOld(found));
});

function isOld(found: unknown): boolean {
  return found instanceof Uint8Array && isIntact(addressAt(1), found);
}

onKv.test("log: two damaged pages do not stop the removal of garbage", async (kv) => {
  const { table } = await KvTable.open(kv, 0, 100_000);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  await damage(kv, 1, 20);
  await damage(kv, 2, -1);
  for (let i = 0; i < 300; i++) {
    await table.commit(new Map([[addressAt(4), frameFor(4, i, 10_000)]]));
  }
  const bytes = await logBytes(kv);
  assert.ok(bytes < 400_000, `${bytes} bytes in the log for four records of 10 KB`);
});

onKv.test("log: damaged heads are written again while a copy is left", async (kv) => {
  const first = await KvTable.open(kv, MIB);
  for (const n of [1, 2, 3]) await first.table.commit(one(n, n));
  await damage(kv, 1, 20);
  const { table } = await KvTable.open(kv, 0);
  for (const n of [1, 2, 3]) {
    assert.deepEqual(await table.records.read(addressAt(n), true), frameFor(n, n));
  }
  await table.commit(one(4, 4));
  await damage(kv, 2, -1);
  const found = await KvTable.open(kv, 0).then(({ table }) => table.get(addressAt(3)))
    .catch((error) => error);
  assert.deepEqual(found, frameFor(3, 3));
});

onKv.test("log: it stays small while large records are written too", async (kv) => {
  const { table } = await KvTable.open(kv, 64 * MIB, 0);
  const [cold, hot] = [2_000, 170];
  for (let i = 0; i < cold; i += 200) {
    const numbers = Array.from({ length: 200 }, (_, n) => i + n);
    await table.commit(new Map(numbers.map((n) => [addressAt(n), frameFor(n, 0, 1_000)])));
  }
  const chunk = new Uint8Array(65_536);
  for (let i = 0; i < 150; i++) {
    // The batch that KvWriter builds when large and small writes are waiting: eight chunks, and
    // small writes up to 700 KiB.
    const batch = new Map<Address, Uint8Array>();
    for (let c = 0; c < 8; c++) batch.set(`c12345678${latin1Of([0, 0, 0, c])}`, chunk);
    let room = 700 * 1_024 - 8 * (65_536 + 80) - 80;
    for (let n = 0; n < hot; n++) {
      const made = frameFor(cold + n, i, 1_000);
      if ((room -= made.length + 80) < 0) break;
      batch.set(addressAt(cold + n), made);
    }
    await table.commit(batch);
  }
  const current = table.records.frameBytes;
  const bytes = await logBytes(kv);
  assert.ok(bytes < 4 * current, `${bytes} bytes in the log for ${current}`);
});

onKv.test("log: a commit that compacts stays below Deno KV's 1,000 mutations", async (kv) => {
  const { table } = await KvTable.open(kv, 64 * MIB, 3 * MIB);
  // First write pages with one record each that stays current, and then as many whose records are
  // replaced.
  for (let n = 0; n < 100; n++) {
    await table.commit(new Map([[addressAt(n), frameFor(n, 0, 8_200)]]));
  }
  for (let i = 0; table.records.cacheBytes < 4.7 * MIB; i++) {
    await table.commit(new Map([[addressAt(200), frameFor(200, i, 40_000)]]));
  }
  // KvWriter puts up to 900 mutations in a commit: here chunks that are removed, and four records.
  const batch = new Map<Address, Uint8Array | null>();
  for (let c = 0; c < 896; c++) batch.set(`c12345678${latin1Of([0, 0, c >> 8, c & 255])}`, null);
  for (let n = 300; n < 304; n++) batch.set(addressAt(n), frameFor(n, 0, 40_000));
  const outcome = await table.commit(batch).catch((error) => error);
  assert.equal(outcome, undefined);
});

onKv.test("log: an opening keeps little more in memory than the frames with chunks", async (kv) => {
  const { table } = await KvTable.open(kv, 0);
  const manifest = { set: "12345678", bytes: 9, checksum: 9, chunks: 1 };
  for (let page = 0; page < 200; page++) {
    const large = inlineFrame(addressAt(20 * page), "k", "{}", [manifest]) as Uint8Array;
    const batch = new Map([[addressAt(20 * page), large]]);
    for (let n = 20 * page + 1; n < 20 * page + 14; n++) {
      batch.set(addressAt(n), frameFor(n, 0, 1_000));
    }
    await table.commit(batch);
  }
  const { notable } = await KvTable.open(kv, 0);
  const held = new Set([...notable.values()].map(({ buffer }) => buffer));
  const bytes = [...held].reduce((sum, { byteLength }) => sum + byteLength, 0);
  const needed = [...notable.values()].reduce((sum, { length }) => sum + length, 0);
  assert.ok(bytes < 10 * needed, `${bytes} bytes held for ${needed}, of a log of 2.9 MB`);
});

onKv.test("log: at most two thirds are garbage, also with large commits", async (kv) => {
  const { table } = await KvTable.open(kv, 64 * MIB, 0);
  const [cold, hot] = [8_000, 360];
  for (let i = 0; i < cold; i += 400) {
    const numbers = Array.from({ length: 400 }, (_, n) => i + n);
    await table.commit(new Map(numbers.map((n) => [addressAt(n), frameFor(n, 0, 1_000)])));
  }
  let most = 0;
  for (let i = 0; i < 120; i++) {
    const numbers = Array.from({ length: hot }, (_, n) => cold + n);
    await table.commit(new Map(numbers.map((n) => [addressAt(n), frameFor(n, i, 1_000)])));
    if (i % 5 === 0) most = Math.max(most, await logBytes(kv));
  }
  const current = table.records.frameBytes;
  assert.ok(most < 3 * current, `up to ${most} bytes in the log for ${current}`);
});
