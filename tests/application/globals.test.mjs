import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import nodeCrypto, { randomBytes, randomFill, randomInt, randomUUID } from "node:crypto";
import { performance as hooked } from "node:perf_hooks";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as namedTimeout } from "node:timers";
import {
  scheduler,
  setImmediate as immediate,
  setInterval as ticks,
  setTimeout as pause,
} from "node:timers/promises";
import { promisify } from "node:util";
import { DynamoClient } from "dynamo-simulator/client";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import { isOpen } from "./limiter.cjs";

const ONE = { nodes: 1 };
const valueOf = async (run, seed = 1) => (await simulate({ ...ONE, seed }, run)).value;
const failureOf = (run) => fuzz({ ...ONE, from: 4 }, run).then(assert.fail, (error) => error);
const hex = (bytes) => [...bytes].join();

test("every way to wait takes virtual time", async () => {
  const waits = {
    setTimeout: (ms) => new Promise((wake) => setTimeout(wake, ms)),
    named: (ms) => new Promise((wake) => namedTimeout(wake, ms)),
    promises: pause,
    promisify: promisify(setTimeout),
    scheduler: (ms) => scheduler.wait(ms),
    signal: (ms) => new Promise((wake) => AbortSignal.timeout(ms).onabort = wake),
    setInterval: (ms) =>
      new Promise((wake) => {
        let left = 4;
        const timer = setInterval(() => --left === 0 && wake(clearInterval(+timer)), ms / 4);
      }),
    ticks: async (ms) => {
      let left = 4;
      for await (const _ of ticks(ms / 4)) if (--left === 0) break;
    },
  };
  for (const [name, wait] of Object.entries(waits)) {
    const took = await valueOf(async (cluster) => {
      const clocks = () => [
        cluster.nowMs,
        Date.now(),
        +new Date(),
        performance.now(),
        hooked.now(),
        Number(process.hrtime.bigint()) / 1e6,
      ];
      const [before, hr] = [clocks(), process.hrtime()];
      await wait(8_000);
      return [...clocks().map((now, i) => now - before[i]), process.hrtime(hr)[0] * 1_000];
    });
    assert.deepEqual(took, Array(7).fill(8_000), name);
  }
});

test("timers keep their order, arguments, handles and async context", async () => {
  const local = new AsyncLocalStorage();
  const seen = await valueOf(async () => {
    const seen = [];
    const note = (what) => seen.push(what ?? local.getStore());
    const refreshed = setTimeout(note, 10, "refreshed");
    local.run("context", () => setTimeout(note, 12));
    clearTimeout(setTimeout(note, 1, "cleared"));
    setTimeout(() => refreshed.refresh(), 5).unref();
    setTimeout(note, 0, "soon");
    await immediate().then(() => note("immediate"));
    await pause(99_000, null, { signal: AbortSignal.timeout(20) }).catch(({ cause }) =>
      note(cause.name)
    );
    return seen;
  });
  assert.deepEqual(seen, ["immediate", "soon", "context", "refreshed", "TimeoutError"]);
});

