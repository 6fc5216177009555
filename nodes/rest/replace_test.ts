/** Tests `PUT /kv/{key}?replace` on a node with a real store. */
import { deepEqual, equal, match } from "node:assert/strict";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { contextOf, onNode, problemOf, withNode } from "./rest_under_test.ts";

const UNREACHABLE = { others: ["n2", "n3"], othersUrl: "http://127.0.0.1:0", config: { n: 3 } };

const siblingsOf = async (
  response,
) => [response.headers.get("x-dynamo-siblings"), (await response.json()).siblings];

async function line({ send }, fields) {
  const body = JSON.stringify({ id: 1, method: "put", key: "k", value: "line", ...fields });
  return await (await send("/kv", {
    method: "POST",
    body,
    headers: { "content-type": BATCH_TYPE },
  }))
    .json();
}

onNode.test("a plain put counts the siblings that it leaves, and replace removes them", async (node) => {
  const { put, send } = node;
  deepEqual(await siblingsOf(await put("/kv/k", "1")), [null, undefined]);
  deepEqual(await siblingsOf(await put("/kv/k", "2")), ["2", 2]);
  deepEqual(await siblingsOf(await put("/kv/k?replace=false", "3")), ["3", 3]);
  equal((await line(node, { replace: false })).siblings, 4);
  for (const query of ["replace", "replace=True", "r=1&pr=1&w=1&pw=1&timeoutMs=900&replace=1"]) {
    await put("/kv/k", "sibling");
    deepEqual(await siblingsOf(await put(`/kv/k?${query}`, query)), [null, undefined]);
    equal(await (await send("/kv/k")).text(), query);
  }
  equal((await line(node, { replace: true, r: 1, context: null })).status, 200);
  equal(await (await send("/kv/k")).text(), "line");
});

onNode.test("replace is refused with a context, and r and pr without replace", async (node) => {
  const context = contextOf(await node.put("/kv/k", "old"));
  const both = await node.put("/kv/k?replace", "new", { "x-dynamo-context": context });
  match((await problemOf(both)).detail, /either replace or a context/);
  match((await line(node, { replace: true, context })).detail, /either replace or a context/);
  match((await problemOf(await node.put("/kv/k?r=1", "new"))).detail, /takes r only with replace/);
  match((await line(node, { pr: 0 })).detail, /takes pr only with replace/);
  match((await line(node, { method: "delete", value: null, replace: true })).detail, /unknown/);
  equal(await (await node.send("/kv/k")).text(), "old");
});

Deno.test("replace writes nothing if its get fails, and takes r for that get", () =>
  withNode(async ({ put, send }) => {
    const failed = await (await put("/kv/k?replace&w=1", "v")).json();
    deepEqual([failed.status, failed.definite, failed.needed], [503, true, 2]);
    match(failed.detail, /^Nothing was written, because the read for replace failed: Only 1 of/);
    equal((await send("/kv/k?r=1")).status, 404);
    equal((await put("/kv/k?replace&w=1&r=1", "v")).status, 200);
  }, UNREACHABLE));

Deno.test("replace writes in a lost range, and says so", () =>
  withNode(async ({ put, send, service }) => {
    await service.start();
    equal((await (await put("/kv/k?replace", "1")).json()).rangeLost, true);
    equal((await (await put("/kv/k?replace", "2")).json()).rangeLost, undefined);
    equal(await (await send("/kv/k")).text(), "2");
  }, { replaced: true }));

Deno.test("replace writes nothing if the node learns of a token while it reads", () =>
  withNode(async ({ put, service }) => {
    service.gate["state"] = "undecided";
    service.gate.hear("n2", "open");
    const client = service.client.bind(service);
    const methods = [];
    service.client = (request, answer) => {
      methods.push(request.method);
      client(request, answer);
      service.gate.hear("n3", "token");
    };
    match((await problemOf(await put("/kv/k?replace&r=1&w=1", "v"))).detail, /required a token/);
    deepEqual(methods, ["get"]);
  }, UNREACHABLE));
