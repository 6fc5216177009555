import { deepEqual, equal } from "node:assert/strict";
import { BATCH_TYPE } from "../node_api/batch_limits.ts";
import { clientOn } from "./client.ts";
import { refused } from "./results.ts";

const turn = () => new Promise((resolve) => setTimeout(resolve));
const bytesOf = (text) => new TextEncoder().encode(text);
const problem = (code) => ({ type: `urn:problem:${code}`, definite: true });
const outcomes = async (calls) =>
  (await Promise.all(calls)).map(({ outcome, error }) =>
    error ? `${outcome} ${error.code}` : outcome
  );

/** Returns a client whose requests the test answers by hand, and whose clock the test advances. */
function scripted(options = {}) {
  const sent = [];
  const timers = new Set();
  let nowMs = 0;
  const host = {
    nowMs: () => nowMs,
    after(ms, act) {
      const timer = { atMs: nowMs + ms, act };
      timers.add(timer);
      return () => timers.delete(timer);
    },
    send: (request) =>
      new Promise((end) => {
        if (request.signal?.aborted) return end(refused("aborted", "", true));
        const answer = (status, body, type = "application/problem+json") => {
          const headers = new Headers({ "content-type": type });
          end({ reply: { status, headers, bytes: bytesOf(JSON.stringify(body)) } });
        };
        // Answers are sent byte by byte, so that lines and characters arrive in pieces.
        const line = (fields) =>
          bytesOf(`${JSON.stringify(fields)}\n`).forEach((byte) =>
            request.onLines(Uint8Array.of(byte))
          );
        const lines = new TextDecoder().decode(request.body).split("\n").slice(0, -1).map((each) =>
          JSON.parse(each)
        );
        sent.push({ ...request, end, answer, line, lines });
      }),
  };
  const pass = async (ms = 0) => {
    nowMs += ms;
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.act();
    await turn();
    return sent.splice(0);
  };
  return {
    client: clientOn(host, { nodes: ["http://a"], multiplex: true, ...options }),
    pass,
    timers,
  };
}
const methods = (sent) => sent.map(({ method }) => method).sort().join();
const TWO_NODES = { nodes: ["http://a", "http://b"] };

Deno.test("calls of one moment share a request, and each ends with its own line", async () => {
  const { client, pass } = scripted(TWO_NODES);
  const read = client.get("a?b", { r: 2, sloppy: false });
  client.put("c", "v", { context: "seen" });
  const [batch, ...others] = await pass();
  deepEqual(
    [batch.lines, others],
    [
      [
        { id: 0, method: "get", key: "a?b", r: 2, sloppy: false },
        {
          id: 1,
          method: "put",
          key: "c",
          valueBase64: "dg==",
          contentType: "text/plain; charset=utf-8",
          context: "seen",
        },
      ],
      [],
    ],
  );
  batch.line({ id: 0, status: 200, context: "c", siblings: [{ value: "\ufeffé" }] });
  equal((await read).text(), "\ufeffé");
});

Deno.test("a lone call, a large one, and all without multiplex go at once as single requests", async () => {
  const { client, pass } = scripted();
  client.get("a");
  client.put("b", new Uint8Array(20_000));
  equal(methods(await pass()), "GET,PUT");
  const plain = scripted({ multiplex: undefined });
  for (const key of "ab") plain.client.get(key);
  equal(methods(await plain.pass()), "GET,GET");
});

Deno.test("a burst goes in batches of 32, and calls behind busy requests gather for a millisecond", async () => {
  const { client, pass } = scripted();
  for (let i = 0; i < 70; i++) client.get(`${i}`);
  deepEqual((await pass()).map(({ lines }) => lines.length), [32, 32]);
  const stop = new AbortController();
  const unsent = client.put("dropped", "v", { signal: stop.signal });
  client.get("later");
  deepEqual(await pass(), []);
  stop.abort();
  deepEqual((await pass(1)).map(({ lines }) => lines.length), [7]);
  deepEqual(await outcomes([unsent]), ["failed aborted"]);
});

