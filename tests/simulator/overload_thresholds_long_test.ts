/**
 * Tests that a situation which only looks like an overload stops neither the use of stand-ins nor
 * the delivery of hints.
 */
import assert from "node:assert/strict";
import { Run } from "../../lib/simulation/run.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8"];
const CONFIG = { partitions: 32, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 };

/**
 * Starts a simulation in which eight nodes take puts. Returns a function that runs it up to a given
 * time, and summarises a selection of the puts.
 */
function start(faults: readonly object[], more: object = {}) {
  const scenario = parseScenario({
    seed: 1,
    nodes: NODES.length,
    config: CONFIG,
    network: { latency: "1" },
    workload: { clients: 6, operations: 100_000, keys: 3_000, acts: { put: 1 }, think: "100" },
    durationMs: 60_000,
    faults,
    ...more,
  });
  const run = Run.start(scenario, { json: false });
  return (untilMs: number, nodes = NODES) => {
    while (run.simulation.now < untilMs * 1_000) run.step();
    const sums = { skipped: 0, stored: 0, held: 0 };
    for (const node of nodes) {
      const { counters, hints } = run.simulation.machine(Number(node.slice(1)) - 1).replica!
        .stats();
      sums.skipped += counters.hedgesSkipped;
      sums.stored += counters.hintsStored;
      for (const count of Object.values(hints)) sums.held += count;
    }
    return sums;
  };
}

function slow(from: readonly string[], atMs: number, forMs: number) {
  return { kind: "delay", from, atMs, forMs, latency: "1200" };
}

/** A fault that delays all messages for some seconds, which every node mistakes for an overload. */
const ALL_LATE = { kind: "delay", atMs: 10_000, forMs: 8_000, latency: "uniform(300,600)" };
const CRASH = { kind: "crash", atMs: 2_000, node: "n2", downMs: 15_000 };

const NO_OVERLOAD = {
  "two slow nodes": [slow(["n1", "n2"], 2_000, 30_000)],
  "three nodes that are slow in turn": ["n1", "n2", "n3"].map((node, i) =>
    slow([node], 2_000 + 20_000 * i, 8_000)
  ),
  "a partition": [{
    kind: "partition",
    atMs: 2_000,
    forMs: 10_000,
    how: "drop",
    groups: [NODES.slice(0, 4), NODES.slice(4)],
  }],
};

for (const [name, faults] of Object.entries(NO_OVERLOAD)) {
  Deno.test(`sound nodes leave out no stand-in because of ${name}`, () => {
    const { skipped, stored } = start(faults)(55_000, NODES.slice(3));
    assert.ok(stored > 0);
    assert.equal(skipped, 0);
  });
}

Deno.test("an overload is over although the clocks are set back", () => {
  const jumps = NODES.map((node) => ({ kind: "clock-jump", node, atMs: 20_000, byMs: -600_000 }));
  const at = start([ALL_LATE, ...jumps, slow(["n1"], 30_000, 10_000)]);
  const { skipped } = at(30_000, NODES.slice(1));
  assert.ok(skipped > 0);
  assert.equal(at(45_000, NODES.slice(1)).skipped, skipped);
});

Deno.test("distant peers get their hints soon after an overload", () => {
  const at = start([CRASH, ALL_LATE], { network: { latency: "80" } });
  const { skipped, stored, held } = at(58_000);
  assert.ok(skipped > 0);
  assert.ok(held < stored / 5, `${held} of ${stored} hints`);
});

Deno.test("peers get their hints after an overload although no request calls them again", () => {
  const nodes = Array.from({ length: 24 }, (_, i) => `n${i + 1}`);
  const puts = { clients: 4, operations: 4_000, keys: 3_000, acts: { put: 1 } };
  const at = start([{ ...ALL_LATE, atMs: 7_000, forMs: 6_000, latency: "uniform(300,700)" }], {
    nodes: nodes.length,
    config: { ...CONFIG, partitions: 96 },
    workload: { ...puts, openLoop: true, think: "12" },
  });
  const { skipped, held } = at(45_000, nodes);
  assert.ok(skipped > 0);
  assert.equal(held, 0);
});
