import assert from "node:assert/strict";
import { Run } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

const hold = (what, more) => ({ kind: "hold", atMs: 0, forMs: 500, node: "n1", what, ...more });
const op = (atMs, act, key, node = "n1") => ({ atUs: atMs * 1_000, client: 0, act, key, node });
const PUTS = [op(100, "put", "a"), op(200, "put", "b")];

function started(faults, operations = PUTS, w = 3) {
  const config = { partitions: 8, gossipIntervalMs: 100, sloppy: false, w };
  const workload = { kind: "script", clients: 1, operations };
  const lasts = { durationMs: 2_000, endWhenIdle: false };
  return Run.start(parseScenario({ nodes: 3, config, workload, faults, ...lasts }));
}

/**
 * Returns, for each of the two puts, when it reached this node's disk and when it ended, in tenths
 * of a second.
 */
function times(node, ...faults) {
  const run = started(faults);
  assert.deepEqual(run.finish().violations, []);
  const { history, record } = run.driver;
  return history.operations.slice(0, 2).map(({ id, endedAt }) =>
    [record.committedAt(id, run.simulation.indexOf(node)), endedAt].map((us) =>
      Math.floor(us / 1e5)
    )
  );
}

Deno.test("hold: only the first such call is late, to that peer and for that key", () => {
  assert.deepEqual(times("n2", hold("replica.put", { peer: "n2" })), [[5, 5], [2, 2]]);
  assert.deepEqual(times("n2", hold("replica.put", { peer: "n3" })), [[1, 5], [2, 2]]);
  assert.deepEqual(times("n2", hold("replica.put", { peer: "n2", key: "b" })), [[1, 1], [5, 5]]);
});

Deno.test("hold: a late answer follows work that was done in time", () => {
  assert.deepEqual(times("n2", hold("replica.put", { peer: "n2", answer: true }))[0], [1, 5]);
  assert.deepEqual(times("n1", hold("store"))[0], [5, 5]);
  assert.deepEqual(times("n1", hold("store", { answer: true }))[0], [1, 5]);
});

Deno.test("hold: one that has met nothing does not count, and healing ends the others", () => {
  assert.deepEqual(started([hold("reap.ask")]).finish().faults, {});
  assert.equal(times("n2", hold("replica.put", { peer: "n2", forMs: 60_000 }))[0][0], 20);
});

Deno.test("hold: a copy of the run has what is held, and releases it by itself", () => {
  const run = started([hold("store"), hold("replica.put", { key: "b" })]);
  while (run.simulation.now < 150_000) run.step();
  const result = run.clone().finish();
  assert.deepEqual([result.faults, result.traceHash], [{ hold: 2 }, run.finish().traceHash]);
  assert.equal(result.messages.held, 1);
});

Deno.test("hold: a field that could never match is refused", () => {
  assert.throws(() => started([hold("put")]), /faults\[0\].what must be .*replica\.put/);
  assert.throws(() => started([hold("load", { peer: "n2" })]), /peer must be left out/);
  assert.throws(() => started([hold("gossip", { key: "a" })]), /key must be left out/);
});

Deno.test("a load from before a refill does not count for a read that ends after it", () => {
  const atN2 = (what, atMs, forMs, more) => hold(what, { node: "n2", atMs, forMs, ...more });
  const faults = [
    { kind: "loss", atMs: 0, forMs: 900, to: ["n3"], legs: ["W"], probability: 1 },
    { kind: "wipe", atMs: 1_000, node: "n2", downMs: 0 },
    atN2("replica.get", 1_000, 100, { peer: "n1" }),
    atN2("replica.get", 1_050, 500, { peer: "n1" }),
    atN2("load", 1_050, 300, { answer: true }),
  ];
  const run = started(faults, [op(100, "put", "k"), op(1_050, "get", "k", "n2")], 2);
  run.finish();
  const { returned, acks } = run.driver.history.operations[1];
  assert.deepEqual([returned, acks], [[1], ["n3", "n2"]]);
});
