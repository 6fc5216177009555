import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { openStorage } from "../open_storage.ts";
import { inDatabase, withFile } from "../testing/kv_files_under_test.ts";
import { get, put, recordFor, withStore } from "../testing/storage_under_test.ts";

const RECORD = recordFor("k", "v".repeat(200_000));

function firstValue(location: string, query: string): unknown {
  using database = new DatabaseSync(location);
  return Object.values(database.prepare(query).get() ?? {})[0];
}

Deno.test("layout: a new file has an ordinary table, and one that Deno KV made stays as it is", async () => {
  for (const isNew of [true, false]) {
    await withFile(async (location) => {
      if (!isNew) await inDatabase(location, () => Promise.resolve());
      const disk = { open: () => openStorage({ location }) };
      await withStore(disk, (store) => put(store, RECORD));
      await withStore(disk, async (store) => assert.deepEqual(await get(store, "k"), RECORD));
      assert.equal(firstValue(location, "SELECT wr FROM pragma_table_list('kv')"), isNew ? 0 : 1);
    });
  }
});

Deno.test("layout: a file whose index of keys disagrees with its rows is set aside", async () => {
  await withFile(async (location) => {
    await withStore(
      { open: () => openStorage({ location }) },
      (store) => store.writeMeta("fences", 1),
    );
    const indexAt = firstValue(
      location,
      "SELECT (rootpage - 1) * page_size FROM sqlite_master, pragma_page_size " +
        "WHERE name = 'sqlite_autoindex_kv_1'",
    );
    const bytes = Buffer.from(await Deno.readFile(location));
    bytes.write("fencez", bytes.indexOf("fences", Number(indexAt)));
    await Deno.writeFile(location, bytes);
    const reports: string[] = [];
    await (await openStorage({ location, report: ({ kind }) => reports.push(kind) })).close();
    assert.deepEqual(reports, ["file-set-aside"]);
  });
});

Deno.test("layout: a damaged number for the encoding loses nothing, whichever rows have it", async () => {
  const records = [RECORD, ...Array.from({ length: 2_000 }, (_, i) => recordFor(`k${i}`, "v"))];
  // To Deno KV, these encodings mean a serialised object, a 64-bit number, and nothing that it
  // knows.
  for (const encoding of [1, 2, 7]) {
    await withFile(async (location) => {
      const disk = { open: () => openStorage({ location }) };
      await withStore(disk, async (store) => {
        await Promise.all(records.map((record) => put(store, record)));
      });
      firstValue(location, `UPDATE kv SET v_encoding = ${encoding}`);
      await withStore(disk, async (store) => {
        assert.deepEqual(await Promise.all(records.map(({ key }) => get(store, key))), records);
      });
    });
  }
});
