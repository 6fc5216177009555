import { deepEqual } from "node:assert/strict";
import { storeSender } from "./store_sender.ts";

Deno.test("store sender: in a lost range a get fails, while changes and the fill write", async () => {
  const asked: string[] = [];
  const send = storeSender({
    nodes: ["http://a:1", "http://b:1"],
    routing: "any",
    fetch: (_url, { method = "GET" }) => {
      asked.push(method);
      const lost = { type: "urn:dynamo:problem:range-lost", definite: true };
      const headers = { "content-type": "application/problem+json" };
      return Promise.resolve(
        method === "GET"
          ? Response.json(lost, { status: 503, headers })
          : Response.json({ context: "c" }),
      );
    },
  });
  const value = new TextEncoder().encode("v");
  deepEqual(await send("get", "k", value), {
    outcome: "failed",
    code: "range-lost",
    message: "HTTP 503",
  });
  deepEqual(await send("read-modify-write", "k", value), { outcome: "ok", values: [] });
  deepEqual(await send.siblings?.replace("k", value), { outcome: "ok" });
  deepEqual(asked, ["GET", "GET", "PUT", "GET", "PUT"]);
});
