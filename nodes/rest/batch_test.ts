import { deepEqual, equal, match, ok } from "node:assert/strict";
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { BATCH_BYTES_MAX, BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { joinedBytes } from "../../lib/text/bytes.ts";
import { until } from "../../tests/support/until.ts";
import { onNode, problemOf, SECRET, withNode } from "./rest_under_test.ts";

const PUT = { id: 1, method: "put", key: "k", value: "v" };
const bytesOf = (text) => new TextEncoder().encode(text);
const textOf = (calls) => calls.map((call) => JSON.stringify(call)).join("\n");
const many = (length, call) => Array.from({ length }, (_, id) => ({ ...call(id), id }));
const post = (node, body, headers = {}) =>
  node.send("/kv", { method: "POST", body, headers: { "content-type": BATCH_TYPE, ...headers } });
const linesOf = async (response) =>
  (await response.text()).split("\n").slice(0, -1).map((line) => JSON.parse(line));
const batch = async (node, calls) => await linesOf(await post(node, textOf(calls)));

/** Sends a batch line's call as a single request, and returns the answer in the form of a line. */
async function single(
  node,
  { id, method, key, value, valueBase64, contentType, context, ...query },
) {
  const response = await node.send(`/kv/${encodeURIComponent(key)}?${new URLSearchParams(query)}`, {
    method: method.toUpperCase(),
    body: valueBase64 ? Uint8Array.fromBase64(valueBase64) : value && bytesOf(value),
    headers: {
      ...method === "get" && { accept: "application/json" },
      ...contentType && { "content-type": contentType },
      ...context && { "x-dynamo-context": context },
    },
  });
  const [mode, retry] = ["x-dynamo-mode", "retry-after"].map((name) => response.headers.get(name));
  const { status } = response;
  return {
    id,
    status,
    ...await response.json(),
    ...mode && { mode },
    ...retry && { retryAfter: +retry },
  };
}

/**
 * Sends seeded valid and invalid calls. Returns the counters, and the answers without the fields
 * that differ between two nodes.
 */
async function transcript(send, config) {
  const random = SeededRandom.from("batch");
  const pick = (...choices) => choices[Math.floor(random.float() * choices.length)];
  const told = [];
  await withNode(async (node) => {
    const contexts = {};
    for (let id = 0; id < 150; id++) {
      const [method, key] = [
        pick("get", "get", "put", "put", "delete"),
        pick("a", "a", "b/ü?", "k".repeat(1_025)),
      ];
      const quorum = method === "get" ? "r" : "w";
      const { context, siblings, replicas: _, seen: __, detail, ...answer } = await send(node, {
        id,
        method,
        key,
        context: pick(null, null, null, contexts[key], contexts.a, "x y"),
        ...pick(
          {},
          {},
          {},
          { sloppy: false },
          { [quorum]: 2 },
          { [quorum]: 3 },
          { timeoutMs: 0.5 },
        ),
        ...method === "put" && pick({ value: `\ufeff${id}é` }, { valueBase64: "AP8=" }),
        ...method === "put" && id % 5 === 0 && { replace: true },
        ...pick({}, {}, { contentType: " text/csv" }, { contentType: "é" }),
      });
      contexts[key] = context ?? contexts[key];
      const values = method === "get"
        ? siblings?.map((each) => [each.value, each.valueBase64, each.contentType])
        : siblings;
      told.push({
        ...answer,
        context: typeof context,
        values,
        detail: answer.status === 503 || detail,
      });
    }
    told.push(node.service.meter.kv, node.service.meter.load.offered);
  }, {
    config: { n: 2, r: 1, w: 1, siblingsMax: 2, ...config },
    others: ["n2"],
    othersUrl: "http://127.0.0.1:0",
  });
  return told;
}

for (
  const [mode, statuses] of [["dvv", [200, 300, 400, 404, 409, 503]], ["lww", [200, 400, 404, 503]]]
) {
  Deno.test(`a line means what its single request means, under ${mode}`, async () => {
    const lines = await transcript(async (node, call) => (await batch(node, [call]))[0], { mode });
    deepEqual(lines, await transcript(single, { mode }));
    deepEqual([...new Set(lines.flatMap(({ status }) => status ?? []))].sort(), statuses);
  });
}

onNode.test("a line that cannot be read fails alone, and is named by its number", async (node) => {
  const text = `\ufeff${textOf([PUT])}\r\n\r\n{"id":2,\n[]\n{"method":"get"}\n{"id":1e20}\n{}{}\n`;
  const body = joinedBytes([bytesOf(`${text}{"id":"`), Uint8Array.of(0xfc), bytesOf('"}')]);
  const lines = await linesOf(await post(node, body));
  deepEqual(
    lines.map(({ id, status, line }) => [id, status, line]),
    [...[3, 4, 5, 6, 7, 8].map((line) => [null, 400, line]), [1, 200, undefined]],
  );
  match(lines[4].detail, /--data-binary/);
  match((await linesOf(await post(node, "{}, \r\n")))[0].detail, /Leave out the comma/);
  deepEqual(await linesOf(await post(node, "\n")), []);
});

onNode.test("a line that would store something else than was meant is refused", async (node) => {
  for (
    const [change, why, status = 400] of [
      [{ method: "post" }, /method must be get, put or delete: it is 'post'/],
      [{ key: 7 }, /key must be a string: it is 7/],
      [{ key: ".." }, /cannot be '..'/],
      [{ key: "\ud800" }, /lone surrogate/],
      [{ value: "\ud800" }, /lone surrogate/],
      [{ value: { a: 1 } }, /value must be a string: it is an object/],
      [{ value: null }, /neither/],
      [{ valueBase64: "AA==" }, /both/],
      [{ value: null, valueBase64: "a-_b" }, /must be base64/],
      [{ method: "delete" }, /only a put has a value/],
      [{ contxt: "c" }, /unknown field 'contxt'/],
      [{ w: [1] }, /w must be a whole number/],
      [{ value: "é".repeat(VALUE_BYTES_MAX / 2 + 1) }, /it has 1048578/, 413],
    ]
  ) {
    const [line] = await batch(node, [{ ...PUT, ...change }]);
    deepEqual([line.id, line.status, line.definite], [1, status, true]);
    match(line.detail, why);
  }
  equal(node.service.meter.load.offered, 0);
});

onNode.test("a batch beyond the limits, or of a type that any page can send, does nothing", async (node) => {
  const line = textOf([PUT]);
  equal((await post(node, `${line}\n`.repeat(1_001))).status, 413);
  equal((await post(node, line.padEnd(BATCH_BYTES_MAX + 1))).status, 413);
  for (const type of ["text/plain", `text/plain; a=${BATCH_TYPE}`, "multipart/form-data"]) {
    equal((await post(node, line, { "content-type": type })).status, 415);
  }
  equal((await node.send("/kv", { method: "POST", body: bytesOf(line) })).status, 415);
  equal((await post(node, line, { "content-encoding": "gzip" })).status, 415);
  for (const name of ["if-none-match", "if-match", "x-dynamo-context"]) {
    equal((await post(node, line, { [name]: "*" })).status, 400, name);
  }
  equal(node.service.meter.load.offered, 0);
});

onNode.test("a JSON array with an object on each line does nothing, and says why", async (node) => {
  const line = textOf([PUT]);
  for (const first of ["[\n", " [\t\r\n", "\ufeff[\r\n", "\ufeff\r\n\n  [ \n", "[", "[ "]) {
    for (const count of [1, 1_000]) {
      const response = await post(node, `${first}${`${line},\n`.repeat(count)}${line}\n]\n`);
      equal(response.status, 400);
      match((await response.json()).detail, /first line opens a JSON array/);
    }
  }
  equal(node.service.meter.load.offered, 0);
  const lines = await linesOf(await post(node, `[1] \r\n[\n${line}`));
  deepEqual(lines.map(({ status }) => status), [400, 400, 200]);
});

onNode.test("no id, key, value or error ends a line of the answer early", async (node) => {
  const text = "a\u0085b\u2028c\u2029d\re\x1ef";
  await batch(node, [{ ...PUT, key: text, value: text }]);
  const calls = [{ id: text, method: "get", key: text }, { ...PUT, method: text }];
  const answer = await (await post(node, `${textOf(calls)}\n\u2028?`)).text();
  // Split at every line end that Python's `splitlines` knows, as no other reader knows more.
  const ends = new RegExp(`[${"\n\v\f\r\x1c-\x1e\x85\u2028\u2029"}]`);
  const lines = answer.split(ends).slice(0, -1).map((line) => JSON.parse(line));
  equal(lines.length, 3);
  equal(lines.find(({ id }) => id === text).siblings[0].value, text);
});

Deno.test("the token and readiness guard a batch, and the secret does not open it", () =>
  withNode(async (node) => {
    const send = (bearer) => post(node, textOf([PUT]), { authorization: `Bearer ${bearer}` });
    for (const wrong of ["other", SECRET]) equal((await send(wrong)).status, 401);
    equal(node.service.meter.kv.get.unauthorized, 2);
    const { paths } = await (await node.send("/openapi.json")).json();
    deepEqual(paths["/kv"].post.security, paths["/kv/{key}"].put.security);
    equal((await linesOf(await send("token")))[0].status, 200);
    node.service.stopAccepting();
    equal((await problemOf(await send("token"))).type, "not-ready");
  }, { rest: { kvToken: "token" } }));

Deno.test("batches shed neither themselves nor single requests", () =>
  withNode(async (node) => {
    const puts = (name) => many(40, (id) => ({ ...PUT, key: `${name}${id}` }));
    const batches = Promise.all([..."abcdefghij"].map((name) => batch(node, puts(name))));
    for (let i = 0; i < 20; i++) equal((await node.put(`/kv/single${i}`, "v")).status, 200);
    deepEqual((await batches).flat().map(({ status }) => status), Array(400).fill(200));
  }, { config: { requestsMax: 8 } }));

onNode.test("large values are read only as the caller takes them, and not after it has gone", async (node) => {
  const { service, rest } = node;
  await node.put("/kv/large", "x".repeat(VALUE_BYTES_MAX));
  const response = await post(node, textOf(many(1_000, () => ({ method: "get", key: "large" }))));
  const reader = response.body.getReader();
  for (let bytes = 0; bytes < 9 * VALUE_BYTES_MAX;) {
    const { length } = (await reader.read()).value;
    ok(length <= 262_144, "a slow reader shows progress within a long line");
    bytes += length;
  }
  await until("no get runs", () => service.host.requestsWaiting === 0);
  equal(rest.batches.open, 1);
  await reader.cancel();
  await node.put("/kv/later", "v");
  ok(service.meter.kv.get.served <= 14, `${service.meter.kv.get.served} gets`);
  deepEqual([rest.batches.open, rest.batches.heldBytes], [0, 0]);
});

onNode.test("a node that stops answers every line, and refuses those that have not begun", async (node) => {
  const response = await post(node, textOf(many(1_000, (id) => ({ ...PUT, key: `k${id}` }))));
  node.service.stopAccepting();
  const { 200: written, 503: refused } = Object.groupBy(
    await linesOf(response),
    ({ status }) => status,
  );
  equal(written.length + refused.length, 1_000);
  equal(written.length, node.service.meter.load.offered);
  ok(refused.every(({ definite, retryAfter }) => definite && retryAfter === 1));
});

onNode.test("a short batch of large gets is paced too, by the size of the node's own copy", async (node) => {
  await node.put("/kv/large", "x".repeat(VALUE_BYTES_MAX));
  const response = await post(node, textOf(many(32, () => ({ method: "get", key: "large" }))));
  const begun = node.service.meter.load.offered - 1;
  equal((await linesOf(response)).length, 32);
  ok(begun <= 4, `${begun} gets`);
});
