// Tests that each start of a simulated process has its own `exitCode`, which its exit listeners can
// still change.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import fs from "node:fs";
import http from "node:http";
import process from "node:process";
import { test } from "node:test";
import { simulate } from "dynamo-simulator/simulation";

const run = (program) => simulate({ nodes: 1, strict: true }, program);
const codeOf = (cluster, name, start) => cluster.process(name, start, { restart: true }).exited();

const CALLERS = {
  start: (act) => act(),
  promise: (act) => Promise.resolve().then(act),
  microtask: (act) => queueMicrotask(act),
  tick: (act) => process.nextTick(act),
  timer: (act) => setTimeout(act, 1),
  file: (act) => fs.stat(".", act),
  handler(act) {
    const server = http.createServer((_, reply) => (act(), reply.end())).listen(0);
    fetch(`http://localhost:${server.address().port}`);
  },
};

for (const [name, call] of Object.entries(CALLERS)) {
  test(`an exitCode from a ${name} belongs to its process`, async () => {
    const { value } = await run((cluster) =>
      Promise.all([0, 3, 4].map((code) =>
        codeOf(cluster, `job ${code}`, () => {
          call(() => code && (process.exitCode = code));
          setTimeout(call, 50 + code, () => process.exit(process.exitCode ?? 0));
        })
      ))
    );
    assert.deepEqual(value, [0, 3, 4]);
  });
}

test("an exitCode ends with a crash", () =>
  run(async (cluster) => {
    const starts = [() => process.exitCode = 1, () => process.exit()];
    const job = cluster.process("job", () => starts.shift()());
    await cluster.restart("job");
    assert.equal(job.exitCode, 0);
  }));

test("a listener for the exit can change its code, and its error fails the seed", async () => {
  const exiting = (listen) => (cluster) =>
    codeOf(cluster, "job", () => setTimeout(() => (listen(), process.exit(0)), 10));
  for (
    const listen of [
      () => process.on("exit", () => process.exitCode = 2),
      () => process.on("exit", () => process.exit(2)).on("exit", assert.fail),
      ...globalThis.Deno ? [() => addEventListener("unload", () => Deno.exitCode = 2)] : [],
    ]
  ) assert.equal((await run(exiting(listen))).value, 2);
  await assert.rejects(run(exiting(() => process.on("exit", () => assert.fail("late")))), /late/);
});

test("an exitCode without an exit is warned of", async () => {
  const { exitCode } = process;
  const setting = run((cluster) => cluster.process("job", () => process.exitCode = 5));
  await assert.rejects(setting.finally(() => process.exitCode = exitCode), /exitCode to 5/);
});

test("an exitCode that the runner sets meanwhile stays the runner's", async () => {
  const { exitCode } = process;
  const running = run((cluster) => cluster.process("job", () => process.exit()).exited());
  process.exitCode = 9;
  const kept = await running.then(() => process.exitCode).finally(() =>
    process.exitCode = exitCode
  );
  assert.equal(kept, 9);
});
