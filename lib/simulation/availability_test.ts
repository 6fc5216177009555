/**
 * Tests which requests succeed while the network is split, a disk is refilled, or the members
 * change.
 */
import assert from "node:assert/strict";
import { Run } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

const CONFIG = { n: 3, r: 2, w: 2, timeoutMs: 1_000, gossipIntervalMs: 200 };
const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);

/** Runs the scenario, which must break no guarantee. Returns its clients' operations. */
function operationsOf(scenario: object) {
  const run = Run.start(parseScenario({ seed: 5, network: { latency: "exp(1)" }, ...scenario }));
  while (!run.isDone) run.advance(100_000);
  assert.deepEqual(run.result().violations, []);
  const operations = run.driver.history.operations.filter(({ healing }) => !healing);
  return { operations, result: run.result() };
}

/**
 * Builds a script. Each row is one client, which sends a request for every key, to the row's nodes
 * in turn.
 */
function script(...rows: [atMs: number, act: string, nodes: string[], options?: object][]) {
  const operations = rows.flatMap(([atMs, act, nodes, options = {}], client) =>
    KEYS.map((key, i) => {
      const node = nodes[i % nodes.length];
      return { atUs: 1_000 * (atMs + 20 * i), client, act, key, node, options };
    })
  );
  return { kind: "script", clients: rows.length, operations };
}

Deno.test("both sides of a partition accept writes, and after it every owner has both", () => {
  const sides = [["n1", "n2"], ["n3", "n4", "n5"]];
  const [left = [], right = []] = sides;
  const { operations } = operationsOf({
    nodes: 5,
    config: { ...CONFIG, sloppy: true, hintedHandoff: true, antiEntropyIntervalMs: 300 },
    faults: [{ kind: "partition", atMs: 500, forMs: 7_500, groups: sides, how: "drop" }],
    workload: script(
      [6_000, "put", left],
      [6_000, "put", right],
      [14_000, "get", sides.flat(), { r: 1 }],
    ),
    durationMs: 15_000,
  });
  assert.deepEqual(operations.filter(({ outcome }) => outcome !== "ok"), []);
  for (const { kind, client, acks, returned } of operations) {
    if (kind === "get") assert.equal(returned.length, 2);
    else assert.ok(acks.length >= 2 && acks.every((id) => sides[client]?.includes(id)), `${acks}`);
  }
});

Deno.test("a wiped disk is refilled without a read, and its node's next writes replace nothing", () => {
  const { operations } = operationsOf({
    nodes: 3,
    config: { ...CONFIG, antiEntropyIntervalMs: 0 },
    faults: [
      { kind: "wipe", atMs: 2_000, node: "n3", downMs: 100 },
      { kind: "partition", atMs: 6_000, forMs: 2_000, groups: [["n1", "n2"], ["n3"]], how: "drop" },
    ],
    workload: script(
      [500, "put", ["n3"]],
      [5_000, "put", ["n3"]],
      [6_500, "get", ["n3"], { r: 1, sloppy: false }],
    ),
    durationMs: 9_000,
  });
  const reads = operations.filter(({ kind }) => kind === "get");
  assert.deepEqual(reads.map(({ returned }) => returned.length), KEYS.map(() => 2));
});

Deno.test("a sixth node joins under load and leaves: no strict read is stale, and few are refused", () => {
  const { operations, result } = operationsOf({
    nodes: 5,
    spares: [{ id: "n6" }],
    config: { ...CONFIG, sloppy: false, partitions: 64 },
    faults: [{ kind: "join", atMs: 500, node: "n6" }, { kind: "leave", atMs: 2_000, node: "n6" }],
    workload: { clients: 14, operations: 4_000, keys: 64, think: "15" },
  });
  assert.deepEqual(result.faults, { join: 1, leave: 1 });
  assert.ok(operations.some(({ acks }) => acks.includes("n6")));
  assert.ok(operations.some(({ startedAt }) => startedAt > 3_000_000));
  const reads = result.checks.find(({ name }) => name === "quorum-reads");
  assert.ok(reads?.asserted && reads.examined > 500, JSON.stringify(reads));
  assert.ok(operations.filter(({ outcome }) => outcome !== "ok").length < operations.length / 100);
});
