/** Tests that each route for large JSON checks its structure first, and accepts valid bodies. */
import { deepEqual, equal, match } from "node:assert/strict";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { onNode, problemOf, SECRET } from "./rest_under_test.ts";

const TOO_DENSE = /has more lists, objects, fields and values than a valid one/;
const OBJECTS = `[${"{},".repeat(300_000)}{}]`;

const post = (node, path, body, type = "application/json") =>
  node.send(path, {
    method: "POST",
    body,
    headers: { authorization: `Bearer ${SECRET}`, "content-type": type },
  });

onNode.test("a large line is not parsed below its fields, and keeps its id", async (node) => {
  const put = '"method":"put","key":"k"';
  const nulls = (length) => Array.from({ length }, (_, i) => `"x${i}":null`);
  const body = [
    // This value is too dense to be parsed.
    `{${put},"value":${OBJECTS},"id":1}`,
    `{"id":2,${put},"value":"v",${nulls(100_000)}}`,
    `{"id":3,${put},"value":${JSON.stringify(OBJECTS)},${nulls(5_000)}}`,
    `{"id":4,${put},"value":[not json,,],"value":"${"v".repeat(2_000)}"}`,
  ].join("\n");
  const text = await (await post(node, "/kv", body, BATCH_TYPE)).text();
  const lines = text.trim().split("\n").map((line) => JSON.parse(line));
  const outcomes = lines.map(({ id, line, status }) => `${id ?? line}: ${status}`);
  deepEqual(outcomes.sort(), ["1: 400", "2: 400", "3: 200", "4: 400"]);
  equal(lines[0].detail, "value must be a string: it is an array");
  match(lines[1].detail, TOO_DENSE);
  match(lines.find(({ line }) => line === 4).detail, /must be one JSON object.*Unexpected token/);
});

onNode.test("a large body that cannot be valid is refused with the cause", async (node) => {
  for (const path of ["/backup/records", "/backup/lookup", "/membership/accept-loss"]) {
    match((await problemOf(await post(node, path, `{"x":${OBJECTS}}`))).detail, TOO_DENSE, path);
  }
  const ping = `{"jsonrpc":"2.0","id":1,"method":"ping","params":${OBJECTS}}`;
  match((await (await post(node, "/rpc", ping)).json()).error.message, TOO_DENSE);
  const ranges = JSON.stringify({ ranges: ["0".repeat(32), ...Array(50_000).fill(0)] });
  const { detail } = await problemOf(await post(node, "/membership/accept-loss", ranges));
  match(detail, /^ranges\[1\] must be a position/);
});

onNode.test("a record with long clocks and an unknown field is imported", async (node) => {
  const clock = Array.from({ length: 10_000 }, (_, i) => [`${10_000 + i}`, 1]);
  const siblings = Array.from({ length: 20 }, (_, i) => (
    { value: "", contentType: "a/b", dot: ["a", i + 1], clock, stampUs: 1, later: [{ a: [] }] }
  ));
  const body = JSON.stringify({ mode: "dvv", records: [{ key: "k", siblings }] });
  deepEqual((await (await post(node, "/backup/records", body)).json()).refused, []);
});
