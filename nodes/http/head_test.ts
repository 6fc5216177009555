import { equal } from "node:assert/strict";
import { Hono } from "hono";
import { measureHead, serveApp } from "./head.ts";

Deno.test("HEAD has the length of the answer to GET, and an event stream has none", async () => {
  const app = new Hono();
  app.use(measureHead);
  app.get("/text", (c) => c.text("hello"));
  app.get("/events", (c) => c.body("", 200, { "content-type": "text/event-stream" }));
  // A real server is needed, because Deno adds Content-Length only when it sends the answer.
  const server = Deno.serve({ port: 0, onListen: () => {} }, (request) => serveApp(app, request));
  try {
    for (const [path, length] of [["text", "5"], ["events", null]] as const) {
      const url = `http://127.0.0.1:${server.addr.port}/${path}`;
      const head = await fetch(url, { method: "HEAD" });
      equal(head.headers.get("content-length"), length, path);
      equal(await head.text(), "");
    }
  } finally {
    await server.shutdown();
  }
});
