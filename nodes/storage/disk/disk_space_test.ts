/** A store on a disk that fills up, and the space that it gives back. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import { bytesOnDisk, fileSize } from "./kv_file.ts";
import { KvStorage } from "../kv_storage.ts";
import { openStorage, type OpenStorageOptions } from "../open_storage.ts";
import { FailingDisk } from "../testing/failing_disk.ts";
import { withFile } from "../testing/kv_files_under_test.ts";
import { get, put, recordFor, withCode } from "../testing/storage_under_test.ts";

const MIB = 1_048_576;

async function open(options: OpenStorageOptions): Promise<KvStorage> {
  const store = await openStorage(options);
  assert.ok(store instanceof KvStorage);
  return store;
}

function tombstone(key: string): StoredRecord {
  return { key, siblings: recordFor(key, "").siblings.map((each) => ({ ...each, value: null })) };
}

/** Returns a gauge for a disk of this size that holds nothing but the store's directory. */
function diskOf(total: number): NonNullable<OpenStorageOptions["diskGauge"]> {
  return (directory) => {
    const sizes = [...Deno.readDirSync(directory)].map(({ name }) =>
      fileSize(`${directory}/${name}`)
    );
    return { total, free: sizes.reduce((free, size) => free - size, total) };
  };
}

/**
 * Runs the upkeep until it treats the store as quiet. Its first round still finds the store busy.
 */
async function rest(store: KvStorage): Promise<void> {
  await store.upkeep.round();
  await store.upkeep.round();
}

for (const bytes of [2_000, 100_000]) {
  Deno.test(`space: a disk full of values of ${bytes} bytes takes deletes, and then puts again`, async () => {
    await withFile(async (location) => {
      const reports: string[] = [];
      const diskGauge = diskOf(12 * MIB);
      const options = { location, diskGauge, report: () => void reports.push("report") };
      let store = await open(options);
      const record = (key: string) => recordFor(key, key.padEnd(bytes));
      const keys: string[] = [];
      for (let batch = 0; store.failure === null; batch++) {
        const next = Array.from({ length: 200_000 / bytes }, (_, i) => `${batch}-${i}`);
        await Promise.allSettled(
          next.map((key) => put(store, record(key)).then(() => keys.push(key))),
        );
        assert.ok((diskGauge(dirname(location))?.free ?? 0) > 0, "it stops before the disk's end");
      }
      assert.ok(keys.length * bytes > 5 * MIB, `only ${keys.length} values fit`);
      await store.close();

      // Another program takes the space that the store's clean close has freed.
      const filler = `${location}.other`;
      await Deno.writeFile(filler, new Uint8Array(diskGauge(dirname(location))?.free ?? 0));
      reports.length = 0;
      store = await open(options);
      assert.match(store.failure ?? "", /disk is full/);
      for (let i = 0; i < 20; i++) await assert.rejects(put(store, record("x")), withCode("full"));
      assert.equal(await get(store, "x"), null);
      assert.equal(reports.length, 1);
      await store.writeMeta("membership", 1);
      await Promise.all(keys.splice(keys.length / 2).map((key) => put(store, tombstone(key))));
      await rest(store);
      assert.equal(store.failure, null);
      await put(store, record("x"));
      for (const key of keys) assert.deepEqual(await get(store, key), record(key));
      await store.close();
    });
  });
}

Deno.test("space: on a disk that another program has filled, only deletes and starts use the reserve", async () => {
  await withFile(async (location) => {
    const disk = new FailingDisk();
    const reserve = () => fileSize(`${location}.reserve`);
    // The store cannot measure its disk, as when it lacks the permission for `statfs`.
    const options = { location, openKv: disk.openKv, diskGauge: () => null };
    /** Makes commits fail as on a full disk, until the store shrinks its reserve. */
    const fill = (before = reserve()) => {
      disk.onCommit = (commit) =>
        reserve() < before ? commit() : Promise.reject(new Error("database or disk is full"));
    };
    const store = await open(options);
    await put(store, recordFor("k", "v"));
    fill();
    const [putting, deleting] = [put(store, recordFor("x", "v")), put(store, tombstone("k"))];
    await assert.rejects(putting, withCode("full"));
    await deleting;
    await store.close();
    fill();
    const again = await open(options);
    assert.deepEqual([await get(again, "k"), await get(again, "x")], [tombstone("k"), null]);
    assert.equal(reserve(), MIB, "the reserve is filled again");
    await again.close();
  });
});

for (const [bytes, canShrink] of [[2_000, true], [500_000, true], [500_000, false]] as const) {
  const file = canShrink ? "a new file" : "a file made without incremental vacuum";
  Deno.test(`space: ${file} shrinks when values of ${bytes} bytes are deleted`, async () => {
    await withFile(async (location) => {
      let store = await open({ location });
      const keys = Array.from({ length: 6_000_000 / bytes }, (_, i) => `k${i}`);
      const kept = recordFor("kept", "k".repeat(bytes));
      await Promise.all(keys.map((key) => put(store, recordFor(key, "v".repeat(bytes)))));
      await put(store, kept);
      if (!canShrink) {
        const { dataId, writes } = store;
        await store.close();
        const database = new DatabaseSync(location);
        database.exec("PRAGMA auto_vacuum = NONE; VACUUM");
        database.close();
        store = await open({ location });
        assert.deepEqual(
          [store.dataId, store.incarnation, store.opening.writes],
          [dataId, 2, writes],
        );
      }
      await Promise.all(keys.map((key) => store.delete(key, positionOf(key))));
      await rest(store);
      const left = bytesOnDisk(location) + fileSize(`${location}.reserve`);
      assert.ok(left < 3.5 * MIB, `${left} bytes are left`);
      await store.close();
      store = await open({ location });
      assert.deepEqual([store.count(), await get(store, "kept")], [1, kept]);
      await store.close();
    });
  });
}
