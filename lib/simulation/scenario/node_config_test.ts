import assert from "node:assert/strict";
import { Run } from "../run.ts";
import { parseScenario } from "./scenario.ts";

const config = { gossipIntervalMs: 1_000, reapIntervalMs: 5_000, tombstoneGraceMs: 60_000 };

Deno.test("node config: a node has its own settings, also after a restart, and no other node does", () => {
  const run = Run.start(parseScenario({
    nodes: 3,
    config,
    nodeConfig: { n2: { tombstoneGraceMs: 10_000, coordinator: "random" } },
    workload: { operations: 20, think: "10", clients: 1 },
    faults: [{ kind: "restart", atMs: 50, node: "n2" }],
  }));
  assert.equal(run.finish().ok, true);
  const { machines } = run.simulation;
  assert.equal(machines[1]?.boot, 2);
  assert.deepEqual(
    machines.map(({ replica }) =>
      `${replica?.config.tombstoneGraceMs} ${replica?.config.coordinator}`
    ),
    ["60000 first", "10000 random", "60000 first"],
  );
});

Deno.test("node config: what the checkers could not judge is refused, with what is allowed", () => {
  const refusals = [
    [{ n9: {} }, /nodeConfig\.n9 must be left out/],
    [{ n1: { w: 1 } }, /nodeConfig\.n1\.w must be left out, as known fields here are .*gossipInt/],
    [
      { n1: { gossipIntervalMs: 2_000 } },
      /gossipIntervalMs must be at most config.gossipIntervalMs/,
    ],
    [{ n1: { gossipIntervalMs: "100" } }, /gossipIntervalMs must be a whole number from 1 to 1000/],
    [{ n1: { reapIntervalMs: 0 } }, /reapIntervalMs must be a whole number from 1 to 5000/],
    [{ n1: { scrubIntervalMs: 5 } }, /scrubIntervalMs must be left out, as .* turns that work off/],
    [{ n1: { tombstoneGraceMs: 100 } }, /tombstoneGraceMs must be a whole number from 2000 to/],
  ] as const;
  for (const [nodeConfig, message] of refusals) {
    assert.throws(() => parseScenario({ nodes: 3, config, nodeConfig }), message);
  }
});
