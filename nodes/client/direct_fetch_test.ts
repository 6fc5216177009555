import { deepEqual, rejects } from "node:assert/strict";
import { directFetch } from "./direct_fetch.ts";

Deno.test("a connection that has expired carries no write, although its timer has yet to fire", async () => {
  const ports = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request, { remoteAddr }) => {
      ports.push(remoteAddr.port);
      return new Response(await request.text());
    },
  );
  const fetch = directFetch(undefined);
  const put = async (more = {}) => {
    const init = { method: "PUT", body: Uint8Array.of(97), ...more };
    return await (await fetch(`http://127.0.0.1:${server.addr.port}/`, init)).text();
  };
  const { now } = Date;
  try {
    await Promise.all([put(), put()]);
    await put();
    // Jump the clock ahead without running timers, as if the program had been busy or frozen.
    Date.now = () => now() + 11_000;
    deepEqual(await put(), "a");
    Date.now = () => now() + 22_000;
    const abort = new AbortController();
    const aborted = put({ signal: abort.signal });
    abort.abort();
    await rejects(aborted);
    await put({ headers: { connection: "close" } });
  } finally {
    Date.now = now;
  }
  deepEqual(ports.map((port, i) => ports.indexOf(port) === i), [true, true, false, true, true]);
});