Deno.test("a signal or a time limit ends one call, and the request ends with the last", async () => {
  const { client, pass, timers } = scripted();
  const stop = new AbortController();
  const calls = [{ signal: stop.signal }, { timeoutMs: 100 }, {}].map((options) =>
    client.put("k", "v", options)
  );
  const [batch] = await pass();
  stop.abort();
  await pass(600);
  equal(batch.signal.aborted, false);
  batch.line({ id: 2, status: 200, context: "c" });
  deepEqual(await outcomes(calls), ["indeterminate aborted", "indeterminate timed-out", "ok"]);
  deepEqual([batch.signal.aborted, timers.size], [true, 0]);
});

Deno.test("when an answer breaks or ends early, open writes are indeterminate and gets go elsewhere", async () => {
  for (const isBroken of [true, false]) {
    const { client, pass } = scripted(TWO_NODES);
    const calls = [client.delete("a"), client.delete("b"), client.get("c")];
    const [batch] = await pass();
    batch.line({ id: 0, status: 200, context: "c" });
    if (isBroken) batch.end(refused("unreachable", "", false));
    else batch.answer(200, "", BATCH_TYPE);
    const again = await pass();
    deepEqual([methods(again), again[0].url.startsWith(batch.url)], ["GET", false]);
    again[0].answer(404, problem("absent"));
    deepEqual(await outcomes(calls), ["ok", "indeterminate unreachable", "ok"]);
  }
});

Deno.test("the calls of a batch that the node itself refuses are sent again singly", async () => {
  const { client, pass } = scripted();
  const both = () => [client.put("a", "v"), client.delete("b")];
  const calls = both();
  (await pass())[0].answer(404, problem("not-found"));
  for (const request of await pass()) request.answer(200, { context: "c" });
  deepEqual(await outcomes(calls), ["ok", "ok"]);
  both();
  equal(methods(await pass()), "DELETE,PUT");
});

Deno.test("a proxy's 404 repeats no write, since it may be the page for a node that has died", async () => {
  const { client, pass } = scripted();
  const [write] = [client.put("a", "v"), client.get("b")];
  (await pass())[0].answer(404, "", "text/html");
  equal(methods(await pass()), "GET");
  deepEqual(await outcomes([write]), ["indeterminate http-404"]);
  await pass(3_600_000);
  for (const key of "ab") client.delete(key);
  equal(methods(await pass()), "DELETE,DELETE");
});

Deno.test("a call whose time limit is no number does not spoil that of its batch", async () => {
  const { client, pass } = scripted();
  for (const timeoutMs of [NaN, 100, 200]) client.put("k", "v", { timeoutMs, contentType: 5 });
  const batch = (await pass()).at(-1);
  deepEqual(
    [batch.timeoutMs, batch.lines.map(({ contentType }) => contentType)],
    [700, [
      "5",
      "5",
    ]],
  );
});

Deno.test("of a large burst, the rest waits in the client, where a timeout is definite", async () => {
  const { client, pass } = scripted();
  for (let i = 0; i < 1_000; i++) client.delete(`${i}`);
  const hurried = client.delete("last", { timeoutMs: 100 });
  const sent = [...await pass(), ...await pass(600)];
  equal(sent.flatMap(({ lines }) => lines).length, 512);
  deepEqual(await outcomes([hurried]), ["failed timed-out"]);
  sent[0].end(refused("unreachable", "", false));
  deepEqual((await pass()).map(({ lines }) => [lines[0].key, lines.length]), [["512", 32]]);
});

Deno.test("answered calls make room, although their batches are still open", async () => {
  const { client, pass } = scripted();
  for (let i = 0; i < 513; i++) client.delete(`${i}`);
  for (const batch of await pass()) {
    for (const id of [0, 1]) batch.line({ id, status: 200, context: "c" });
  }
  await pass();
  equal(methods(await pass(1)), "DELETE");
});

Deno.test("a call that has waited for most of its time is not sent, so that it fails definitely", async () => {
  const { client, pass } = scripted();
  for (let i = 0; i < 512; i++) client.delete(`${i}`);
  const batches = await pass(100);
  const late = client.delete("late");
  await pass();
  await pass(4_900);
  for (const batch of batches) batch.end(refused("aborted", "", false));
  deepEqual([await pass(), await pass(1), await pass(100)], [[], [], []]);
  deepEqual(await outcomes([late]), ["failed timed-out"]);
});
