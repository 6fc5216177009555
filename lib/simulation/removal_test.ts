/**
 * Tests removed nodes that come back, and the state that they leave behind, in simulated clusters.
 */
import assert from "node:assert/strict";
import destroyed from "../../tests/scenarios/destroyed_while_joining.json" with { type: "json" };
import newDisk from "../../tests/scenarios/removed_node_gets_new_disk.json" with { type: "json" };
import notAdmitted from "../../tests/scenarios/removed_node_not_admitted_again.json" with {
  type: "json",
};
import type { Fault } from "../faults/faults.ts";
import { Run } from "./run.ts";
import { parseScenario, type Scenario } from "./scenario/scenario.ts";

const BASE = { name: "removal", seed: 5, network: { latency: "1" }, durationMs: 15_000 };

function put(key: string, node: string, atMs: number) {
  return { atUs: atMs * 1_000, client: 0, act: "put", key, node, options: {} };
}

function run(scenario: Scenario) {
  const seen: string[] = [];
  const started = Run.start(scenario, {
    tracer: { observed: (node, { type }) => seen.push(`${node} ${type}`) },
  });
  while (!started.isDone) started.advance(100_000);
  return { seen, result: started.result(), machines: started.simulation.machines };
}

Deno.test("a node that returned with an empty disk stays out with the one it was removed with", () => {
  const faults: Fault[] = [
    { kind: "replace", atMs: 503, node: "n2", by: "s1" },
    { kind: "return", atMs: 932, node: "n2" },
    // At this time n2 is already a member again, with another directory.
    { kind: "restore", atMs: 1_554, node: "n2", agoMs: 1_430, downMs: 0 },
  ];
  const { seen, result, machines } = run(parseScenario({
    ...BASE,
    nodes: 2,
    spares: [{ id: "s1" }],
    config: { n: 3, r: 1, w: 2, gossipIntervalMs: 200, timeoutMs: 100, partitions: 8 },
    workload: { kind: "script", clients: 1, operations: [put("k", "n1", 1_600)] },
    faults,
  }));
  assert.deepEqual(result.violations, []);
  assert.ok(seen.includes("n2 old-directory"));
  const n2 = machines.find(({ id }) => id === "n2")?.replica;
  const entry = n2?.membership.entry("n2");
  assert.equal(entry?.memberStatus, "member");
  assert.equal(entry?.member.dataId, n2?.life.dataId);
  assert.ok(!entry?.removedData?.includes(n2?.life.dataId ?? ""));
});

Deno.test("a damaged record of which no other owner has anything is replaced once all are back", () => {
  const { result } = run(parseScenario({
    ...BASE,
    nodes: 3,
    config: {
      n: 3,
      r: 2,
      w: 3,
      sloppy: false,
      timeoutMs: 250,
      patienceMs: 60,
      gossipIntervalMs: 200,
      antiEntropyIntervalMs: 5_000,
      scrubIntervalMs: 100,
    },
    workload: {
      kind: "script",
      clients: 1,
      operations: [
        put("k", "n3", 1_000),
        { ...put("k", "n3", 1_500), act: "get" },
        { ...put("other", "n3", 2_000), act: "get" },
      ],
    },
    faults: [
      { kind: "crash", atMs: 900, node: "n1", downMs: 1_500 },
      { kind: "crash", atMs: 900, node: "n2", downMs: 1_500 },
      { kind: "disk-corrupt", atMs: 1_400, node: "n3", records: 4 },
    ],
  }));
  assert.deepEqual(result.violations, []);
});

