/** The log of records on a disk that fails or is damaged, and with answers that are lost. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { KvTable } from "../deno_kv/kv_table.ts";
import { LOST, pageKey } from "./record_pages.ts";
import { addressAt, damage, frameFor, logBytes, one } from "../testing/frames_under_test.ts";
import { onFile, onKv } from "../testing/kv_files_under_test.ts";

const MIB = 1_048_576;

onKv.test(
  "log: a commit that KV Connect sent twice, because an answer was lost, does not end all writes",
  async (kv, disk) => {
    const { table } = await KvTable.open(kv, MIB);
    // Deno's client repeats the request after a network error or a status 5xx.
    disk.onCommit = async (commit) => {
      await commit();
      return await commit();
    };
    const first = await table.commit(one(1, 1)).catch((error) => error);
    disk.onCommit = (commit) => commit();
    const second = await table.commit(one(2, 2)).catch((error) => error);
    assert.deepEqual([first, second], [undefined, undefined]);
  },
);

onKv.test(
  "log: writes go on after a short loss of the connection, since the mark shows what happened",
  async (kv, disk) => {
    let isConnected = true;
    const flaky = new Proxy(kv, {
      get(_, name) {
        if (name === "get" && !isConnected) return () => Promise.reject(new Error("no connection"));
        return Reflect.get(kv, name);
      },
    });
    const { table } = await KvTable.open(flaky, MIB);
    isConnected = false;
    disk.onCommit = () => Promise.reject(new Error("no connection"));
    await assert.rejects(table.commit(one(1, 1)));
    isConnected = true;
    disk.onCommit = (commit) => commit();
    const outcome = await table.commit(one(1, 2)).catch((error) => error);
    assert.equal(outcome, undefined);
  },
);

onKv.test("log: one page that the disk cannot read does not let the log grow without bound", async (kv) => {
  const bad = Deno.inspect(pageKey(2));
  const fail = () => Promise.reject(new Error("disk I/O error"));
  const failing = new Proxy(kv, {
    get(_, name) {
      if (name === "get") {
        return (key: Deno.KvKey) => Deno.inspect(key) === bad ? fail() : kv.get(key);
      }
      if (name === "getMany") {
        return (keys: Deno.KvKey[]) =>
          keys.some((key) => Deno.inspect(key) === bad) ? fail() : kv.getMany(keys);
      }
      const member: unknown = Reflect.get(kv, name);
      return typeof member === "function" ? member.bind(kv) : member;
    },
  });
  const { table } = await KvTable.open(failing, 0, 100_000);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  for (let i = 0; i < 300; i++) await table.commit(one(4, i, 10_000));
  const bytes = await logBytes(kv);
  assert.ok(bytes < 400_000, `${bytes} bytes in the log for four records of 10 KB`);
});

onKv.test("log: a commit that only compacts fits into Deno KV's 800 KiB, also with a repaired page", async (kv) => {
  const { table } = await KvTable.open(kv, 0, 0);
  const sized = (n: number, bytes: number) =>
    new Map([[addressAt(n), frameFor(n, 0, bytes - frameFor(n, 0, 0).length)]]);
  /**
   * Enough deletions to fill a page with heads alone, so that the next page or the mark gets a copy
   * of 16 KB.
   */
  const deletions = (from: number) =>
    new Map(Array.from({ length: 584 }, (_, n) => [addressAt(from + n), null] as const));
  for (let n = 0; n < 18; n++) await table.commit(sized(n, 39_760));
  await table.commit(sized(18, 40_960));
  await table.commit(deletions(1_000));
  await table.commit(sized(19, 40_960));
  const repaired = 21;
  for (let n = 20; n < 100; n++) await table.commit(sized(n, 40_960));
  await table.commit(deletions(20));
  const { value } = await kv.get<Uint8Array>(pageKey(repaired));
  assert.ok(value);
  await kv.set(pageKey(repaired), value.with(0, (value[0] as number) ^ 1));
  assert.deepEqual(await table.get(addressAt(19)), sized(19, 40_960).get(addressAt(19)));
  const outcomes = [];
  for (let i = 0; i < 3; i++) {
    outcomes.push(await table.commit(one(2_000, i)).catch((error) => error.message));
  }
  const again = await KvTable.open(kv, 0, 0);
  outcomes.push(await again.table.commit(one(2_000, 9)).catch((error) => error.message));
  assert.deepEqual(outcomes, [undefined, undefined, undefined, undefined]);
});

onKv.test("log: a damaged copy of heads is written again once a scrub has read it", async (kv) => {
  const { table } = await KvTable.open(kv, 0);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  await damage(kv, 2, -1);
  for (const n of [1, 2, 3]) {
    assert.deepEqual(await table.records.read(addressAt(n), true), frameFor(n, n));
  }
  for (const n of [4, 5, 6]) await table.commit(one(n, n));
  // Much later, another page is damaged.
  await damage(kv, 1, 20);
  const found = await KvTable.open(kv, 0).then(({ table }) => table.get(addressAt(3)))
    .catch((error) => error);
  assert.deepEqual(found, frameFor(3, 3));
});

onKv.test(
  "log: after one page was truncated, commits do not compact for ever",
  async (kv, disk) => {
    const { table } = await KvTable.open(kv, 0, 1_000);
    await table.commit(one(1, 1, 30_000));
    const { value } = await kv.get<Uint8Array>(pageKey(1));
    await kv.set(pageKey(1), (value as Uint8Array).slice(0, 100));
    for (let i = 0; i < 100; i++) await table.commit(new Map([...one(1, i), ...one(2, i)]));
    let commits = 0;
    disk.onCommit = (commit) => {
      commits++;
      return commit();
    };
    for (let i = 0; i < 20; i++) await table.commit(one(2, i));
    assert.ok(commits < 30, `${commits} commits for 20`);
  },
);

onKv.test("log: a record is readable although the page before it and the copy of its heads are damaged", async (kv) => {
  const { table } = await KvTable.open(kv, 0);
  for (const n of [1, 2, 3]) await table.commit(one(n, n));
  await damage(kv, 1, 20);
  await damage(kv, 2, -1);
  const found = await table.get(addressAt(2)).catch((error) => error);
  assert.deepEqual(found, frameFor(2, 2));
});

onFile.test("log: no page is given up while all reads fail, however much garbage there is", async (path) => {
  using kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 0, 10_000);
  await table.commit(one(1, 1));
  const { get, getMany } = kv;
  const fail = () => Promise.reject(new Error("disk I/O error"));
  Object.assign(kv, { get: fail, getMany: fail });
  for (let i = 0; i < 30; i++) await table.commit(one(2, i, 10_000));
  Object.assign(kv, { get, getMany });
  assert.deepEqual(await table.get(addressAt(1)), frameFor(1, 1));
});

onFile.test("log: a page that Deno KV cannot decode counts as damaged, not as a failure of the disk", async (path) => {
  using kv = await Deno.openKv(path);
  const { table } = await KvTable.open(kv, 0);
  await table.commit(one(1, 1));
  using database = new DatabaseSync(path);
  database.exec("UPDATE kv SET v_encoding = 1");
  assert.deepEqual(await table.get(addressAt(1)), LOST);
});
