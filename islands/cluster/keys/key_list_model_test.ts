import assert from "node:assert/strict";
import { ClusterApi } from "../cluster_api.ts";
import { KeysModel } from "./keys_model.ts";

/**
 * Returns a model whose listings `answer` serves, given each query. Its writes all end without a
 * definite outcome.
 */
function listOf(answer: (query: URLSearchParams) => object | Promise<object>) {
  const asked: string[] = [];
  const api = new ClusterApi("a", async (url, init) => {
    if (init?.method !== undefined) return Response.json({ definite: false }, { status: 503 });
    const query = new URLSearchParams(url.split("?")[1]);
    asked.push(`${query}`);
    const body = await answer(query);
    return Response.json(body, { status: "keys" in body ? 200 : 503 });
  });
  const keys = new KeysModel(api, { key: "", outcome: null }, { r: 2, w: 2 });
  return { keys, list: keys.list, asked };
}

Deno.test("key list: empty pages are followed up to a bound, and only the last one ends it", async () => {
  let after: string | null = "c";
  const { keys, list, asked } = listOf(() => ({ keys: [], after }));
  keys.r.value = "3";
  await list.start("a&");
  assert.deepEqual([asked.length, asked[1]], [20, "r=3&prefix=a%26&after=c&limit=50"]);
  assert.deepEqual([list.summary, list.hasMore], ["0 keys so far. There may be more.", true]);
  after = null;
  await list.more();
  assert.deepEqual([list.summary, list.hasMore], ["No keys.", false]);
});

Deno.test("key list: the rows have a limit", async () => {
  const { list } = listOf((query) => ({
    keys: Array(Math.min(7, Number(query.get("limit")))).fill("k"),
    after: "c",
  }));
  await list.start("");
  assert.equal(list.shown.value?.keys.length, 50);
  for (let i = 0; i < 12; i++) await list.more();
  assert.match(list.summary, /^The first 500 keys\. .*longer prefix/);
  assert.equal(list.hasMore, false);
});

Deno.test("key list: an error keeps the keys and the place, and a doubt lasts to the end", async () => {
  const pages = [
    { keys: ["a"], after: "c", inDoubt: [{ start: "00", end: "40" }] },
    { detail: "range 3 is lost" },
    { keys: ["b"], after: null },
  ];
  const { list, asked } = listOf(() => pages.shift() ?? {});
  await list.start("");
  assert.equal(list.shown.value?.problem?.detail, "range 3 is lost");
  assert.equal(list.summary, "1 key so far. There may be more.");
  await list.more();
  assert.equal(asked[2]?.includes("after=c"), true);
  assert.deepEqual([list.summary, list.shown.value?.problem], ["2 keys found.", null]);
  assert.equal(list.shown.value?.inDoubt.length, 1);
});

Deno.test("key list: a late answer changes neither a newer list nor a forgotten one", async () => {
  const late = Promise.withResolvers<object>();
  const { keys, list } = listOf((query) =>
    query.get("prefix") === "old" ? late.promise : { keys: ["new"], after: null }
  );
  const first = list.start("old");
  await list.start("new");
  late.resolve({ keys: ["old"], after: null });
  await first;
  assert.deepEqual(list.shown.value?.keys, ["new"]);
  const second = list.start("old");
  keys.forget();
  await second;
  assert.equal(list.shown.value, null);
});

Deno.test("key list: a write with its prefix outdates it, even one that may have failed", async () => {
  const { keys, list } = listOf(() => ({ keys: ["a1"], after: null }));
  await list.start("a");
  keys.key.value = "b";
  await keys.put();
  assert.equal(list.summary, "1 key in all.");
  keys.key.value = "a1";
  await keys.remove();
  assert.deepEqual([list.summary, list.shown.value?.isOutdated], ["1 key found.", true]);
  await list.start("a");
  assert.equal(list.shown.value?.isOutdated, false);
});

Deno.test("key list: a part that cannot be read can be skipped, and the list is then not all", async () => {
  const pages = [{ range: { start: "00", end: "40" }, skip: "d" }, { keys: ["b"], after: null }];
  const { list, asked } = listOf(() => pages.shift() ?? {});
  await list.start("");
  await list.skip();
  assert.deepEqual([asked[1], list.summary], ["prefix=&after=d&limit=50", "1 key found."]);
});
