/** Group commit: values of every size share commits. The tests count commits, not time. */
import assert from "node:assert/strict";
import type { KvStorage } from "../kv_storage.ts";
import { openStorage } from "../open_storage.ts";
import type { RecordStore } from "../storage.ts";
import { inDatabase, withFile } from "../testing/kv_files_under_test.ts";
import { get, put, recordFor } from "../testing/storage_under_test.ts";

/** Runs `use` on a new store. After the store has closed, no chunk set may be listed as unreferenced. */
function withStore(use: (store: RecordStore) => Promise<void>): Promise<void> {
  return withFile(async (location) => {
    const store = await openStorage({ location }) as KvStorage;
    // Stop the upkeep, whose timed commits would disturb the count.
    store.upkeep.stop();
    await use(store).finally(() => store.close());
    await inDatabase(location, async (kv) => {
      assert.deepEqual(await Array.fromAsync(kv.list({ prefix: ["w"] })), []);
    });
  });
}

Deno.test("writer: commits are full, whatever the size of the values", async () => {
  for (const bytes of [12_285, 12_286, 65_536, 65_537, 340_000, 530_000, 1_048_576]) {
    await withStore(async (store) => {
      const keys = Array.from({ length: Math.ceil(4e6 / bytes) }, (_, i) => `key-${i}`);
      const value = "v".repeat(bytes);
      const before = store.stats().commits;
      await Promise.all(keys.map((key) => put(store, recordFor(key, value))));
      const { commits, recordBytes } = store.stats();
      const needed = Math.ceil(recordBytes / 600_000);
      assert.ok(commits - before <= needed, `${commits - before} commits for ${bytes} bytes`);
    });
  }
});

Deno.test("writer: an overwrite of a value in chunks takes one commit", async () => {
  await withStore(async (store) => {
    const before = store.stats().commits;
    for (let i = 0; i < 10; i++) {
      await put(store, recordFor("k", String(i).repeat(100_000)));
      // A client's next put arrives only after the writer has become idle.
      await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    }
    assert.equal(store.stats().commits - before, 10);
  });
});

Deno.test("writer: values that take several commits take turns, and each key keeps its order", async () => {
  await withStore(async (store) => {
    const ended: string[] = [];
    const write = (key: string, bytes: number) =>
      put(store, recordFor(key, "v".repeat(bytes))).then(() => ended.push(`${key} ${bytes}`));
    await Promise.all([write("a", 5e6), write("a", 1), write("b", 1e6), write("c", 2e4)]);
    assert.deepEqual(ended, ["c 20000", "b 1000000", "a 5000000", "a 1"]);
    assert.deepEqual(await get(store, "a"), recordFor("a", "v"));
  });
});
