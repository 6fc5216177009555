/**
 * Tests that requests avoid a node whose disk is full or failing, and use it again once its disk
 * works.
 */
import assert from "node:assert/strict";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { SimulatedSite } from "../../tests/simulator/simulated_site.ts";
import type { Fault } from "../faults/faults.ts";
import { fullAndFrozen, oneFullDisk } from "./mutants/availability_mutants.ts";
import { runScenario } from "./run.ts";
import type { Scenario } from "./scenario/scenario.ts";

/**
 * Runs the scenario, asserts that it has no violation, and returns how many operations did not
 * succeed.
 */
function failuresIn(scenario: Scenario): number {
  const { violations, operations } = runScenario(scenario);
  assert.deepEqual(violations, []);
  return operations.failed + operations.indeterminate;
}

const full = (node: string, forMs = 60_000): Fault => ({
  kind: "disk-full",
  atMs: 500,
  forMs,
  node,
});

for (const nodes of [3, 4]) {
  for (const sloppy of [true, false]) {
    Deno.test(`one full disk of ${nodes} fails no ${sloppy ? "sloppy" : "strict"} write`, () => {
      // Several seeds are tried, because the seed decides which node gets the first put.
      for (let seed = 1; seed <= nodes; seed++) {
        assert.equal(failuresIn(oneFullDisk(seed, nodes, { sloppy })), 0, `seed ${seed}`);
      }
    });
  }
}

Deno.test("stand-ins take the writes of a full node that is the only owner", () => {
  assert.equal(failuresIn(oneFullDisk(1, 3, { n: 1, r: 1, w: 1 })), 0);
});

Deno.test("a write that full owners refuse is not forwarded to one that is believed down", () => {
  assert.equal(failuresIn(fullAndFrozen(1)), 0);
});

Deno.test("writes that need the full disk fail honestly, until it has room again", () => {
  for (const [nodes, n] of [[1, 1], [3, 3]] as const) {
    for (const sloppy of [true, false]) {
      // The disk is full for the first half of the writes.
      const scenario = oneFullDisk(1, nodes, { n, r: 1, w: n, sloppy }, [full("n1", 4_690)]);
      assert.equal(failuresIn(scenario), 60);
    }
  }
});

const failing = (node: string, operations: "loads" | "stores" | "both", forMs = 60_000): Fault => (
  { kind: "disk-failing", atMs: 500, forMs, node, operations, probability: 1 }
);

Deno.test("a delete says what it found, also if its node leaves the write to another", () => {
  const site = new SimulatedSite(1, 3);
  site.ask("put", ["k"], "n1");
  site.fault(failing("n1", "loads"));
  const [{ coordinator, found }] = site.ask("delete", ["k"], "n1");
  assert.notEqual(coordinator, "n1");
  assert.equal(found, true);
});

for (const operations of ["stores", "loads", "both"] as const) {
  Deno.test(`one disk that fails ${operations} fails no write, not even the first`, () => {
    for (let seed = 1; seed <= 4; seed++) {
      for (const sloppy of [true, false]) {
        const scenario = oneFullDisk(seed, 4, { sloppy }, [failing("n2", operations)]);
        assert.equal(failuresIn(scenario), 0, `seed ${seed}`);
      }
    }
  });
}

Deno.test("a disk that goes on failing does not make clocks grow", () => {
  const updates = each("update", 1_000, {}, Array(40).fill("k"))
    .map((update, i) => ({ ...update, atUs: 1_000_000 + 100_000 * i }));
  const story = play(scenarioOf(3, {}, [failing("n1", "stores")], updates));
  const { violations, operations } = story.end();
  assert.deepEqual([violations, operations.failed + operations.indeterminate], [[], 0]);
  assert.ok(story.run.driver.record.clockEntriesPeak <= 3);
});

Deno.test("after all disks have failed, the first write finds out that they work again", () => {
  for (const sloppy of [true, false]) {
    const faults = ["n1", "n2", "n3", "n4"].map((node) => failing(node, "stores", 4_690));
    assert.equal(failuresIn(oneFullDisk(1, 4, { sloppy }, faults)), 60);
  }
});
