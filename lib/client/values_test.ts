import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { runInNewContext } from "node:vm";
import { DynamoClient, type NewValue } from "./mod.ts";

/** Returns a client whose key has these siblings, and a log of its puts as "type: text". */
function clientOf(...values: string[]) {
  const puts: string[] = [];
  const siblings = values.map((value) => ({ value, contentType: "text/x" }));
  async function fetch(_url: string, { method, headers, body }: RequestInit): Promise<Response> {
    if (method === "GET") return Response.json({ context: "c", siblings }, { status: 300 });
    puts.push(`${new Headers(headers).get("content-type")}: ${await new Response(body).text()}`);
    return Response.json({ context: "c" });
  }
  return { client: new DynamoClient({ nodes: ["http://a:1"], fetch }), puts };
}

Deno.test("values: any bytes are stored, as they were at the call", async () => {
  const { client, puts } = clientOf();
  const { buffer } = new TextEncoder().encode("..abcd..");
  const kinds: NewValue[] = [
    buffer.slice(2, 6),
    new DataView(buffer, 2, 4),
    new Uint16Array(buffer, 2, 2),
    Buffer.from("abcd"),
    new Blob(["ab", "cd"]),
    { value: buffer.slice(2, 6) },
    runInNewContext("new Uint8Array([97, 98, 99, 100])"),
    runInNewContext("new Uint8Array([97, 98, 99, 100]).buffer"),
  ];
  const calls = kinds.map((value) => client.put("k", value));
  new Uint8Array(buffer).fill(0);
  await Promise.all(calls);
  deepEqual(puts, kinds.map(() => "application/octet-stream: abcd"));
});

Deno.test("values: what was read can be written, and keeps its type", async () => {
  const { client, puts } = clientOf("old");
  const read = await client.get("k");
  ok(read.outcome === "ok" && read.found === true);
  for (const value of [read, ...read.siblings]) await client.put("k", value);
  await client.update("k", (current) => ({ ...current, value: "new" }));
  await client.update("k", () => Promise.resolve("new"), { contentType: "text/y" });
  await client.put("k", read, { contentType: "text/z" });
  deepEqual(puts, ["text/x: old", "text/x: old", "text/x: new", "text/y: new", "text/z: old"]);
  const plain = { value: new TextEncoder().encode("old"), contentType: "text/x" };
  const rest = { outcome: "ok", found: true, context: "c", node: "http://a:1" };
  deepEqual(read, { ...plain, ...rest, siblings: [plain] });
});

Deno.test("values: text and JSON are read and written without codecs", async () => {
  const { client, puts } = clientOf('["é"]', '["b"]');
  await client.update("k", (cart) => ({ json: [...cart?.json<string[]>() ?? [], cart?.text()] }), {
    resolve: (siblings) => ({ json: siblings.flatMap((each) => each.json<string[]>()) }),
  });
  await client.put("k", { json: null });
  deepEqual(puts, [
    `application/json: ["é","b",${JSON.stringify('["é","b"]')}]`,
    "application/json: null",
  ]);
});

Deno.test("values: what would not be stored whole is refused, wherever it comes from", async () => {
  const { client, puts } = clientOf("a", "b");
  const price = { value: "19.99", currency: "EUR" };
  const wrong = [price, { value: price }, { value: 1 }, { json: 1, more: 2 }, { json: undefined }];
  const error = { name: "TypeError", message: /must be text, bytes|Cannot store this Set/ };
  for (const value of [...wrong, { json: [new Set()] }, {}, [1], 7, undefined] as never[]) {
    await rejects(client.put("k", value), error);
    await rejects(client.update("k", () => value, { resolve: () => "a" }), error);
    await rejects(client.get("k", { resolve: () => value }), error);
  }
  equal(puts.length, 0);
});
