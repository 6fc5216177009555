import assert from "node:assert/strict";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { peakBytes } from "../memory.ts";
import { runMemory, runTimeMs } from "./run_cost.ts";

const GOSSIP = { gossipIntervalMs: 1_000 };
const LARGE = { keys: 1_000, preload: true, valueBytes: 1_000_000 };
const timeOf = (input) => runTimeMs(parseScenario(input), "simulated");

function memoryOf(input) {
  const parts = runMemory(parseScenario(input)).sort((a, b) => b.bytes - a.bytes);
  const leastBytes = parts.reduce((sum, part) => sum + part.leastBytes, 0);
  return { cause: parts[0].cause, bytes: peakBytes([parts]), leastBytes };
}

Deno.test("cost: nodes, keys, operations and values each count, and are named", () => {
  for (
    const [cause, input] of Object.entries({
      "3,000 nodes": { nodes: 3_000 },
      "1,000 gossiping nodes": { nodes: 1_000, config: GOSSIP, workload: { rate: 10 } },
      "300,000 keys": { workload: { keys: 300_000, preload: true } },
      "the operations": { workload: { operations: 1_000_000 } },
      "values of 1,000,000 bytes": { workload: LARGE },
    })
  ) {
    const memory = memoryOf(input);
    assert.equal(memory.cause, cause);
    assert.ok(memory.bytes > 2 * memoryOf({}).bytes && memory.bytes > memory.leastBytes, cause);
    assert.ok(timeOf(input) > 20 * timeOf({}), cause);
  }
});

Deno.test("cost: a change of members counts, and so does the healing of lww", () => {
  const calm = { nodes: 600, spares: [{ id: "s" }], config: GOSSIP };
  const lww = { ...calm, config: { ...GOSSIP, mode: "lww" } };
  const join = { ...lww, faults: [{ kind: "join", node: "s", atMs: 0 }] };
  assert.ok(timeOf(lww) > 4 * timeOf(calm));
  assert.ok(timeOf(join) > 2 * timeOf(lww));
  assert.ok(memoryOf(join).bytes > 1.5 * memoryOf(lww).bytes);
  for (const ring of [{ partitions: 4_096 }, { partitioning: "random-tokens" }]) {
    assert.ok(timeOf({ ...join, nodes: 100, config: { ...GOSSIP, ...ring } }) > 20_000);
  }
});

Deno.test("cost: narrow links make the gossip last longer", () => {
  const wide = { nodes: 100, config: GOSSIP, workload: { clients: 1, valueBytes: 50_000 } };
  assert.ok(timeOf({ ...wide, network: { bytesPerSecond: 100_000 } }) > 10 * timeOf(wide));
});

Deno.test("cost: a skewed load stores few of its keys", () => {
  const puts = { keys: 1_000_000, operations: 8_000, valueBytes: 1_000_000 };
  const bytesWith = (keys) => memoryOf({ workload: { ...puts, ...keys } }).bytes;
  assert.ok(bytesWith({ pattern: "zipfian", skew: 0.5 }) > 4e9);
  assert.ok(bytesWith({ pattern: "zipfian", skew: 3 }) < 5e8);
  assert.ok(bytesWith({ pattern: "hot-set", hotKeys: 10, hotShare: 1 }) < 5e8);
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
