/** Tests when opening a store sets its file aside, and how the caller can prevent that. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { IDENTITY_FILE, writeAssignedIdentity } from "./disk/assigned_identity.ts";
import { MARK_KEY } from "./log/commit_mark.ts";
import { exists, outdatedFiles } from "./disk/kv_file.ts";
import type { KvStorage } from "./kv_storage.ts";
import { openStorage } from "./open_storage.ts";
import type { StorageReport } from "./storage.ts";
import { copyOf, inDatabase, withFile } from "./testing/kv_files_under_test.ts";
import { put, recordFor } from "./testing/storage_under_test.ts";

const DAMAGES: Record<string, (location: string) => Promise<void>> = {
  "no database": (location) => Deno.writeFile(location, new Uint8Array(8_192).fill(7)),
  "a missing mark": (location) => inDatabase(location, (kv) => kv.delete(MARK_KEY)),
  "a damaged mark": (location) =>
    inDatabase(location, (kv) => kv.set(MARK_KEY, new Uint8Array(40))),
};

/** Creates a store with one record, and returns its data id. */
async function storeOneRecord(location: string): Promise<string> {
  const store = await openStorage({ location });
  await put(store, recordFor("k", "v"));
  await store.close();
  return store.dataId;
}

for (const [name, damage] of Object.entries(DAMAGES)) {
  Deno.test(`opening: a file with ${name} is set aside only if the caller agrees`, async () => {
    await withFile(async (location) => {
      const dataId = await storeOneRecord(location);
      await damage(location);
      await writeAssignedIdentity(dirname(location), { cluster: "c", node: "n1", dataId });
      const files = await copyOf(location);
      const refusal = new Error("No peer can refill it");
      await assert.rejects(
        openStorage({ location, onDamage: () => Promise.reject(refusal) }),
        (error) => error === refusal,
      );
      assert.deepEqual(await copyOf(location), files);
      assert.ok(exists(join(dirname(location), IDENTITY_FILE)));

      const store = await openStorage({ location, onDamage: () => Promise.resolve() });
      await store.close();
      assert.equal(store.count(), 0);
      assert.notEqual(store.dataId, dataId);
    });
  });
}

Deno.test("opening: an outdated file is set aside on request, and is not called damaged", async () => {
  await withFile(async (location) => {
    const dataId = await storeOneRecord(location);
    const reports: StorageReport[] = [];
    const store = await openStorage({ location, setAside: "old", report: (r) => reports.push(r) });
    await store.close();
    assert.equal(store.count(), 0);
    assert.notEqual(store.dataId, dataId);
    const [report] = reports;
    assert.ok(report?.kind === "file-set-aside" && report.reason === "old");
    assert.ok(report.movedTo.includes(".outdated-") && exists(report.movedTo));
  });
});

const REMOVALS = {
  "is moved away": (location: string) => Deno.rename(location, `${location}.old`),
  "is replaced by a copy": async (location: string) => {
    await Deno.rename(location, `${location}.old`);
    await Deno.copyFile(`${location}.old`, location);
  },
};

for (const [name, remove] of Object.entries(REMOVALS)) {
  for (const suffix of ["", "-wal"]) {
    Deno.test(`a store whose file${suffix} ${name} takes no record until that is back`, async () => {
      await withFile(async (location) => {
        const store = await openStorage({ location }) as KvStorage;
        try {
          await put(store, recordFor("k", "v"));
          await remove(location + suffix);
          await store.upkeep.round();
          assert.match(store.failure ?? "", new RegExp(`node.sqlite3${suffix} was deleted or`));
          await assert.rejects(put(store, recordFor("later", "v")), { code: "read-only" });
          assert.equal((await store.scan({ limit: 9, fromDisk: true })).records.length, 1);
          await Deno.rename(`${location + suffix}.old`, location + suffix);
          await store.upkeep.round();
          await put(store, recordFor("later", "v"));
          assert.equal(store.failure, null);
        } finally {
          await store.close();
        }
      });
    });
  }
}

Deno.test("a store behind a link misses the write-ahead log beside the link's target", async () => {
  await withFile(async (location) => {
    await storeOneRecord(location);
    await Deno.symlink(location, `${location}.link`);
    const store = await openStorage({ location: `${location}.link` }) as KvStorage;
    try {
      await Deno.remove(`${location}-wal`);
      await store.upkeep.round();
      assert.match(store.failure ?? "", /node.sqlite3-wal was deleted or/);
    } finally {
      await store.close();
    }
  });
});

Deno.test("a store is created and opened again in a directory behind a link", async () => {
  await withFile(async (location) => {
    const link = join(dirname(location), "link");
    await Deno.symlink(dirname(location), link);
    const dataId = await storeOneRecord(join(link, "node.sqlite3"));
    assert.equal(await storeOneRecord(join(link, "node.sqlite3")), dataId);
    assert.equal(await storeOneRecord(location), dataId);
  });
});

Deno.test("a store behind a link is set aside at its target, and the link stays", async () => {
  await withFile(async (target) => {
    const link = join(dirname(target), "link");
    await Deno.symlink(target, link);
    const dataId = await storeOneRecord(link);
    await (await openStorage({ location: link, setAside: "old" })).close();
    assert.ok(Deno.lstatSync(link).isSymlink);
    assert.notEqual(await storeOneRecord(target), dataId);
    assert.equal(await storeOneRecord(outdatedFiles(target)[0] as string), dataId);
  });
});
