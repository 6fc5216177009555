import assert from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import { openStorage } from "./open_storage.ts";
import { damagedFrameAddress, kvKey, objectAddress } from "./format/record_address.ts";
import type { StorageReport } from "./storage.ts";
import { FailingDisk } from "./testing/failing_disk.ts";
import {
  copyOf,
  damageRecord,
  inDatabase,
  onFile,
  restore,
} from "./testing/kv_files_under_test.ts";
import { get, put, recordFor, withCode, withStore } from "./testing/storage_under_test.ts";

const KEYS = ["first-key", "middle-key", "last-key"];

onFile.test("storage: a damaged record is reported once, and its frame is kept for inspection", async (location) => {
  await withStore({ open: () => openStorage({ location }) }, async (store) => {
    await store.store(recordFor("key-3", "v"), positionOf("key-3"));
  });
  const address = objectAddress("key-3", positionOf("key-3"));
  await inDatabase(location, (kv) => damageRecord(kv, address));
  const reports: StorageReport[] = [];
  const store = await openStorage({ location, report: (report) => reports.push(report) });
  await assert.rejects(store.load("key-3", positionOf("key-3")), withCode("unreadable"));
  assert.deepEqual(reports.map((report) => report.kind), ["record-unreadable"]);
  assert.equal(store.stats().unreadable, 1);
  await store.store(recordFor("key-3", "repaired"), positionOf("key-3"));
  assert.equal(store.stats().unreadable, 0);
  await store.close();
  await inDatabase(
    location,
    async (kv) => assert.equal((await Array.fromAsync(kv.list({ prefix: ["a"] }))).length, 1),
  );
});

/** Writes the files of a crashed store with three keys, with a bit of this key flipped in its WAL. */
async function crashWithFlipIn(key: string, location: string): Promise<Uint8Array> {
  const running = await openStorage({ location: `${location}.running` });
  for (const each of KEYS) await put(running, recordFor(each, "v"));
  const crashed = await copyOf(`${location}.running`);
  await running.close();
  const log = crashed.get("-wal")!;
  log[new TextDecoder("latin1").decode(log).indexOf(key)] ^= 1;
  await restore(location, crashed);
  return log;
}

onFile.test("storage: a damaged write-ahead log stays as it is, until it is set aside with its store", async (location) => {
  const log = await crashWithFlipIn("middle-key", location);
  const onDamage = (reason: string) => Promise.reject(new Error(reason));
  await assert.rejects(openStorage({ location, onDamage }), /write-ahead log is broken/);
  const reports: StorageReport[] = [];
  const store = await openStorage({ location, report: (each) => reports.push(each) });
  await store.close();
  assert.equal(store.count(), 0);
  const [report] = reports;
  assert.ok(report?.kind === "file-set-aside" && report.label === "damaged");
  assert.deepEqual(await Deno.readFile(`${report.movedTo}-wal`), log);
});

onFile.test("storage: a flipped bit in the last commit loses that commit without a warning (hole 12)", async (location) => {
  await crashWithFlipIn("last-key", location);
  const reports: StorageReport[] = [];
  const store = await openStorage({ location, report: (each) => reports.push(each) });
  const records = await Promise.all(KEYS.map((key) => get(store, key)));
  await store.close();
  assert.deepEqual(records.map((record) => record?.key), ["first-key", "middle-key", undefined]);
  assert.deepEqual(reports, []);
});

onFile.test("storage: a scan of the disk says which damaged records a cache still has", async (location) => {
  let kv: Deno.Kv | undefined;
  const open = () =>
    openStorage({ location, openKv: async (path) => kv = await Deno.openKv(path) });
  const record = recordFor("k", "v");
  const position = positionOf("k");
  await withStore({ open }, (store) => store.store(record, position));
  await withStore({ open }, async (store) => {
    assert.deepEqual(await store.load("k", position), record);
    await damageRecord(kv as Deno.Kv, objectAddress("k", position));
    assert.deepEqual((await store.scan({ limit: 10 })).unreadable, []);
    const { records, unreadable } = await store.scan({ limit: 10, fromDisk: true });
    assert.deepEqual([records, unreadable.map(({ key }) => key)], [[], ["k"]]);
    assert.equal(unreadable[0]?.isCached, true);
    await store.store(await store.load("k", position) as StoredRecord, position);
  });
  await withStore({ open }, async (store) => {
    assert.deepEqual(await store.load("k", position), record);
  });
});

