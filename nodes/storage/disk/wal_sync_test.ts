/** Runs the code for macOS, where SQLite's own fsync leaves a commit in the drive's cache. */
import { deepEqual, equal, rejects } from "node:assert/strict";
import { replacing } from "../../../cli/admin/backup/members_under_test.ts";
import { until } from "../../../tests/support/until.ts";
import { behaveAsOn } from "../../system/operating_system.ts";
import { openStorage } from "../open_storage.ts";
import { onFile } from "../testing/kv_files_under_test.ts";
import { get, put, recordFor } from "../testing/storage_under_test.ts";

const { sync } = Deno.FsFile.prototype;

/** Calls `before` with the inode of each file that is about to be synced. */
function onSync(before: (inode: number | null) => unknown): Disposable {
  return replacing(Deno.FsFile.prototype, "sync", async function (this: Deno.FsFile) {
    await before(this.statSync().ino);
    await sync.call(this);
  });
}

for (const [system, syncs] of [["darwin", 1], ["linux", 0]] as const) {
  onFile.test(`${system}: a commit syncs the WAL ${syncs} more times, and no other file`, async (location) => {
    using _system = behaveAsOn(system);
    const store = await openStorage({ location });
    const wal = Deno.statSync(`${location}-wal`).ino;
    const synced: unknown[] = [];
    using _sync = onSync((inode) => {
      synced.push([inode, Deno.readTextFileSync(`${location}-wal`).includes("the-key")]);
    });
    await put(store, recordFor("the-key", "v")).finally(() => store.close());
    deepEqual(synced, Array(syncs).fill([wal, true]));
  });
}

onFile.test("macOS: a write is acknowledged only after a sync that succeeds", async (location) => {
  using _system = behaveAsOn("darwin");
  const store = await openStorage({ location });
  try {
    {
      const failure = Promise.withResolvers<never>();
      let isSyncing = false;
      using _sync = onSync(() => {
        isSyncing = true;
        return failure.promise;
      });
      const writing = put(store, recordFor("first", "v"));
      await until("the sync has begun", () => isSyncing);
      equal(await get(store, "first"), null);
      failure.reject(new Error("Input/output error"));
      await rejects(writing, { code: "io" });
    }
    await put(store, recordFor("second", "v"));
    deepEqual([store.count(), store.failure], [2, null]);
  } finally {
    await store.close();
  }
});
