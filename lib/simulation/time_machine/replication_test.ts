import assert from "node:assert/strict";
import { parseScenario } from "../scenario/scenario.ts";
import { replicationOf } from "./replication.ts";
import { Timeline } from "./timeline.ts";

function changesIn(faults) {
  const timeline = Timeline.start(parseScenario({
    nodes: 4,
    spares: [{ id: "s1" }],
    config: { gossipIntervalMs: 200 },
    workload: { clients: 1, operations: 20, keys: 2, think: "500" },
    faults,
  }));
  while (!timeline.advance(10_000));
  return replicationOf(timeline).changes;
}

const JOIN = { kind: "join", atMs: 500, node: "s1" };
const REMOVE = { kind: "remove", atMs: 3_000, node: "s1" };

Deno.test("replication: a node that joins for the second time is a change of its own", () => {
  const changes = changesIn([JOIN, REMOVE, { kind: "return", atMs: 6_000, node: "s1" }]);
  assert.deepEqual(changes.map(({ isJoin }) => isJoin), [true, false, true]);
  assert.ok(changes[2].at >= 6_000_000);
  assert.ok(changes[2].heard.length > 0 && changes[2].heard.every(({ at }) => at >= 6_000_000));
});

Deno.test("replication: a node that hears of the changes late adds none", () => {
  const changes = changesIn([JOIN, REMOVE, {
    kind: "crash",
    atMs: 400,
    downMs: 5_000,
    node: "n4",
  }]);
  assert.deepEqual(changes.map(({ isJoin }) => isJoin), [true, false]);
});
