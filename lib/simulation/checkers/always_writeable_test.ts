import assert from "node:assert/strict";
import { budgetStarvesQuorum } from "../mutants/availability_mutants.ts";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

Deno.test("always-writeable: a node whose record was torn may refuse puts until it has it back", () => {
  const put = (ms: number, node: string) => (
    { atUs: ms * 1_000, client: 0, act: "put", key: "k", node, options: {} }
  );
  // n2 is killed while it stores its copy, and cannot repair that record while n3 is down.
  const result = runScenario(parseScenario({
    seed: 1,
    nodes: 4,
    config: { r: 2, w: 2, sloppy: true, hintedHandoff: true, gossipIntervalMs: 50 },
    workload: { kind: "script", clients: 1, operations: [put(100, "n1"), put(600, "n2")] },
    durationMs: 1_000,
    faults: [
      { kind: "kill", atMs: 101.2, node: "n2", downMs: 200, torn: 1 },
      { kind: "crash", atMs: 110, node: "n3", downMs: 800 },
    ],
  }));
  assert.equal(result.ok, true);
  assert.equal(result.operations.failed, 1);
  assert.equal(result.checks.find(({ name }) => name === "always-writeable")?.examined, 1);
});

Deno.test("always-writeable: a put that is forwarded to an owner that has just frozen may fail", () => {
  const operations = ["n2", "n3", "n4"].map((node, client) => (
    { atUs: 501_000, client, act: "put", key: "k", node, options: {} }
  ));
  const outcomes = ["n1", "n2", "n3", "n4"].map((node) => {
    const result = runScenario(parseScenario({
      seed: 1,
      nodes: 4,
      config: { n: 1, r: 1, w: 1, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 },
      workload: {
        kind: "script",
        clients: 3,
        operations: operations.filter((each) => each.node !== node),
      },
      durationMs: 20_000,
      faults: [{ kind: "pause", atMs: 500, node, forMs: 15_000 }],
    }));
    assert.deepEqual(result.violations, []);
    const { examined = 0 } = result.checks.find(({ name }) => name === "always-writeable") ?? {};
    return { examined, lost: result.operations.indeterminate };
  });
  // Puts are lost only when the owner is frozen, and the checker must have examined each of those
  // puts.
  const [owner, ...others] = outcomes.filter(({ lost }) => lost > 0);
  assert.deepEqual([owner?.examined, others], [owner?.lost, []]);
  assert.notEqual(owner, undefined);
});

/**
 * Sends n1 a put for each of 40 keys at once, just after a partition that lets n1 reach only n2.
 */
function cutOff(nodes: number, w: number, how: string) {
  const ids = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const operations = Array.from({ length: 40 }, (_, i) => (
    { atUs: 501_000, client: 0, act: "put", key: `k${i}`, node: "n1", options: {} }
  ));
  return parseScenario({
    nodes,
    config: { w, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 },
    workload: { kind: "script", clients: 1, operations },
    faults: [{
      kind: "partition",
      atMs: 500,
      forMs: 9_000,
      groups: [ids.slice(0, 2), ids.slice(2)],
      how,
    }],
  });
}

function checkOf({ checks }: ReturnType<typeof runScenario>) {
  const { examined, found } = checks.find(({ name }) => name === "always-writeable") ?? {};
  return { examined, found };
}

Deno.test("always-writeable: the small side of a partition takes puts, past seven silent nodes", () => {
  const scenario = cutOff(9, 2, "drop");
  assert.deepEqual(checkOf(runScenario(scenario)), { examined: 40, found: 0 });
  assert.notEqual(checkOf(runScenario(scenario, { hook: budgetStarvesQuorum() })).found, 0);
});

Deno.test("always-writeable: nothing is promised past more silent nodes, or without W nodes", () => {
  assert.deepEqual(checkOf(runScenario(cutOff(10, 2, "drop"))), { examined: 0, found: 0 });
  assert.deepEqual(checkOf(runScenario(cutOff(5, 3, "refuse"))), { examined: 0, found: 0 });
});

Deno.test("always-writeable: nodes that refuse cost no patience, and excuse no put", () => {
  const result = runScenario(cutOff(12, 2, "refuse"));
  assert.deepEqual(checkOf(result), { examined: 40, found: 0 });
  assert.equal(result.operations.ok, 40);
});

Deno.test("always-writeable: an owner on a replaced disk waits one patience for a silent peer", () => {
  const putAt = (ms: number) => {
    const result = runScenario(parseScenario({
      nodes: 3,
      config: { sloppy: true, hintedHandoff: true, gossipIntervalMs: 50 },
      workload: {
        kind: "script",
        operations: [{ atUs: ms * 1_000, client: 0, act: "put", key: "k", node: "n2" }],
      },
      faults: [
        { kind: "wipe", atMs: 200, node: "n3", downMs: 100 },
        { kind: "pause", atMs: 250, node: "n1", forMs: 9_000 },
      ],
    }));
    return { ...checkOf(result), ok: result.operations.ok };
  };
  assert.deepEqual(putAt(500), { examined: 0, found: 0, ok: 0 });
  assert.deepEqual(putAt(950), { examined: 1, found: 0, ok: 1 });
});
