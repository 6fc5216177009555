import assert from "node:assert/strict";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { runMemory, runTimeMs } from "./run_cost.ts";

const GOSSIP = { gossipIntervalMs: 1_000 };
const LARGE = { keys: 1_000, preload: true, valueBytes: 1_000_000 };
const memoryOf = (input) => runMemory(parseScenario(input));

Deno.test("cost: nodes, keys, operations and values each count, and are named", () => {
  for (
    const [cause, input] of Object.entries({
      "3,000 nodes": { nodes: 3_000 },
      "1,000 gossiping nodes": { nodes: 1_000, config: GOSSIP, workload: { rate: 10 } },
      "300,000 keys": { workload: { keys: 300_000, preload: true } },
      "the operations": { workload: { operations: 1_000_000 } },
      "values of 977 KiB": { workload: LARGE },
    })
  ) {
    const memory = memoryOf(input);
    assert.equal(memory.cause, cause);
    assert.ok(memory.bytes > 2 * memoryOf({}).bytes && memory.bytes > memory.leastBytes, cause);
    const [large, small] = [input, {}].map((each) => runTimeMs(parseScenario(each), "simulated"));
    assert.ok(large > 20 * small, cause);
  }
});

Deno.test("cost: the lower bound counts no value that may never be stored", () => {
  assert.ok(memoryOf({ workload: LARGE }).leastBytes > 1.3e9);
  for (
    const change of [
      { workload: { ...LARGE, preload: false } },
      { durationMs: 5 },
      { faults: [{ kind: "disk-full", node: "n1", atMs: 0, forMs: 1_000 }] },
      { capacity: { stepsPerSecond: 1, queueMax: 1 } },
      { disk: { store: "5000" } },
      { config: { requestsMax: 1 } },
    ]
  ) assert.ok(memoryOf({ workload: LARGE, ...change }).leastBytes < 1e6, JSON.stringify(change));
});
