import { deepEqual, equal } from "node:assert/strict";
import { GoAwayRule } from "./go_away.ts";

const [PLAIN, WITH_HOST, OF_PEER] = [[], ["host"], ["peer"]].map((names) => new Set(names));

/** Returns the watch of a connection that has carried these requests. */
function after(rule, ...requests) {
  const watch = rule.watch();
  for (const headers of requests) equal(watch.onRequest(headers), false);
  return watch;
}

Deno.test("a connection gets GOAWAY only once it has shown that it speaks HTTP/2", () => {
  const rule = new GoAwayRule("peer");
  const unused = after(rule);
  deepEqual([unused.onStop(), unused.onRequest(PLAIN)], [false, true]);
  const named = after(rule, WITH_HOST, WITH_HOST);
  equal(named.onStop(), false);
  deepEqual([named.onRequest(WITH_HOST), named.onRequest(WITH_HOST)], [false, true]);
});

Deno.test("a peer gets no GOAWAY, and nobody does if a proxy carries a peer's stream", () => {
  const rule = new GoAwayRule("peer");
  deepEqual([after(rule, OF_PEER).onStop(), after(rule, PLAIN).onStop()], [false, true]);
  deepEqual([after(rule, OF_PEER, PLAIN).onStop(), after(rule, PLAIN).onStop()], [false, false]);
});
