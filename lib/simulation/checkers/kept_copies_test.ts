import assert from "node:assert/strict";
import { alterReplica } from "../mutants/patches.ts";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

/** n1 and n2 acknowledge a put, which the owner n4 stores too. Then both are removed, in turn. */
const TWO_REMOVALS = parseScenario({
  nodes: 5,
  config: { partitions: 16, sloppy: false, gossipIntervalMs: 100, antiEntropyIntervalMs: 0 },
  knobs: { moveTickMs: 20 },
  network: { latency: "1" },
  durationMs: 30_000,
  convergeWithinMs: 20_000,
  endWhenIdle: false,
  workload: {
    kind: "script",
    clients: 1,
    operations: [{ atUs: 300_000, client: 0, act: "put", key: "k0", node: "n1" }],
  },
  faults: [
    { kind: "remove", atMs: 1_000, node: "n1" },
    { kind: "remove", atMs: 15_000, node: "n2" },
  ],
});

Deno.test("kept-copies: a successor is due a write that a surviving owner has, unacknowledged", () => {
  assert.deepEqual(runScenario(TWO_REMOVALS).violations, []);
  const hook = alterReplica(({ parts: { rangeReceiver } }) => {
    rangeReceiver["onRecord"] = function (pull) {
      this["finishPull"](pull, true);
    };
  });
  const { violations } = runScenario(TWO_REMOVALS, { hook });
  assert.match(violations.map(({ message }) => message).join("\n"), /took the place of n2/);
});
