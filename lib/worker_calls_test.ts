import assert from "node:assert/strict";
import { connect } from "./worker_calls.ts";

const SCRIPT = `
  serve({
    count(to, onStep) {
      for (let step = 0; step < to; step++) onStep(step);
      return to;
    },
    refuse() { throw new RangeError("too far"); },
    wait: (onBegin) => new Promise(() => onBegin()),
    crash: () => new Promise(() => setTimeout(() => { throw new Error("broken on purpose"); })),
  });`;

function started(signal?: AbortSignal) {
  const text = `import { serve } from "${import.meta.resolve("./worker_calls.ts")}";${SCRIPT}`;
  const url = `data:text/javascript,${encodeURIComponent(text)}`;
  return connect(new Worker(url, { type: "module" }), signal);
}

Deno.test("worker calls: all progress precedes the result, and an error ends only its call", async () => {
  const { calls, close } = started();
  await assert.rejects(calls.refuse(), { name: "RangeError", message: "too far" });
  const seen = [];
  seen.push(await calls.count(500, (step) => seen.push(step)));
  assert.deepEqual(seen, [...Array(501).keys()]);
  close();
});

Deno.test("worker calls: an abort or a failed script rejects open and later calls", async () => {
  const stop = new AbortController();
  const [stopped, failed] = [started(stop.signal).calls, started().calls];
  await assert.rejects(stopped.wait(() => stop.abort(new Error("enough"))), /enough/);
  await assert.rejects(stopped.count(0), /enough/);
  await assert.rejects(failed.crash(), /^WorkerFailure: .*broken/);
  await assert.rejects(failed.count(0), /^WorkerFailure: .*broken/);
});
