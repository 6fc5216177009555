import assert from "node:assert/strict";
import { timed } from "./simulation.ts";
import { runSimulationBench } from "./simulation_process.ts";

Deno.test("the simulator's benchmark completes every operation and repeats the same run", async () => {
  const [small, large, checked] = await runSimulationBench(4_000);
  assert.ok(small !== undefined && large !== undefined);
  assert.deepEqual([small.nodes, large.nodes], [5, 1_000]);
  for (const row of [small, large]) {
    assert.equal(row.failed, 0, row.name);
    assert.ok(row.events > 9 * row.operations, "a request takes a dozen events or so");
    assert.ok(row.eventsPerSecond > 0 && row.elapsedMs > 0);
  }
  assert.deepEqual([checked?.hasWireCheck, checked?.traceHash], [true, small.traceHash]);
  assert.equal(timed(small).traceHash, small.traceHash, "the same run in this process");
});
