import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { openStorage } from "../open_storage.ts";
import { withFile } from "../testing/kv_files_under_test.ts";
import { type ConformingStore, put, recordFor, withStore } from "../testing/storage_under_test.ts";
import { checkFile } from "./kv_check.ts";
import { bytesOnDisk, exists } from "./kv_file.ts";

const PAGE_BYTES = 4_096;

type Write = (store: ConformingStore, key: string) => Promise<void>;

/** Makes `count` writes at once. */
function fill(location: string, count: number, write: Write): Promise<void> {
  return withStore({ open: () => openStorage({ location }) }, async (store) => {
    await Promise.all(Array.from({ length: count }, (_, i) => write(store, `k${i}`)));
  });
}

function recordsOf(bytes: number): Write {
  return (store, key) => put(store, recordFor(key, "v".repeat(bytes)));
}

function bytesRead(): number {
  return Number(/rchar: (\d+)/.exec(Deno.readTextFileSync("/proc/self/io"))?.[1]);
}

Deno.test("check: a start reads the file once", { ignore: !exists("/proc/self/io") }, async () => {
  // Each file is larger than SQLite's cache. Small rows, such as a single client's commits create,
  // are the most costly to check.
  const smallRows: Write = (store, key) => store.writeMeta(key, "v".repeat(3_000));
  const shapes = [[1_000, smallRows], [6_000, recordsOf(600)], [4, recordsOf(1_000_000)]] as const;
  for (const [count, write] of shapes) {
    await withFile(async (location) => {
      await fill(location, count, write);
      const before = bytesRead();
      await withStore({ open: () => openStorage({ location }) }, () => {
        // A little more than the file's size is read, because the key lists are read again to fill
        // the index.
        const times = (bytesRead() - before) / bytesOnDisk(location);
        assert.ok(times < 1.2, `the file of ${count} writes was read ${times} times`);
        return Promise.resolve();
      });
    });
  }
});

Deno.test("check: a wiped page of any tree, and a page that two rows use, are damage", async () => {
  await withFile(async (location) => {
    await fill(location, 4, recordsOf(100_000));
    assert.deepEqual(checkFile(location), { damage: null, isSuspect: false });
    const database = new DatabaseSync(location);
    const pagesWhere = (condition: string) =>
      database.prepare(`SELECT pageno FROM dbstat WHERE ${condition}`).all()
        .map(({ pageno }) => Number(pageno));
    const [first = 0, second = 0] = pagesWhere("path LIKE '%+000003'");
    const wiped = [first, ...pagesWhere("pagetype != 'overflow'")];
    const [leaf = 0] = pagesWhere("name = 'kv' AND pagetype = 'leaf' ORDER BY path DESC");
    database.close();
    const sound = await Deno.readFile(location);
    const damageAfter = (page: number, change: (bytes: Buffer) => void) => {
      const bytes = Buffer.from(sound);
      change(bytes.subarray((page - 1) * PAGE_BYTES, page * PAGE_BYTES));
      Deno.writeFileSync(location, bytes);
      return checkFile(location).damage;
    };
    for (const page of wiped) {
      for (const byte of [0, 255]) {
        assert.ok(damageAfter(page, (b) => b.fill(byte)), `page ${page}`);
      }
    }
    assert.ok(damageAfter(first, (bytes) => bytes.writeUint32BE(second)));

    // These bytes say where a page's free space ends. A new row goes to the last leaf.
    assert.equal(damageAfter(leaf, (bytes) => bytes.writeUint16BE(0xfff0, 5)), null);
    await assert.rejects(fill(location, 1, recordsOf(10)), /malformed/);
    assert.match(String(checkFile(location).damage), /free space/);
  });
});