Deno.test("a node that is removed while it is cut off goes on alone, and hears of it later", () => {
  const { result, machines } = run(parseScenario({
    ...BASE,
    nodes: 4,
    config: { n: 3, r: 2, w: 2, gossipIntervalMs: 200, timeoutMs: 100, partitions: 8 },
    workload: {
      kind: "script",
      clients: 1,
      operations: [put("k", "n1", 100), put("alone", "n2", 1_500), put("k", "n1", 2_500)],
    },
    faults: [
      {
        kind: "partition",
        atMs: 500,
        forMs: 1_500,
        groups: [["n2"], ["n1", "n3", "n4"]],
        how: "refuse",
      },
      { kind: "remove", atMs: 500, node: "n2", alive: true },
    ],
  }));
  assert.deepEqual(result.violations, []);
  const n2 = machines.find(({ id }) => id === "n2");
  assert.equal(n2?.replica?.membership.memberStatus("n2"), "removed");
  assert.ok((n2?.disk.size ?? 0) > 0, "what it has counts for nothing, but it is still there");
});

Deno.test("a removed node that runs again and is not admitted may keep what it has", () => {
  const { result, machines } = run(parseScenario(notAdmitted));
  assert.deepEqual(result.violations, []);
  const n3 = machines.find(({ id }) => id === "n3");
  assert.equal(n3?.replica?.membership.memberStatus("n3"), "removed");
  assert.ok((n3?.disk.size ?? 0) > 0);
});

Deno.test("what a removed node stores counts for nothing, on its new disk too", () => {
  assert.deepEqual(run(parseScenario(newDisk)).result.violations, []);
});

Deno.test("a node whose machine is destroyed while its join waits joins on another one", () => {
  const started = Run.start(parseScenario(destroyed));
  while (!started.advance(10_000));
  const { machines } = started.simulation;
  const isMember = (id) => machines.some(({ replica }) => replica?.membership.isActive(id));
  assert.ok(!machines.some(({ id, isGone }) => isGone && isMember(id)), "a member that never runs");
  assert.deepEqual(started.result().violations, []);
  assert.equal(started.result().faults.join, 1);
});

Deno.test("a removal is repeated if the only disk that had it was destroyed", () => {
  const { result, machines } = run(parseScenario({
    ...BASE,
    nodes: 4,
    config: { n: 3, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200, timeoutMs: 100 },
    workload: { kind: "script", clients: 1, operations: [put("k", "n2", 2_000)] },
    faults: [
      {
        kind: "partition",
        atMs: 400,
        forMs: 1_000,
        groups: [["n1"], ["n2"], ["n3"], ["n4"]],
        how: "refuse",
      },
      { kind: "remove", atMs: 500, node: "n1" },
      // n2 has committed the removal of n1, and could tell no other node.
      { kind: "remove", atMs: 1_000, node: "n2" },
    ],
  }));
  assert.deepEqual(result.violations, []);
  const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("n1"));
  assert.deepEqual(statuses, [undefined, undefined, "removed", "removed"]);
  assert.equal(machines[0]?.isGone, true);
});

Deno.test("a running node is a member as before if the only disk that had its removal is replaced", () => {
  const { result, machines } = run(parseScenario({
    ...BASE,
    nodes: 4,
    config: { n: 3, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200, timeoutMs: 100 },
    workload: { kind: "script", clients: 1, operations: [put("k", "n3", 3_000)] },
    faults: [
      {
        kind: "partition",
        atMs: 400,
        forMs: 1_000,
        groups: [["n1"], ["n2"], ["n3"], ["n4"]],
        how: "refuse",
      },
      { kind: "remove", atMs: 500, node: "n1", alive: true },
      // n2 has committed the removal of n1, and could tell no other node.
      { kind: "wipe", atMs: 1_000, node: "n2", downMs: 100 },
    ],
  }));
  assert.deepEqual(result.violations, []);
  const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("n1"));
  assert.deepEqual(statuses, ["member", "member", "member", "member"]);
});

