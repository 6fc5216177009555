import { deepEqual, rejects } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { fakeNameServer } from "../../nodes/rpc/testing/slow_surroundings.ts";
import { Access, urls } from "./access.ts";

Deno.test("admin waits for a name lookup that takes longer than its timeout", async () => {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(options, () => Response.json({ status: "alive" }));
  using names = fakeNameServer();
  const url = `http://admin.test:${server.addr.port}`;
  const access = new Access({ url: [url], timeout: 3_000 });
  names.answer("ENOTFOUND");
  await rejects(access.ask(url, "GET /health"), /is unreachable: its name is not known/);
  const answer = access.ask(url, "GET /health");
  await delay(3_100);
  await names.answer(["127.0.0.1"]);
  deepEqual(await answer, { status: "alive" });
});

Deno.test("--url takes line breaks and a last comma", () => {
  deepEqual(urls("http://a,\r\n http://b\nhttp://c,\n"), ["http://a", "http://b", "http://c"]);
});
