import { deepEqual, equal, match, ok } from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Version } from "../../lib/dynamo/versions/versions.ts";
import {
  type KeyVersions,
  type MergeOutcome,
  type RecordPage,
  withDigests,
} from "../backup/messages.ts";
import { StorageError } from "../storage/storage.ts";
import { problemOf, routeOf, SECRET, type TestNode, withNode } from "./rest_under_test.ts";

const headers = { authorization: `Bearer ${SECRET}` };
const VERSION: Version = {
  value: "YQ==",
  contentType: "a/b",
  dot: ["a", 1],
  clock: [],
  stampUs: 1,
};

function test(name: string, use: (node: TestNode) => Promise<void>, config = {}): void {
  Deno.test(`backup routes: ${name}`, () => withNode(use, { config }));
}

function post(
  { send }: TestNode,
  records: readonly KeyVersions[],
  mode = "dvv",
): Promise<Response> {
  return send("/backup/records", {
    method: "POST",
    headers,
    body: JSON.stringify({ mode, records }),
  });
}

async function page({ send }: TestNode, query = ""): Promise<RecordPage> {
  const { mark } = await (await send("/backup/records", { headers })).json();
  return await (await send(`/backup/records?since=${mark}${query}`, { headers })).json();
}

test("pages end between positions, and together have every key once", async (node) => {
  const siblings = [{ ...VERSION, value: new Uint8Array(600_000).toBase64() }];
  // The first two keys have the same MD5.
  const twin = "TEXTCOLLBYfGiJUETHQ4h?cKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak";
  const keys = [twin.replace("?", "A"), twin.replace("?", "E"), "a", "b", "c"];
  equal(new Set(keys.map(positionOf)).size, 4);
  await post(node, keys.map((key) => ({ key, siblings })));
  const pages = [await page(node)];
  for (let end; (end = pages.at(-1)?.end);) pages.push(await page(node, `&from=${end}`));
  ok(pages.length > 1 && pages.every(({ moved }) => !moved));
  deepEqual(pages.flatMap(({ records }) => records.map(({ key }) => key)).sort(), keys.sort());
});

test("a page tells of a damaged record, and of a removal in its part of the ring", async (node) => {
  const { service: { store, host }, send } = node;
  const position = positionOf("k");
  const { mark } = await page(node);
  host.removals.add(position);
  const moved = async (query: string) =>
    (await (await send(`/backup/records?${query}`, { headers })).json()).moved;
  equal(await moved(`since=${mark}&from=${position}`), true);
  equal(await moved(`since=${mark}&to=${position}`), false);
  equal(await moved(`since=of-another-start${mark}&to=${position}`), true);
  for (let i = 0; i < 20_000; i++) host.removals.add(position);
  equal(await moved(`since=${mark}&to=${position}`), true);
  const unreadable = [{ position, key: null, reason: "a bad sector" }];
  store.scan = () => Promise.resolve({ records: [], unreadable, next: null });
  deepEqual((await page(node)).damaged, [{ position, key: null }]);
});

test("a lookup tells absent from damaged, and sends no value", async (node) => {
  const lookUp = (...keys: string[]) =>
    node.send("/backup/lookup", { method: "POST", headers, body: JSON.stringify({ keys }) });
  await post(node, [{ key: "k", siblings: [VERSION] }]);
  const { versions } = await (await lookUp("none", "k")).json();
  deepEqual(versions, [[], withDigests([VERSION])]);
  equal(versions[1]?.[0]?.value?.length, 44);
  for (const key of ["", "\ud800"]) match((await problemOf(await lookUp(key))).detail, /^key 0: /);
  node.service.store.load = () => Promise.reject(new StorageError("unreadable", "a bad sector"));
  deepEqual((await (await lookUp("k")).json()).versions, [null]);
});

test("a malformed batch or another mode writes nothing", async (node) => {
  const good = { key: "k", siblings: [VERSION] };
  const bad = { key: "l", siblings: [{ ...VERSION, value: "?" }] };
  match((await problemOf(await post(node, [good, bad]))).detail, /record 1: .*base64/);
  match((await problemOf(await post(node, [good], "lww"))).detail, /version mode, dvv/);
  equal(node.service.store.count(), 0);
});

test("malformed requests are refused with their cause", async (node) => {
  const [low, high] = ["1", "2"].map((digit) => digit.repeat(32));
  const queries = [
    [`from=${low}&to=${low}`, /after from/],
    [`from=${high}&to=${low}`, /after from/],
    ["to=1", /32 lower-case/],
    [`since=${"m".repeat(257)}`, /since/],
  ] as const;
  for (const [query, cause] of queries) {
    match(
      (await problemOf(await node.send(`/backup/records?${query}`, { headers }))).detail,
      cause,
    );
  }
  const records = Array(1_000).fill({ key: "k", siblings: [VERSION] });
  const bodies = [
    [[], /must be an object/],
    [{ mode: "dvv", records: [], ["x".repeat(99)]: 1 }, /unknown field 'x{60}'/],
    [{ mode: "dvv", records: {} }, /must be a list/],
    [
      { mode: "dvv", records: [...records, records[0]] },
      /^records must be a list of at most 1000: /,
    ],
  ] as const;
  for (const [json, cause] of bodies) {
    const init = { method: "POST", headers, body: JSON.stringify(json) };
    match((await problemOf(await node.send("/backup/records", init))).detail, cause);
  }
  equal((await post(node, records)).status, 200);
  equal(routeOf(node.rest.routes, "POST", "/backup/records")?.body?.required, true);
});

test("a node that another cluster claims is exported, and takes no import", async (node) => {
  await node.put("/kv/k", "v");
  node.service.contacts.onClaim("http://member");
  const { records } = await page(node);
  equal(records.length, 1);
  equal((await problemOf(await post(node, records))).type, "not-ready");
});

test("at the limit of keys, new ones are refused and known ones merged", async (node) => {
  const records = ["known", "new"].map((key) => ({ key, siblings: [VERSION] }));
  await post(node, records.slice(0, 1));
  Object.assign(node.service.keyLimit, { keysMax: 1 });
  const { refused }: MergeOutcome = await (await post(node, records)).json();
  deepEqual(refused.map(({ index, code }) => [index, code]), [[1, "too-many-keys"]]);
});

for (const mode of ["dvv", "vector-clock", "lww"]) {
  test(`under ${mode}, an older export does not undo a later write`, async (node) => {
    const first = await node.put("/kv/k", "old");
    const { records } = await page(node);
    const context = first.headers.get("x-dynamo-context") as string;
    await node.put("/kv/k", "new", { "x-dynamo-context": context });
    const writes = node.service.store.writes;
    deepEqual((await (await post(node, records, mode)).json()).refused, []);
    equal(node.service.store.writes, writes);
    equal(await (await node.send("/kv/k")).text(), "new");
  }, { mode });
}
