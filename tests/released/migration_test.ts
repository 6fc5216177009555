/**
 * Tests the migration of a store file of format 1: what it carries over, and what happens when it
 * fails.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { exists } from "../../nodes/storage/disk/kv_file.ts";
import { openStorage } from "../../nodes/storage/open_storage.ts";
import { kvKey, objectAddress } from "../../nodes/storage/format/record_address.ts";
import type { StorageReport } from "../../nodes/storage/storage.ts";
import {
  copyOf,
  flipped,
  inDatabase,
  writeDocuments,
} from "../../nodes/storage/testing/kv_files_under_test.ts";
import { assertOpensWhole, rowsOf, withLoneStore, withReleasedData } from "./released_data.ts";
import { PROJECT } from "../support/sources.ts";

Deno.test("migration: hints and fences are carried over", async () => {
  await withReleasedData("036b341", "launched", async (directory, written) => {
    const hinted: string[] = [];
    for (const id of ["n1", "n5", "n6"]) {
      const store = await openStorage({ location: join(directory, id, "node.sqlite3") });
      hinted.push(...(await store.scanHints("n4", { limit: 100 })).map(({ key }) => key));
      await store.close();
    }
    assert.ok(
      hinted.length > 5 && hinted.every((key) => key.startsWith("late-") && key in written),
    );
  });
  await withReleasedData("036b341", "founded", async (directory) => {
    const marks = new Set<string>();
    for (const id of ["n1", "n2", "n3"]) {
      const store = await openStorage({ location: join(directory, id, "node.sqlite3") });
      const membership = await store.readMeta("membership") as { marks: { mark: string }[] };
      for (const { mark } of membership.marks) marks.add(mark);
      await store.close();
    }
    assert.deepEqual(marks, new Set(["fenced", "filled"]));
  });
});

Deno.test("migration: a damaged record is reported and stays unreadable, and the others open", async () => {
  await withLoneStore(async (location, { "early-1": _, ...others }) => {
    const position = positionOf("early-1");
    const row = kvKey(objectAddress("early-1", position));
    await inDatabase(location, async (kv) => {
      await kv.set(row, flipped((await kv.get(row)).value as Uint8Array));
    });
    const reports: StorageReport[] = [];
    const store = await openStorage({ location, report: (report) => reports.push(report) });
    await assert.rejects(store.load("early-1", position), { code: "unreadable" });
    await store.close();
    const kinds = reports.map(({ kind }) => kind);
    assert.deepEqual(kinds.slice(0, 3), ["migrating", "record-unreadable", "migrated"]);
    await assertOpensWhole(location, others);
  });
});

Deno.test("migration: a damaged journal is damage of the whole file", async () => {
  await withLoneStore(async (location) => {
    await inDatabase(location, async (kv) => {
      const [, page] = await Array.fromAsync(kv.list({ prefix: ["j"] }, { limit: 2 }));
      await kv.delete(page?.key ?? []);
    });
    const rows = rowsOf(location);
    const onDamage = (reason: string) => Promise.reject(new Error(reason));
    await assert.rejects(openStorage({ location, onDamage }), /journal is damaged or missing/);
    assert.deepEqual(rowsOf(location), rows);
  });
});

Deno.test("migration: on a full disk it says so, removes its draft, and works later", async () => {
  await withLoneStore(async (location, written) => {
    let openings = 0;
    const openKv = (path: string) =>
      ++openings === 2 ? Promise.reject(new Error("database or disk is full")) : Deno.openKv(path);
    await assert.rejects(openStorage({ location, openKv }), /still has all its data.*free \d+ MiB/);
    assert.ok(!exists(`${location}.migrating`));
    await assertOpensWhole(location, written);
  });
});

Deno.test("migration: a store behind KV Connect is refused, and a copy of its entries opens", async () => {
  await withLoneStore(async (path, written) => {
    const rows = rowsOf(path);
    const remote = { location: "http://127.0.0.1:1/", openKv: () => Deno.openKv(path) };
    await assert.rejects(openStorage(remote), /left unchanged.*copy the entries into a file/);
    assert.deepEqual(rowsOf(path), rows);
    const manual = await Deno.readTextFile(join(PROJECT, "docs", "upgrading.md"));
    const [, program = ""] = /deno eval --unstable-kv '([^']+)'/.exec(manual) ?? [];
    const args = ["eval", "--unstable-kv", program, path, `${path}.copy`];
    assert.ok((await new Deno.Command(Deno.execPath(), { args }).output()).success);
    await assertOpensWhole(`${path}.copy`, written);
  });
});

Deno.test("migration: a newer format is refused, and its files stay the same byte for byte", async () => {
  await withReleasedData("04a3087", "lone", async (directory) => {
    const location = join(directory, "node.sqlite3");
    await writeDocuments(location, { identity: { dataId: "abc", incarnation: 3, format: 6 } });
    const names = () => [...Deno.readDirSync(directory)].map(({ name }) => name).toSorted();
    await Deno.writeTextFile(`${location}.lock`, "");
    const assertRefused = async () => {
      const files = await copyOf(location);
      const before = names();
      await assert.rejects(openStorage({ location }), /a newer version.*current value is 6/);
      const after = await copyOf(location);
      for (const suffix of ["", "-wal"]) assert.deepEqual(after.get(suffix), files.get(suffix));
      assert.deepEqual(names(), before);
    };
    // Opening the store as the current format would correct these encodings, so they reveal whether
    // the refusal changed the file.
    const database = new DatabaseSync(location);
    database.exec("UPDATE kv SET v_encoding = 9");
    const killed = await copyOf(location);
    database.close();
    await assertRefused();
    for (const [suffix, bytes] of killed) await Deno.writeFile(location + suffix, bytes);
    assert.ok(exists(`${location}-wal`));
    await assertRefused();
  });
});

Deno.test("migration: a disk that no peer has confirmed is whole only if its node never had to ask", async () => {
  const conditionWith = async (antiEntropyIntervalMs: number) => {
    let condition: string | undefined;
    await withReleasedData("036b341", "launched", async (directory) => {
      const location = join(directory, "n1", "node.sqlite3");
      await inDatabase(location, async (kv) => {
        // Append a journal page that deletes the node's record of its confirmation.
        const [last] = await Array.fromAsync(
          kv.list({ prefix: ["j"] }, { reverse: true, limit: 1 }),
        );
        const number = Buffer.from(last?.key[1] as Uint8Array);
        number.writeBigUInt64BE(number.readBigUInt64BE() + 1n);
        const page = Buffer.from("\0\0\0\0\0\x07mproven\xff\xff\xff\xff", "latin1");
        page.writeUInt32BE(crc32(page.subarray(4), crc32(`${number.readBigUInt64BE()}`)));
        await kv.set(["j", new Uint8Array(number)], new Uint8Array(page));
      });
      const initialConfig = JSON.parse(await Deno.readTextFile(join(directory, "founding.json")));
      initialConfig.config.antiEntropyIntervalMs = antiEntropyIntervalMs;
      const store = await openStorage({ location, initialConfig });
      condition = store.condition;
      await store.close();
    });
    return condition;
  };
  assert.deepEqual([await conditionWith(5_000), await conditionWith(0)], ["recovering", "whole"]);
});
