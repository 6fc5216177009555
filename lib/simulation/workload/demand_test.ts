import assert from "node:assert/strict";
import { Run } from "../run.ts";
import { formatScenario, parseScenario, parseScenarioText } from "../scenario/scenario.ts";
import { unusedSettings } from "../scenario/unused_settings.ts";
import { editable } from "../time_machine/timeline.ts";

function historyOf(scenario) {
  const run = Run.start(parseScenario(scenario), { json: false });
  while (run.driver.phase === "safety" && !run.isDone) run.step();
  assert.equal(run.exception, null);
  return run.driver.history;
}

Deno.test("a rate counts both halves of an update, however slow the answers are", () => {
  const workload = { rate: 500, operations: 2_000, clients: 2, acts: { get: 1, update: 1 } };
  const { operations } = historyOf({ network: { clients: "20" }, workload });
  const seconds = operations.at(-1).startedAt / 1e6;
  assert.ok(Math.abs(seconds - 4) < 0.3, `${seconds}`);
});

Deno.test("a preload writes each key, and neither it nor the warm-up counts", () => {
  const workload = {
    keys: 40,
    preload: true,
    startMs: 100,
    warmUpMs: 20,
    operations: 50,
    acts: { get: 1 },
  };
  const { operations, measuredFrom } = historyOf({ workload });
  const { put, get } = Object.groupBy(operations, ({ kind }) => kind);
  assert.deepEqual(
    [new Set(put.map(({ key }) => key)).size, get[0].startedAt, measuredFrom],
    [40, 100_000, 120_000],
  );
  assert.equal(get.filter(({ startedAt }) => startedAt >= measuredFrom).length, 50);
  assert.ok(get.length > 100 && get.every(({ returned }) => returned.length === 1));
});

Deno.test("a warm-up ends although a dead node refuses in no time", () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 0, downMs: 1_000 }];
  const workload = { clients: 1, warmUpMs: 10, operations: 5 };
  assert.equal(historyOf({ nodes: 1, config: { n: 1 }, faults, workload }).measured, 5);
});

Deno.test("a trace is sent in its order and at its times, also beyond an hour", () => {
  const trace = { rows: "0 put a b\n0 get c\n9000 update a b\n7200000000 delete a b" };
  const { operations } = historyOf({ workload: { trace, sharedContexts: true } });
  assert.deepEqual(operations.map(({ kind, key }) => `${kind} ${key}`), [
    "put a b",
    "get c",
    "get a b",
    "put a b",
    "delete a b",
  ]);
  assert.deepEqual(
    [operations[2].startedAt, operations[4].startedAt, operations[4].parents],
    [9_000, 7.2e9, [4]],
  );
  assert.ok(historyOf({ workload: { trace, rate: 100 } }).operations[4].startedAt < 1e6);
});

const FULL = {
  nodes: 6,
  config: { sloppy: true, hintedHandoff: true, gossipIntervalMs: 200 },
  network: { zones: { eu: { us: "uniform(30,50)" } } },
  workload: {
    pattern: "latest",
    inserts: 0.5,
    rate: 100,
    operations: 200,
    zone: "us",
    preload: true,
    sharedContexts: true,
  },
  faults: [{ kind: "crash", everyMs: 300, downMs: 100 }],
};

Deno.test("a saved file, a clone and the time machine repeat a run with all of that", () => {
  const scenario = parseScenario(FULL);
  assert.deepEqual(parseScenarioText(formatScenario(scenario)), scenario);
  const run = Run.start(scenario);
  while (run.driver.history.measured < 100) run.step();
  const [copy, result] = [run.clone().finish(), run.finish()];
  assert.deepEqual([result.violations, result.traceHash], [[], copy.traceHash]);
  assert.ok(result.faults.crash > 3 && run.driver.keys.has("k70"));
  const ends = (each) =>
    historyOf(each).operations.map(({ key, outcome, returned }) => [key, outcome, returned]);
  assert.deepEqual(ends(editable(scenario)), ends(scenario));
});

Deno.test("a load that contradicts itself is refused, and one without effect is named", () => {
  const cases = [
    [{ rate: 5, think: "3" }, /think must be left out, as the rate/],
    [{ rate: 5, openLoop: false }, /openLoop must be left out/],
    [{ trace: "a.csv" }, /only a command/],
    [{ trace: { rows: "5 get a\n4 get a" } }, /in the order of their times: .*4 get a/],
    [{ zone: "eu" }, /network.zones must be given/],
  ];
  for (const [workload, message] of cases) {
    assert.throws(() => parseScenario({ workload }), message);
  }
  const unused = (workload) =>
    unusedSettings(parseScenario({ workload })).map(({ field }) => field);
  assert.deepEqual(unused({ pattern: "uniform", skew: 2 }), ["workload.skew"]);
  assert.deepEqual(unused({ trace: { rows: "0 get a" }, keys: 5 }), ["workload.keys"]);
});

Deno.test("a trace's load ends, although a row found no room and an update then failed", () => {
  const workload = { operations: 2, trace: { rows: "0 update k\n1000 get k" } };
  const faults = [{ kind: "loss", probability: 1, atMs: 0, forMs: 100 }];
  const run = Run.start(parseScenario({ nodes: 3, workload, faults }));
  while (run.driver.phase === "safety") run.step();
  assert.equal(run.driver.healedAt, run.driver.history.get(1).endedAt);
});

Deno.test("the rate of a trace counts the gets that read its puts back", () => {
  const trace = { rows: Array(600).fill("0 put k").join("\n") };
  const { operations } = historyOf({ workload: { rate: 100, readBack: 1, trace } });
  const seconds = operations.at(-1).startedAt / 1e6;
  assert.ok(Math.abs(seconds - 6) < 1, `${seconds}`);
});
