import assert from "node:assert/strict";
import { Run, runScenario } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

Deno.test("clients execute exactly the workload's number of operations, also with updates", () => {
  for (const operations of [0, 1, 2, 3, 50, 51]) {
    for (const acts of [{ update: 1 }, { update: 3, get: 1, put: 1, delete: 1 }]) {
      for (const seed of [1, 2, 3]) {
        const result = runScenario(parseScenario({
          seed,
          workload: { operations, clients: 4, keys: 3, acts },
        }));
        assert.equal(result.operations.total, operations);
        assert.equal(result.operations.ok, operations);
        const kinds = Object.values(result.operations.byKind);
        assert.equal(kinds.reduce((sum, { ok }) => sum + ok, 0), operations);
      }
    }
  }
});

Deno.test("healing reads are counted separately, and happen only without anti-entropy", () => {
  const workload = { operations: 40, clients: 4, keys: 5 };
  const healingReads = (config: Record<string, unknown>) => {
    const result = runScenario(parseScenario({ seed: 1, config, workload }));
    assert.equal(result.operations.total, 40);
    return result.healingReads;
  };
  const withReads = healingReads({ gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  assert.ok(withReads.total >= 5, `${withReads.total}`);
  assert.equal(withReads.total, withReads.ok + withReads.failed + withReads.indeterminate);
  assert.equal(healingReads({ gossipIntervalMs: 500, antiEntropyIntervalMs: 1_000 }).total, 0);
});

Deno.test("a run ends only after a node that was slow has handled what had arrived", () => {
  const run = Run.start(parseScenario({
    seed: 3,
    config: { timeoutMs: 100, gossipIntervalMs: 50, antiEntropyIntervalMs: 1_000 },
    faults: [{ kind: "slow-node", atMs: 0, forMs: 1_000, node: "n2", stepMs: 50 }],
    workload: { operations: 30, clients: 4, keys: 3, acts: { put: 1 } },
  }));
  while (!run.advance(10_000));
  assert.equal(run.result().ok, true);
  assert.deepEqual(run.simulation.waiting.filter(({ kind }) => kind === "arrival"), []);
});

Deno.test("a spare that never joins does not count as started again", () => {
  const { sometimes, ok } = runScenario(parseScenario({
    nodes: 3,
    spares: [{ id: "s1" }, { id: "s2" }],
    workload: { operations: 5 },
  }));
  assert.ok(ok);
  assert.equal(sometimes["node started again"], 0);
});

Deno.test("a run ends although a client still waits when the time to converge is over", () => {
  const run = Run.start(parseScenario({
    nodes: 3,
    config: { timeoutMs: 100, patienceMs: 50 },
    workload: { operations: 1, acts: { put: 1 }, graceMs: 5_000 },
    faults: [{ kind: "loss", to: ["clients"], probability: 1, atMs: 0, forMs: 50 }],
    durationMs: 50,
    convergeWithinMs: 100,
  }));
  assert.ok(run.advance(10_000));
  assert.equal(run.exception, null);
});
