/** Tests the checkers of the times under load. `mutants/steady_gallery.ts` makes each one fail. */
import assert from "node:assert/strict";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

/** Runs three nodes with gossip and a light load, and returns the check with this name. */
function checkOf(name, input) {
  const scenario = parseScenario({
    nodes: 3,
    config: { gossipIntervalMs: 200, timeoutMs: 100, partitions: 8, hintedHandoff: true },
    network: { latency: "0.2" },

    ...input,
  });
  return runScenario(scenario).checks.find((check) => check.name === name);
}

Deno.test("under load: a former owner has the time to scan its disk for its copies", () => {
  const { examined, found } = checkOf("handoff-in-time", {
    spares: [{ id: "s1" }],
    knobs: { pageRecords: 2, moveTickMs: 250 },
    workload: { rate: 8, operations: 100_000, keys: 200, acts: { put: 1 } },
    durationMs: 150_000,
    faults: [{ kind: "join", atMs: 30_000, node: "s1" }],
  });
  assert.ok(examined > 0);
  assert.equal(found, 0);
});

Deno.test("under load: the report says why a run with gossip is not judged", () => {
  const noteOf = (input) => checkOf("repair-in-time", { durationMs: 100, ...input }).note;
  assert.equal(noteOf({}), undefined);
  assert.match(
    noteOf({ capacity: { stepsPerSecond: 1_000_000, queueMax: 100 } }),
    /nodes have a capacity/,
  );
  assert.match(noteOf({ network: { bytesPerSecond: 1e9 } }), /links have a bandwidth/);
  assert.match(noteOf({ disk: { store: "5" } }), /more than 1 ms on average/);
});
