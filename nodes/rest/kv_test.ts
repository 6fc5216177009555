/** Tests the answers of `/kv` that ordinary HTTP clients and caches get from a node. */
import { deepEqual, equal, match } from "node:assert/strict";
import { onNode, problemOf, SECRET } from "./rest_under_test.ts";

const AXIOS = { accept: "application/json, text/plain, */*" };
const JSON_TYPE = { "content-type": "application/json" };

onNode.test("?raw gives the stored bytes, however a client writes it", async ({ put, send }) => {
  await put("/kv/k", '{ "cut":', JSON_TYPE);
  const read = (query: string) => send(`/kv/k?${query}`, { headers: AXIOS });
  for (const query of ["raw", "raw=", "raw=true", "raw=True", "r=1&raw=1", "r%61w", "pretty&raw"]) {
    equal(await (await read(query)).text(), '{ "cut":', query);
  }
  for (const query of ["raw=false", "raw=False", "raw=0"]) {
    equal((await (await read(query)).json()).siblings.length, 1, query);
  }
  match((await problemOf(await read("raw=maybe"))).detail, /^raw must be .*'maybe'/);
  match((await problemOf(await read("raw&raw=0"))).detail, /given twice/);
});

onNode.test("one URL with ?raw serves every method, siblings and conditions", async ({ send }) => {
  const ask = (method: string, body?: string, headers = {}) =>
    send("/kv/k?raw", { method, body, headers: { ...AXIOS, ...headers } });
  equal((await ask("GET")).status, 404);
  equal((await ask("PUT", "one")).status, 200);
  const etag = (await send("/kv/k")).headers.get("etag");
  const { headers } = await ask("HEAD");
  deepEqual([headers.get("etag"), headers.get("content-length")], [etag, "3"]);
  equal((await ask("GET", undefined, { "if-none-match": etag })).status, 304);
  await ask("PUT", "two");
  const several = await ask("GET");
  deepEqual([several.status, (await several.json()).siblings.length], [300, 2]);
  equal((await ask("DELETE")).status, 200);
  const { paths } = await (await send("/openapi.json")).json();
  equal(paths["/kv/{key}"].get.parameters.filter(({ name }) => name === "raw").length, 1);
});

onNode.test("the envelope of one value points to ?raw if the client accepts anything", async ({ put, send }) => {
  const noteFor = async (accept: string) =>
    (await (await send("/kv/raw", { headers: { accept } })).json()).note;
  await put("/kv/raw", "{}", JSON_TYPE);
  match(await noteFor(AXIOS.accept), /\?raw/);
  match(await noteFor("application/json, */*;q=0.1"), /\?raw/);
  equal(await noteFor("application/json"), undefined);
  equal(await noteFor("application/json, */*;q=0"), undefined);
  await put("/kv/raw", "[]", JSON_TYPE);
  equal(await noteFor(AXIOS.accept), undefined, "siblings have an envelope with ?raw too");
});

onNode.test("every answer says no-cache once, whatever its route and status", async ({ rest, put }) => {
  await put("/kv/k", "v");
  const paths = rest.routes.map(({ path }) => path.replace("{key}", "k"));
  for (const path of new Set([...paths, "/", "/none", "/kv/none", "/kv/a/b", "/kv/k?pretty"])) {
    for (const method of ["GET", "HEAD", "PUT", "DELETE", "PATCH"]) {
      for (const [host, secret] of [["localhost", SECRET], ["localhost", "x"], ["a.test", "x"]]) {
        const init = { method, headers: { authorization: `Bearer ${secret}` } };
        const answer = await rest.fetch(new Request(`http://${host}${path}`, init));
        await answer.body?.cancel();
        const asked = `${method} ${path}: ${answer.status}`;
        match(answer.headers.get("cache-control") ?? "", /^(no-store, )?no-cache$/, asked);
      }
    }
  }
});