test("chance belongs to the seed, also in runs at the same time", async () => {
  const draw = async () => {
    await pause(1);
    return [
      Math.random(),
      crypto.randomUUID(),
      randomUUID(),
      hex(crypto.getRandomValues(new Uint32Array(3))),
      hex(nodeCrypto.getRandomValues(new Uint8Array(9))),
      hex(randomBytes(8)),
      hex(await promisify(randomBytes)(8)),
      hex(await promisify(randomFill)(new Uint8Array(9), 1)),
      randomInt(10, 2 ** 40),
    ];
  };
  const [a, b, c] = await Promise.all([1, 1, 2].map((seed) => valueOf(draw, seed)));
  assert.deepEqual(a, b);
  a.forEach((each, i) => assert.notEqual(each, c[i]));
  assert.match(a[1], /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  assert.match(a[7], /^0,/);
  assert.equal(a[8], 1041215206663, "the same in every runtime");
  assert.notDeepEqual(await draw(), await draw());
});

test("outside a run all is real, also while one goes on", async () => {
  let isOver = false;
  const running = valueOf(async () => {
    while (!isOver) await pause(1);
  });
  await pause(5);
  isOver = true;
  assert.ok(Date.now() > Date.UTC(2026, 0) && new Date().constructor === Date);
  assert.equal(await (await fetch("data:,real")).text(), "real");
  await running;
});

test("a client in a module serves every run, and a call of crypto.subtle takes no time", async () => {
  const client = new DynamoClient({
    nodes: await valueOf(({ urls }) => urls),
    routing: "partition-aware",
    rememberContexts: 1,
  });
  const { warnings, operations } = await fuzz({ ...ONE, seeds: 3, kinds: [] }, async () => {
    const signal = AbortSignal.timeout(100);
    const digest = await crypto.subtle.digest("SHA-256", new Uint8Array(1_000_000));
    await promisify(nodeCrypto.scrypt)("password", "salt", 16);
    assert.equal((await client.put("k", digest, { signal })).outcome, "ok");
  });
  assert.deepEqual([warnings, operations.ok], [[], 3]);
});

test("fetch fails as a real one does, and reaches nothing else", async () => {
  const { warnings } = await simulate(ONE, async (cluster) => {
    const url = `${cluster.urls[0]}/kv/k`;
    await assert.rejects(fetch("https://pay.invalid/charge"), /https:\/\/pay\.invalid\/charge/);
    await assert.rejects(fetch(url, { signal: AbortSignal.abort("why") }), (why) => why === "why");
    await cluster.kill("n1");
    await assert.rejects(
      fetch(url),
      ({ name, cause }) =>
        name === "TypeError" && /ECONNREFUSED|Connection refused/.test(cause.code ?? cause.message),
    );
    await cluster.restart("n1");
    assert.equal((await fetch(url)).status, 404);
  });
  assert.match(warnings.join(), /pay\.invalid/);
});

test("an error in background work fails its seed", async () => {
  const fail = () => assert.fail("behind");
  for (
    const start of [
      () => setTimeout(fail, 30_000),
      () => pause(10).then(fail),
      () => queueMicrotask(fail),
      () => process.nextTick(fail),
      (cluster) => cluster.client().get("k").then(fail),
    ]
  ) {
    const { seed, message } = await failureOf((cluster) => void start(cluster));
    assert.deepEqual([seed, message.split("\n")[0]], [4, "behind"], `${start}`);
  }
});

test("what never ends is no failure, and an unref'd timer prolongs nothing", async () => {
  const { virtualMs } = await simulate(ONE, () => {});
  assert.equal(
    (await simulate(ONE, () => void setInterval(() => {}, 10).unref())).virtualMs,
    virtualMs,
  );
  assert.ok(
    (await simulate(ONE, (cluster) => void setInterval(() => cluster.client().put("k", "v"), 900)))
      .ok,
  );
  const { message } = await failureOf(() => {
    for (const end = Date.now() + 1; Date.now() < end;);
  }).catch((error) => error);
  assert.match(message, /waits for the clock in a loop/);
});

test("a brief timer that resets a module's state fires although the run ends", async () => {
  let now = 0;
  await valueOf(() => void setTimeout(() => now = 0, 1, now = performance.now()).unref());
  assert.equal(now, 0);
  const late = (ms) => () => void setTimeout(() => Promise.reject(new Error("late")), ms).unref();
  await assert.rejects(valueOf(late(1)), /late/);
  await valueOf(late(2));
});

test("state in a module is warned of, with the first request that differs", async () => {
  let id = 0;
  const { warnings: [warning, ...others] } = await fuzz(
    { ...ONE, seeds: 2, kinds: [] },
    async (cluster) => {
      await cluster.client().put("same", "v");
      await cluster.client().put("order", `order ${++id}`);
    },
  );
  assert.match(warning, /^Seed 1 .*\nRequest 2 .*\n.*order 1.*\n.*order 2.*\n.*state in a module/);
  assert.deepEqual(others, []);
});

test("time that runs backwards for an earlier object is warned of", async () => {
  const warningsOf = async (run) => (await simulate(ONE, run)).warnings.join();
  const dueMs = Date.now();
  assert.match(
    await warningsOf(() => pause(dueMs - Date.now())),
    /timer of \d+ days, which overflows/,
  );
  assert.equal(await warningsOf(() => Date.now()), "");
  assert.match(await warningsOf(isOpen), /backwards for .*limiter\.cjs/);
  class Window {
    startMs = Date.now();
    isOver = () => Date.now() > this.startMs + 1_000;
  }
  const early = new Window();
  assert.match(await warningsOf(() => early.isOver()), /backwards for .*globals\.test\.mjs/);
  assert.equal(await warningsOf(() => new Window().isOver()), "");
});
