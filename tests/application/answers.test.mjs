// Tests that a simulated node and a real one give identical responses to the same requests.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "dynamo-simulator/simulation";
import { startCluster } from "dynamo-simulator/testing";

/**
 * The comparison ignores fields and headers that differ by chance, and headers that the HTTP server
 * adds.
 */
const DRAWN = ["context", "dot", "dots", "clock", "stampUs", "answeredUs"];
const OPAQUE = ["x-dynamo-context", "etag", "x-request-id"];
const OF_SERVER = ["date", "content-length", "connection", "keep-alive"];

async function answersOf({ urls: [url] }) {
  const answers = [];
  async function ask(method, path, headers, body) {
    const answer = await fetch(url + path, { method, headers, body });
    const text = await answer.text();
    const isJson = /json/.test(answer.headers.get("content-type")) && text !== "";
    answers.push({
      asked: `${method} ${path.slice(0, 40)}`,
      status: answer.status,
      headers: [...answer.headers].filter(([name]) => !OF_SERVER.includes(name))
        .map(([name, value]) => OPAQUE.includes(name) ? name : `${name}: ${value}`),
      lines: text.split("\n").length > 2,
      body: isJson
        ? JSON.parse(text, (name, value) => DRAWN.includes(name) ? typeof value : value)
        : text,
    });
    return Object.fromEntries(answer.headers);
  }
  const withContext = (headers) => ({ "x-dynamo-context": headers["x-dynamo-context"] });
  const json = { accept: "application/json" };
  await ask("GET", "/kv/k");
  await ask("PUT", "/kv/k", {}, "grüße");
  const read = await ask("GET", "/kv/k");
  await ask("GET", "/kv/k", { "if-none-match": read.etag });
  await ask("GET", "/kv/k", json);
  await ask("HEAD", "/kv/k");
  for (const query of ["", "?raw", "?raw=True&pretty", "?raw=0", "?raw=maybe"]) {
    await ask("GET", `/kv/k${query}`, { accept: "application/json, text/plain, */*" });
  }
  await ask("PUT", "/kv/new?raw", json, "v");
  await ask("PUT", "/kv/new", {}, "sibling");
  for (const query of ["replace", "replace&r=1", "r=1"]) {
    await ask("PUT", `/kv/new?${query}`, {}, "v");
  }
  await ask("PUT", "/kv/k?replace", withContext(read), "v");
  await ask("GET", "/kv/new");
  await ask("PUT", "/kv/k", json, Uint8Array.of(0, 255));
  await ask("DELETE", "/kv/k?pretty", withContext(await ask("GET", "/kv/k")));
  await ask("GET", "/kv/k");
  await ask("PUT", "/kv/other", withContext(read), "v");
  await ask("PUT", "/kv/k", { "content-encoding": "gzip" }, "v");
  await ask("PUT", "/kv/k", { "if-match": "*" }, "v");
  await ask("PUT", "/kv/k", { "content-type": "x".repeat(300) }, "v");
  await ask("PUT", "/kv/k", {}, new Uint8Array(2 ** 20 + 1));
  await ask("POST", "/kv/k", {}, "v");
  const lines = { "content-type": "application/x-ndjson" };
  for (
    const call of [{ method: "put", value: "v" }, { method: "get" }, { method: "get", r: 0 }, {}]
  ) {
    await ask("POST", "/kv", lines, JSON.stringify({ id: 1, key: "line", ...call }));
  }
  for (const body of ["", "[]", "{}\n".repeat(1_001)]) await ask("POST", "/kv", lines, body);
  for (const method of ["POST", "PUT"]) await ask(method, "/kv", {}, "{}");
  for (const path of ["", "a/b", "%ff", "語".repeat(400), "k?r=0", "k?w=1", "k?timeoutMs=600001"]) {
    await ask("GET", `/kv/${path}`);
  }
  for (const path of ["/health", "/ready"]) await ask("GET", path);
  return answers;
}

test("a simulated node answers as a real one", async () => {
  const { value: simulated } = await simulate({ nodes: 1 }, answersOf);
  const cluster = await startCluster({ nodes: 1 });
  const real = await answersOf(cluster).finally(() => cluster.stop());
  assert.deepEqual(simulated, real);
  assert.deepEqual([...new Set(real.map(({ status }) => status))].sort(), [
    200,
    300,
    304,
    400,
    404,
    405,
    413,
    415,
  ]);
});
