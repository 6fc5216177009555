import assert from "node:assert/strict";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { whyTooLarge } from "../../lib/experiments/memory.ts";
import { runMemory } from "../../lib/experiments/questions/run_cost.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { outlookOf } from "./outlook.ts";

function told(fields, engine = "simulated", cores = 2) {
  const definition = JSON.stringify({ question: "q", ...fields });
  return outlookOf(preparePlan({ experiment: "own", definition, engine, given: {} }), [0], cores)
    .join("\n");
}

Deno.test("outlook: only a large question tells its time and memory", () => {
  assert.equal(told({}), "");
  assert.equal(told({ runs: 32 }, "simulated", 32), "");
  const long = { workload: { operations: 500_000 }, runs: 6 };
  assert.match(told(long), /^estimate: about \d min.* and \d+ MiB of memory, on 2 cores$/);
  assert.match(told(long, "live"), /^estimate: about .* on real processes$/);
});

Deno.test("outlook: what is only likely to exhaust the memory gets a warning, and one core", () => {
  const workload = { operations: 10_000_000, keys: 1_000_000, valueBytes: 1_000_000 };
  assert.match(told({ workload, runs: 2 }), /on 1 core\nwarning: a run may crash/);
});

Deno.test("outlook: a refusal names the cause of its lower bound", () => {
  const workload = { operations: 1_000_000, keys: 1_000_000, valueBytes: 1_000_000 };
  const gossip = { nodes: 10_000, config: { gossipIntervalMs: 1_000 } };
  assert.throws(() => told({ ...gossip, workload }), /at least 13.0 GiB .*: use fewer nodes$/);
  if (Deno.build.os !== "linux") return;
  assert.throws(() => told({ workload: { ...workload, preload: true } }), /: use smaller values$/);
});

Deno.test("outlook: long values may exceed the heap, and all workers count for a large question", () => {
  const values = { preload: true, operations: 10, valueBytes: 1_000_000 };
  assert.match(told({ workload: { ...values, keys: 400 }, runs: 2 }), /1.7 GiB/);
  const refusalAt = (valueBytes) => {
    const parts = runMemory(parseScenario({ workload: { ...values, keys: 200_000, valueBytes } }));
    return whyTooLarge([parts], { heapBytes: 1e9, totalBytes: 8e9 });
  };
  assert.match(refusalAt(6_144), /the heap has only/);
  assert.equal(refusalAt(6_145), null);
});

Deno.test("outlook: a healing that a run may not need gives an upper limit", () => {
  const config = { gossipIntervalMs: 1_000, sloppy: true };
  const faults = [{ kind: "crash", node: "n1", atMs: 0, downMs: 500 }];
  assert.match(told({ nodes: 500, config, faults }), /^estimate: up to about 5 min/);
  const strict = { nodes: 1_000, config: { gossipIntervalMs: 1_000 }, faults };
  assert.match(told(strict), /^estimate: up to about/);
  assert.match(told({ ...strict, workload: { rate: 10 } }), /^estimate: about/);
});
