import { deepEqual, equal } from "node:assert/strict";
import { httpSender } from "./http_sender.ts";

const URLS = ["http://a:1"];
const bytesOf = (text: string) => new TextEncoder().encode(text);

Deno.test("a read-modify-write keeps a U+FEFF at the start of a value", async () => {
  const written: unknown[] = [];
  const send = httpSender(URLS, 60_000, (_, init) => {
    if (init?.method === "PUT") written.push(init.body);
    return Promise.resolve(new Response(bytesOf("\ufeffabc")));
  });
  await send("read-modify-write", "k", bytesOf("\ufeffxyz"));
  deepEqual(written, [bytesOf("\ufeffxbc")]);
});

Deno.test("a put to another server has failed with a 4xx, and is indeterminate with a 5xx", async () => {
  for (const [status, outcome] of [[403, "failed"], [503, "indeterminate"]] as const) {
    const send = httpSender(URLS, 60_000, () => Promise.resolve(new Response("no", { status })));
    const ended = await send("put", "k", bytesOf("v"));
    equal(typeof ended === "object" && ended.outcome, outcome);
  }
});
