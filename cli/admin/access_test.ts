import { deepEqual, equal, rejects } from "node:assert/strict";
import { fakeNameServer } from "../../nodes/rpc/testing/slow_surroundings.ts";
import { Access, urls } from "./access.ts";
import { replacing } from "./backup/members_under_test.ts";
import { until } from "../../tests/support/until.ts";

const TIMEOUT_MS = 123_456;

Deno.test("admin's timeout begins only when the name lookup has ended", async () => {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(options, () => Response.json({ status: "alive" }));
  using names = fakeNameServer();
  const url = `http://admin.test:${server.addr.port}`;
  const access = new Access({ url: [url], timeout: TIMEOUT_MS });
  names.answer("ENOTFOUND");
  await rejects(access.ask(url, "GET /health"), /is unreachable: its name is not known/);
  const [timers, start] = [[] as unknown[], setTimeout];
  using _timers = replacing(
    globalThis,
    "setTimeout",
    (act, ms) => (timers.push(ms), start(act, ms)),
  );
  const answer = access.ask(url, "GET /health");
  await until("the name is looked up", () => names.asked.length === 2);
  equal(timers.includes(TIMEOUT_MS), false);
  await names.answer(["127.0.0.1"]);
  deepEqual(await answer, { status: "alive" });
  equal(timers.includes(TIMEOUT_MS), true);
});

Deno.test("--url takes line breaks and a last comma", () => {
  deepEqual(urls("http://a,\r\n http://b\nhttp://c,\n"), ["http://a", "http://b", "http://c"]);
});
