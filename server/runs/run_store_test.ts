import assert from "node:assert/strict";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { join } from "node:path";
import { RunStore } from "./run_store.ts";

interface Note {
  readonly id: number;
  readonly text: string;
}

/** A document that is hard to compress, so that it takes many chunks. */
const LARGE = Array.from({ length: 120_000 }, (_, i) => Math.sin(i));

Deno.test("runs and documents of any size are found again, and a replaced document leaves nothing", async () => {
  await withDirectory(async (dir) => {
    const first = await RunStore.open<Note>(dir);
    await first.save({ id: 3, text: "a" });
    assert.ok(await first.write(3, "result", LARGE) > 12 * 60_000, "more than one commit");
    await first.write(3, "point/0", [0]);
    await first.write(3, "point/1", [1]);
    first.close();

    const second = await RunStore.open<Note>(dir);
    assert.deepEqual(await second.list(), [{ id: 3, text: "a" }]);
    assert.equal(await second.lastId(), 3);
    assert.deepEqual(await second.read(3, "result"), LARGE);
    assert.deepEqual(await second.readAll(3, "point/"), [[0], [1]]);
    await second.write(3, "result", ["short"]);
    assert.deepEqual(await second.read(3, "result"), ["short"]);
    await second.deleteDocuments(3, "point/");
    assert.deepEqual(await second.readAll(3, "point/"), []);
    assert.equal(await second.read(3, "nothing"), null);
    await second.remove(3);
    second.close();

    const kv = await Deno.openKv(join(dir, "runs.sqlite3"));
    const left = (await Array.fromAsync(kv.list({ prefix: [] }))).map(({ key }) => key);
    kv.close();
    assert.deepEqual(left, [["last"]], "the number is not used again");
  });
});

Deno.test("a deletion that was interrupted is completed at the next start", async () => {
  await withDirectory(async (dir) => {
    const first = await RunStore.open<Note>(dir);
    await first.save({ id: 1, text: "a" });
    await first.write(1, "result", LARGE);
    first.close();
    const kv = await Deno.openKv(join(dir, "runs.sqlite3"));
    await kv.atomic().delete(["run", 1]).set(["deleted", 1], true).commit();
    kv.close();
    const second = await RunStore.open<Note>(dir);
    assert.deepEqual(await second.list(), []);
    assert.equal(await second.read(1, "result"), null);
    second.close();
  });
});

Deno.test("a damaged file is set aside and reported, and a directory has one owner", async () => {
  await withDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "runs.sqlite3"), "this is no database ".repeat(500));
    const reports: string[] = [];
    const store = await RunStore.open<Note>(dir, (line) => reports.push(line));
    assert.match(reports.join(), /runs\.sqlite3 was damaged .* It is now .*damaged-/);
    assert.deepEqual(await store.list(), []);
    await assert.rejects(RunStore.open(dir), { code: "in-use" });
    store.close();
  });
});

Deno.test("a save that is under way does not undo a later change of its run", async () => {
  const store = await RunStore.open<Note>(null);
  for (let id = 1; id <= 20; id++) {
    await Promise.all([store.save({ id, text: "failed" }), store.remove(id)]);
  }
  await Promise.all(["failed", "queued"].map((text) => store.save({ id: 21, text })));
  assert.deepEqual(await store.list(), [{ id: 21, text: "queued" }]);
  store.close();
});
