/** A node whose disk is full steps aside, and returns to its work when it has room. */
import assert from "node:assert/strict";
import type { Fault } from "./faults/faults.ts";
import { fullAndFrozen, oneFullDisk } from "./mutants/availability_mutants.ts";
import { runScenario } from "./run.ts";
import type { Scenario } from "./scenario/scenario.ts";

/** How many operations did not succeed. No checker may find anything. */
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
      // The seed decides which node gets the first put.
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
      // Half of the writes come before the disk has room.
      const scenario = oneFullDisk(1, nodes, { n, r: 1, w: n, sloppy }, [full("n1", 4_690)]);
      assert.equal(failuresIn(scenario), 60);
    }
  }
});
