import assert from "node:assert/strict";
import { mutantNamed } from "../mutants/mutants.ts";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

Deno.test("snapshots-hold: a value that only a lagging snapshot has must stay deleted", () => {
  const nodes = ["n1", "n2", "n3"];
  const step = (ms, act, node, options = {}) => ({
    atUs: ms * 1_000,
    client: 0,
    act,
    key: "k",
    node,
    options,
  });
  const scenario = parseScenario({
    nodes: 3,
    workload: {
      kind: "script",
      operations: [
        step(100, "put", "n1"),
        step(300, "delete", "n1"),
        step(4_000, "get", "n3", { r: 1 }),
      ],
    },
    faults: [
      { kind: "crash", atMs: 200, node: "n3", downMs: 200 },
      ...nodes.map((node) => ({
        kind: "restore",
        atMs: 1_000,
        node,
        agoMs: 100,
        downMs: 1,
        name: "a",
      })),
    ],
  });
  assert.deepEqual(runScenario(scenario).violations, []);
  const { violations } = runScenario(scenario, {
    hook: mutantNamed("snapshots-uncompared").createHook(),
  });
  assert.match(violations.map(({ message }) => message).join(), /put #1 of k .* is back in get #3/);
});
