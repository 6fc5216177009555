import { deepEqual, equal } from "node:assert/strict";
import { clusterConfig } from "../../dynamo/types/config.ts";
import { jsonAnswer } from "./answers.ts";
import { splitLines } from "./batch_lines.ts";
import { BatchLimiter, BatchRun } from "./batch_runs.ts";
import { keyQueries } from "./key_requests.ts";

const lineOf = (bytes) => [{ bytes: new Uint8Array(bytes) }];

/** Returns a fake node whose batch lines keep running until the test ends the oldest one. */
function nodeOf(requestsLimit) {
  const limiter = new BatchLimiter(() => requestsLimit);
  const running = [];
  const config = clusterConfig({});
  const serve = ({ id }, end) => running.push({ id, end });
  const begin = (id, count, padding = "") => {
    const text = `{"id":"${id}","method":"get","key":"k"}${padding}\n`.repeat(count);
    const run = new BatchRun(limiter, splitLines(new TextEncoder().encode(text)), {
      ...config,
      queries: keyQueries(config),
      serve,
    });
    run.advance();
    return run;
  };
  const endOldest = (bytes = 1) => {
    const { id, end } = running.shift();
    end(jsonAnswer({ value: "x".repeat(bytes) }));
    return id;
  };
  return { limiter, running, begin, endOldest };
}

Deno.test("a long batch widens to 32 lines while its answers are small, and a short one starts whole", () => {
  const { running, begin, endOldest } = nodeOf(4_096);
  begin("long", 1_000);
  equal(running.length, 8);
  for (let i = 0; i < 100; i++) endOldest();
  equal(running.length, 32);
  begin("short", 32);
  equal(running.length, 64);
});

Deno.test("batches take turns where room is short, and too many are refused", () => {
  const { limiter, begin, endOldest } = nodeOf(1);
  for (const id of "abc") begin(id, 4);
  equal(Array.from({ length: 12 }, () => endOldest()).join(""), "aabcabcabcbc");
  for (let i = 0; i < 31; i++) begin("d", 2);
  equal(limiter.refusalOf(lineOf(1)), null);
  begin("e", 2);
  equal(limiter.refusalOf(lineOf(1)).status, 503);
});

Deno.test("while unread answers fill the memory, large batches are refused and others go line by line", () => {
  const { limiter, running, begin, endOldest } = nodeOf(4_096);
  const unread = begin("slow", 9);
  while (running.length > 0) endOldest(8_000_000);
  deepEqual(
    [limiter.refusalOf(lineOf(100)), limiter.refusalOf(lineOf(100_000)).status],
    [null, 503],
  );
  begin("small", 10);
  equal(running.length, 1);
  unread.close();
  endOldest();
  deepEqual([running.length, limiter.refusalOf(lineOf(100_000))], [9, null]);
});

Deno.test("large lines of all batches share one window, and small ones pass them", () => {
  const { limiter, running, begin, endOldest } = nodeOf(4_096);
  const ids = () => running.map(({ id }) => id).join("");
  for (const id of "abc") begin(id, 3, " ".repeat(1_100_000));
  begin("s", 2, " ".repeat(5_000));
  equal(ids(), "aass");
  for (let i = 0; i < 2; i++) endOldest();
  equal(ids(), "ssbc");
  for (let i = 0; i < 32; i++) begin("d", 1, " ".repeat(100_000));
  deepEqual(
    [limiter.refusalOf(lineOf(100)), limiter.refusalOf(lineOf(100_000)).status],
    [null, 503],
  );
});
