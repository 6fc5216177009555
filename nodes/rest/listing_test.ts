import { deepEqual, equal, match } from "node:assert/strict";
import { problemOf, SECRET, withNode } from "./rest_under_test.ts";

const TOKEN = "the-token-of-the-clients";
const LISTING = { rest: { listKeys: true } };
const bearer = (text) => ({ headers: text ? { authorization: `Bearer ${text}` } : {} });

for (
  const [rest, statuses] of [
    [{}, [403, 403, 200]],
    [{ secret: null }, [403, 403, 403]],
    [{ kvToken: TOKEN }, [401, 403, 200]],
    [{ listKeys: true }, [200, 200, 200]],
    [{ listKeys: true, kvToken: TOKEN }, [401, 200, 200]],
  ]
) {
  Deno.test(`listing with ${JSON.stringify(rest)}: nothing, token and secret get ${statuses}`, () =>
    withNode(async ({ send, put }) => {
      await put("/kv/hidden", "v", bearer(TOKEN).headers);
      for (const [i, given] of [null, TOKEN, SECRET].entries()) {
        const response = await send("/kv", bearer(given));
        const text = await response.text();
        deepEqual([response.status, text.includes("hidden")], [statuses[i], statuses[i] === 200]);
        if (response.status === 403) match(text, /--list-keys/);
        equal((await send("/kv", { method: "HEAD", ...bearer(given) })).status, statuses[i]);
      }
    }, { rest }));
}

Deno.test("listing: a node that learns of a token while it reads gives no key", () =>
  withNode(async ({ service, send }) => {
    service.gate["state"] = "undecided";
    service.gate.hear("n2", "open");
    equal(service.gate.whyClosed, null);
    const answer = send("/kv?r=1");
    service.gate.hear("n3", "token");
    match((await problemOf(await answer)).detail, /required a token/);
  }, { ...LISTING, others: ["n2", "n3"], othersUrl: "http://127.0.0.1:0", config: { n: 3 } }));

Deno.test("listing: pages of large values, empty parameters, and cursors that do not fit", () =>
  withNode(async ({ send, put }) => {
    const keys = Array.from({ length: 10 }, (_, i) => `k${i}`);
    for (const key of keys) await put(`/kv/${key}`, new Uint8Array(1_000_000));
    const page = async (query) => await (await send(`/kv?timeoutMs=9000&${query}`)).json();
    const whole = await page("prefix=&limit=&after=");
    deepEqual({ ...whole, keys: whole.keys.toSorted() }, { keys, after: null });
    const first = await page("prefix=k&limit=3");
    deepEqual([...first.keys, ...(await page(`prefix=k&after=${first.after}`)).keys], whole.keys);
    for (const after of [first.after, "k1", "null", "a".repeat(40)]) {
      match((await page(`after=${after}`)).detail, /^after must be .* same prefix/);
    }
    match((await page("prefix=%FF")).detail ?? "", /must encode UTF-8/);
    match((await page("limit=0")).detail, /^limit must be a whole number from 1 to 10000/);
    equal((await send("/kv?prefix=k", { method: "DELETE" })).status, 405);
  }, { ...LISTING, config: { partitions: 1 } }));
