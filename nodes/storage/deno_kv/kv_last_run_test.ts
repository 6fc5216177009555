/**
 * Tests the record of when a node last ran: it survives a restart, changes nothing else, and never
 * delays the store.
 */
import { deepEqual, equal, ok } from "node:assert/strict";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { kvKey, metaAddress } from "../format/record_address.ts";
import { openStorage } from "../open_storage.ts";
import type { LastRun, RecordStore } from "../storage.ts";
import { FailingDisk } from "../testing/failing_disk.ts";
import { inDatabase, onFile } from "../testing/kv_files_under_test.ts";
import { recordFor } from "../testing/storage_under_test.ts";

const RUN: LastRun = { atMs: 1_800_000_000_000, timeline: 0, restored: null };

async function opened(
  location: string,
  use?: (store: RecordStore) => unknown,
): Promise<RecordStore> {
  const store = await openStorage({ location });
  await use?.(store);
  await store.close();
  return store;
}

onFile.test("last run: it outlasts openings, and is no write of the disk", async (location) => {
  let writes = 0;
  const first = await opened(location, async (store) => {
    ({ writes } = store);
    await store.saveLastRun?.(RUN);
    equal(store.writes, writes);
  });
  equal(first.lastRun, null);
  equal((await opened(location)).opening.writes, writes);
  deepEqual((await opened(location)).lastRun, RUN);
});

onFile.test("last run: it is unknown after a release that does not record it", async (location) => {
  await opened(location, async (store) => {
    await store.saveLastRun?.(RUN);
    // Imitate an opening by release 0.5.0, which draws a new boot number and keeps the fields that
    // it does not know.
    const identity = await store.readMeta("identity") as { bootNumber: number };
    await store.writeMeta("identity", { ...identity, bootNumber: identity.bootNumber + 1 });
  });
  for (const opening of ["first", "second"]) equal((await opened(location)).lastRun, null, opening);
});

onFile.test("last run: a damaged record is unknown", async (location) => {
  await opened(location, (store) => store.saveLastRun?.({ ...RUN, atMs: 1e18 }));
  equal((await opened(location)).lastRun, null);
  await inDatabase(location, (kv) => kv.set(kvKey(metaAddress("last-run")), new Uint8Array(40)));
  equal((await opened(location)).lastRun, null);
});

onFile.test("last run: a disk that fails or hangs keeps the earlier one", async (location) => {
  const disk = new FailingDisk();
  const store = await openStorage({ location, openKv: disk.openKv });
  await store.saveLastRun?.(RUN);
  for (const message of ["database or disk is full", "disk I/O error"]) {
    disk.onCommit = () => Promise.reject(new Error(message));
    await store.saveLastRun?.({ ...RUN, atMs: 1 });
  }
  disk.onCommit = (commit) => commit();
  await store.store(recordFor("key", "value"), positionOf("key"));
  const hangs = Promise.withResolvers<void>();
  disk.onCommit = () => new Promise(() => hangs.resolve());
  void store.saveLastRun?.({ ...RUN, atMs: 2 });
  await hangs.promise;
  await store.close();
  const again = await opened(location);
  deepEqual(again.lastRun, RUN);
  ok(again.count() === 1);
});
