import assert from "node:assert/strict";
import { kindsWith } from "../../faults/fault_table.ts";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { faultsFor } from "../scenario/swarm.ts";

/**
 * Returns the counts of effective faults in a run of four nodes, with a put after 0.5 s and a get
 * after 2 s. s1 is a spare.
 */
function counted(...faults) {
  const operations = [[500_000, "put"], [2_000_000, "get"]]
    .map(([atUs, act]) => ({ atUs, client: 0, act, key: "k", node: "n1" }));
  return runScenario(parseScenario({
    nodes: 4,
    spares: [{ id: "s1" }],
    config: { n: 4, partitions: 8, gossipIntervalMs: 100, timeoutMs: 200 },
    workload: { kind: "script", clients: 1, operations },
    faults,
  })).faults;
}

/**
 * Each case is a fault, then fields with which it takes effect, and then fields with which it does
 * not.
 */
const CASES = [
  [{ kind: "loss", forMs: 300, probability: 1 }, {}, { to: ["s1"] }],
  [{ kind: "crash", downMs: 10 }, { node: "n2" }, { node: "s1" }],
  [{ kind: "restart" }, { node: "n2" }, { node: "s1" }],
  [{ kind: "pause", forMs: 300 }, { node: "n2" }, { node: "s1" }],
  [{ kind: "slow-node", forMs: 300, stepMs: 1 }, { node: "n2" }, { node: "s1" }],
  [{ kind: "clock-skew", forMs: 300, byMs: 1 }, { node: "n2" }, { node: "s1" }],
  [{ kind: "wipe", downMs: 10 }, { node: "n2" }, { node: "s1" }],
  [{ kind: "disk-full", node: "n2", forMs: 300 }, {}, { atMs: 1_000 }],
  [{ kind: "disk-slow", node: "n2", forMs: 300, factor: 2 }, {}, { atMs: 1_000 }],
  [{ kind: "disk-failing", node: "n2", forMs: 300, probability: 1 }, {}, { atMs: 1_000 }],
  [{ kind: "disk-corrupt", node: "n2", records: 1 }, { atMs: 700 }, {}],
  [{ kind: "leave" }, { node: "n2" }, { node: "s1" }],
];

for (const [fault, felt, idle] of CASES) {
  Deno.test(`faults: ${fault.kind} is counted only if it takes effect`, () => {
    assert.deepEqual(counted({ atMs: 400, ...fault, ...felt }), { [fault.kind]: 1 });
    assert.deepEqual(counted({ atMs: 400, ...fault, ...idle }), {});
  });
}

Deno.test("faults: an order that has no effect is not counted", () => {
  const join = { kind: "join", atMs: 400, node: "s1" };
  assert.deepEqual(counted(join, { ...join, atMs: 900 }), { join: 1 });
  assert.deepEqual(counted({ kind: "return", atMs: 400, node: "n2" }), {});
  assert.deepEqual(counted({ kind: "accept-loss", atMs: 400 }), {});
});

Deno.test("faults: one that did only a part of its work counts as what it amounted to", () => {
  const restore = { kind: "restore", atMs: 1_500, node: "n2", downMs: 10 };
  assert.deepEqual(counted({ ...restore, agoMs: 1_100 }), { restore: 1 });
  assert.deepEqual(counted({ ...restore, agoMs: 100 }), { crash: 1 });
  const removals = ["n1", "n2", "n3", "n4"].map((node) => ({ kind: "remove", atMs: 700, node }));
  assert.deepEqual(counted(...removals.slice(3)), { remove: 1 });
  assert.deepEqual(counted(...removals), { wipe: 4 });
});

Deno.test("faults: of two that overlap, the second counts if it adds something", () => {
  const crash = { kind: "crash", atMs: 400, node: "n2", downMs: 300 };
  assert.deepEqual(counted(crash, { ...crash, atMs: 500 }), { crash: 2 });
  assert.deepEqual(counted(crash, { ...crash, atMs: 500, downMs: 10 }), { crash: 1 });
  const full = { kind: "disk-full", atMs: 400, node: "n2", forMs: 300 };
  assert.deepEqual(counted(full, { ...full, kind: "key-limit" }), { "disk-full": 1 });
});

Deno.test("faults: every kind but a change of members is reported by a busy run that has it", () => {
  const isReported = (kind, seed) => {
    const calm = parseScenario({
      seed,
      nodes: 4,
      config: { partitions: 8, gossipIntervalMs: 100, antiEntropyIntervalMs: 500, timeoutMs: 200 },
      workload: { operations: 100, keys: 100 },
    });
    const faults = faultsFor(calm, [kind]);
    return kind in runScenario(parseScenario({ ...calm, faults })).faults;
  };
  const unreported = kindsWith(({ group }) => group !== "membership")
    .filter((kind) => ![1, 2, 3].some((seed) => isReported(kind, seed)));
  assert.deepEqual(unreported, []);
});