onFile.test("storage: an acknowledged record is there although the connection failed twice", async (location) => {
  const disk = new FailingDisk();
  const store = await openStorage({ location, openKv: disk.openKv });
  let late = () => Promise.resolve<unknown>(null);
  disk.onCommit = (commit) => {
    late = commit;
    return Promise.reject(new Error("timed out"));
  };
  await assert.rejects(put(store, recordFor("given up", "v")));
  disk.onCommit = async (commit) => {
    await late();
    await commit();
    throw new Error("timed out");
  };
  const isAcknowledged = await put(store, recordFor("k", "v")).then(() => true, () => false);
  await store.close();
  const again = await openStorage({ location });
  const found = await get(again, "k");
  await again.close();
  assert.ok(!isAcknowledged || found !== null, "acknowledged, and lost after a restart");
});

onFile.test("storage: a database of another program is refused, not set aside", async (location) => {
  await inDatabase(location, (kv) => kv.set(["p", "alice"], { name: "Alice" }));
  const outcome = await openStorage({ location }).then(
    (store) => store.close(),
    (error) => error.code,
  );
  assert.equal(outcome, "cannot-open");
});

onFile.test("storage: a damaged frame that is kept for inspection outlives compaction", async (location) => {
  const address = objectAddress("bad", positionOf("bad"));
  const kept = async () => {
    let value: unknown;
    await inDatabase(location, async (kv) => {
      value = (await kv.get(kvKey(damagedFrameAddress(address)))).value;
    });
    return value;
  };
  let store = await openStorage({ location });
  await store.store(recordFor("bad", "v"), positionOf("bad"));
  await store.close();
  await inDatabase(location, (kv) => damageRecord(kv, address));
  store = await openStorage({ location });
  await store.close();
  const before = await kept();
  store = await openStorage({ location });
  const hot = Array.from({ length: 50 }, (_, n) => `hot-${n}`);
  for (let i = 0; i < 50; i++) {
    const text = `${i}`.padEnd(5_000);
    await Promise.all(hot.map((key) => store.store(recordFor(key, text), positionOf(key))));
  }
  await store.close();
  store = await openStorage({ location });
  await store.close();
  assert.ok(before instanceof Uint8Array);
  assert.deepEqual(await kept(), before);
});

onFile.test("storage: a record that was repaired during a scan does not stay unreadable", async (location) => {
  const position = positionOf("k");
  let store = await openStorage({ location });
  await store.store(recordFor("k", "v".repeat(100_000)), position);
  await store.close();
  await inDatabase(location, async (kv) => {
    for await (const { key, value } of kv.list<Uint8Array>({ prefix: ["c"] })) {
      await kv.set(key, value.with(0, 0));
    }
  });
  const disk = new FailingDisk();
  store = await openStorage({ location, openKv: disk.openKv });
  disk.afterGet = async ([entry]) => {
    if (entry?.key[0] !== "c") return;
    disk.afterGet = () => Promise.resolve();
    await store.store(recordFor("k", "repaired"), position);
  };
  await store.scan({ limit: 10, fromDisk: true });
  const { unreadable } = store.stats();
  await store.close();
  assert.equal(unreadable, 0);
});

onFile.test("storage: it knows the keys of lost records after a restart, until they change", async (location) => {
  const open = () => openStorage({ location });
  const mark = (key: string): StoredRecord => ({ key, siblings: [], isLost: true });
  await withStore({ open }, async (store) => {
    for (const key of ["a", "b", "c"]) await store.store(mark(key), positionOf(key));
    // These records fill a key list, so the next opening does not read their pages.
    const keys = Array.from({ length: 2_000 }, (_, i) => `k${i}`);
    await Promise.all(keys.map((key) => store.store(recordFor(key, "v"), positionOf(key))));
    await store.store(recordFor("b", "v"), positionOf("b"));
    await store.delete("c", positionOf("c"));
    assert.deepEqual([...store.lostKeys], ["a"]);
  });
  await withStore({ open }, async (store) => {
    assert.deepEqual([...store.lostKeys], ["a"]);
    assert.deepEqual(await store.load("a", positionOf("a")), mark("a"));
  });
});

onFile.test("storage: the delete of an absent key reaches the disk, so it can serve as a probe", async (location) => {
  const disk = new FailingDisk();
  await withStore({ open: () => openStorage({ location, openKv: disk.openKv }) }, async (store) => {
    disk.onCommit = () => Promise.reject(new Error("no disk"));
    for (const key of ["a", "b"]) {
      await assert.rejects(store.delete(key, positionOf(key)), withCode("io"));
    }
  });
});