Deno.test("a node that has joined again is removed, whatever a member that was cut off remembers", () => {
  const groups = [["n3"], ["n1", "n2", "n4", "s1"]];
  // The seeds cover two cases: n3 says that s1 was removed already, and n3 lets s1 join again while
  // another member removes it.
  for (const seed of [1, 39]) {
    const { result, machines } = run(parseScenario({
      ...BASE,
      seed,
      nodes: 4,
      spares: [{ id: "s1" }],
      config: { n: 3, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200, timeoutMs: 100 },
      workload: { kind: "script", clients: 1, operations: [put("k", "n1", 4_000)] },
      faults: [
        { kind: "join", atMs: 500, node: "s1" },
        { kind: "remove", atMs: 1_500, node: "s1" },
        { kind: "partition", atMs: 2_500, forMs: 1_500, groups, how: "refuse" },
        { kind: "join", atMs: 2_600, node: "s1" },
        { kind: "remove", atMs: 3_300, node: "s1" },
      ],
    }));
    assert.deepEqual(result.violations, [], `seed ${seed}`);
    const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("s1"));
    assert.deepEqual(statuses, ["removed", "removed", "removed", "removed", undefined]);
  }
});

Deno.test("a node that registers its new disk while it is cut off does not undo its removal", () => {
  const { result, machines } = run(parseScenario({
    ...BASE,
    nodes: 4,
    config: { n: 4, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200, timeoutMs: 100 },
    workload: { kind: "script", clients: 1, operations: [put("k", "n1", 5_000)] },
    faults: [
      // n3 is kept down, because n4 must hear from n3 before it can register its new disk.
      { kind: "kill", atMs: 400, node: "n3", downMs: 2_100, torn: 0 },
      { kind: "wipe", atMs: 500, node: "n4", downMs: 200 },
      {
        kind: "partition",
        atMs: 1_500,
        forMs: 2_500,
        groups: [["n1", "n2"], ["n3", "n4"]],
        how: "refuse",
      },
      { kind: "remove", atMs: 1_600, node: "n4", alive: true },
    ],
  }));
  assert.deepEqual(result.violations, []);
  const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("n4"));
  assert.deepEqual(statuses.slice(0, 3), ["removed", "removed", "removed"]);
});

Deno.test("a machine is not switched off while only its own node can know that it has left", () => {
  const kill = { kind: "kill", atMs: 600, downMs: 500 };
  const { result, machines } = run(parseScenario({
    ...BASE,
    nodes: 3,
    config: { n: 1, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200 },
    workload: { kind: "script", clients: 1, operations: [put("k", "n1", 3_000)] },
    faults: [
      { kind: "leave", atMs: 500, node: "n3", ends: true },
      { ...kill, node: "n1" },
      { ...kill, node: "n2" },
    ],
  }));
  assert.deepEqual(result.violations, []);
  const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("n3"));
  assert.deepEqual(statuses, ["left", "left", undefined]);
});

Deno.test("a machine is not switched off when its node has left but is to join again", () => {
  for (const [endsAtMs, joinsAtMs] of [[1_600, 1_610], [1_610, 1_600]] as const) {
    const { result, machines } = run(parseScenario({
      ...BASE,
      nodes: 1,
      spares: [{ id: "s1" }],
      config: { n: 2, r: 1, w: 1, partitions: 8, gossipIntervalMs: 200 },
      workload: { kind: "script", clients: 1, operations: [put("k", "n1", 3_000)] },
      faults: [
        { kind: "join", atMs: 500, node: "s1" },
        { kind: "leave", atMs: 800, node: "s1" },
        // n1 knows that s1 has left, and its pause delays its answers to the two requests.
        { kind: "pause", atMs: 1_500, forMs: 500, node: "n1" },
        { kind: "leave", atMs: endsAtMs, node: "s1", ends: true },
        { kind: "join", atMs: joinsAtMs, node: "s1" },
      ],
    }));
    assert.deepEqual(result.violations, []);
    const statuses = machines.map(({ replica }) => replica?.membership.memberStatus("s1"));
    assert.deepEqual(statuses, ["member", "member"]);
  }
});
