import assert from "node:assert/strict";
import { describeDistortingLag } from "../../lib/experiments/figures/lag.ts";
import { MeasuredRun } from "../../lib/experiments/figures/measured_run.ts";
import { figuresOf } from "../../lib/experiments/figures/pool.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { scenarioRunner } from "./live_scenarios.ts";

// The test asserts only lower bounds on times, as a busy machine can only make them longer.
Deno.test("real processes have zones, recurring faults and work, and a stall is noticed", async () => {
  const scenario = parseScenario({
    nodes: [{ id: "a", zone: "eu" }, { id: "b", zone: "us" }],
    config: { n: 2, r: 2, w: 2 },
    network: { zones: { eu: { us: 30 }, home: { eu: 10, us: 50 } } },
    workload: {
      zone: "home",
      preload: true,
      keys: 5,
      rate: 30,
      operations: 40,
      warmUpMs: 200,
      acts: { get: 1 },
    },
    faults: [{ kind: "delay", everyMs: 20, forMs: 1e5, latency: "20", legs: ["R"], atMs: 0 }],
  });
  const lags = [];
  let hasStalled = false;
  const onProgress = (share) => {
    if (share < 0.2 || hasStalled) return;
    hasStalled = true;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700);
  };
  const context = { signal: new AbortController().signal, onProgress };
  const outcome = await scenarioRunner((lag) => lags.push(lag))(scenario, context, "all");
  const row = figuresOf(new MeasuredRun(outcome).sample("get"));
  assert.partialDeepStrictEqual(row, { operations: 40, siblings: 1, hints: 0, convergeMs: null });
  assert.ok(row.p50 > 98, JSON.stringify(row));
  assert.ok(
    row.messages > 40 && row.bytes > 50 * row.messages && row.busiest > 1.1,
    JSON.stringify(row),
  );
  assert.notEqual(describeDistortingLag(lags, "times"), null, JSON.stringify(lags));
});

Deno.test("on real processes too, a refill takes the time that its bytes need", async () => {
  const scenario = parseScenario({
    nodes: 2,
    config: { n: 2, r: 1, w: 2 },
    network: { bytesPerSecond: 20_000 },
    workload: { preload: true, keys: 20, valueBytes: 3_000, startMs: 1_000, operations: 1 },
    faults: [{ kind: "wipe", node: "n2", atMs: 3_000, downMs: 1 }],
    endWhenIdle: false,
    durationMs: 3_500,
  });
  const context = { signal: new AbortController().signal, onProgress: () => {} };
  const outcome = await scenarioRunner(() => {})(scenario, context, "all");
  const row = figuresOf(new MeasuredRun(outcome).sample("all"));
  // Copying twenty values of 4,000 bytes in base64 takes four seconds. The bound is lower, as the
  // last poll may hide a part of that.
  assert.ok(row.recoverMs > 3_000, JSON.stringify(row));
});
