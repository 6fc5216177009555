import assert from "node:assert/strict";
import { Run, runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { Clients } from "./clients.ts";

const scenarioOf = (workload: object) => parseScenario({ seed: 1, nodes: 3, workload });

Deno.test("a curve lengthens the clients' pauses, and repeats", () => {
  const scenario = scenarioOf({ think: "10", curve: "step", curveMs: 1_000 });
  const clients = new Clients(parseScenario(JSON.parse(JSON.stringify(scenario))));
  const pauses = [0, 460, 600, 1_100].map((ms) => clients.thinkUs(0, ms * 1_000) / 1_000);
  assert.deepEqual(pauses, [80, 45, 10, 80]);
});

Deno.test("a curve needs its length, and pauses to lengthen", () => {
  const cases: [object, RegExp][] = [
    [{ think: "10", curve: "day" }, /workload.curveMs must be a number/],
    [{ curve: "day", curveMs: 10 }, /workload.think must be above 0/],
    [{ curveMs: 10 }, /workload.curveMs must be left out/],
    [{ curve: "day.csv" }, /workload.curve must be a load curve; a file cannot be read here/],
  ];
  for (const [workload, message] of cases) assert.throws(() => scenarioOf(workload), message);
});

Deno.test("an open loop keeps its rate when answers are slow, and needs pauses", () => {
  const sent = (openLoop: boolean) =>
    runScenario(parseScenario({
      network: { clients: "45" },
      workload: { clients: 1, think: "10", acts: { put: 1 }, openLoop },
      durationMs: 1_005,
    })).operations.total;
  assert.deepEqual([sent(false), sent(true)], [10, 100]);
  assert.throws(() => scenarioOf({ openLoop: true }), /workload.think must be above 0/);
  assert.throws(() => scenarioOf({ openLoop: "yes", think: "1" }), /workload.openLoop must be/);
});

Deno.test("a balancer sends nothing to a node while a fault stops it", () => {
  const faults = [
    { kind: "crash", node: "n1", atMs: 10, downMs: 10 },
    { kind: "pause", node: "n2", atMs: 15, forMs: 10 },
    { kind: "remove", node: "n3", atMs: 30 },
    { kind: "return", node: "n3", atMs: 40 },
  ];
  const scenario = parseScenario({ nodes: 3, workload: { routing: "balancer" }, faults });
  const [clients, { simulation }] = [new Clients(scenario), Run.start(scenario)];
  const asked = (ms: number) =>
    [...new Set(Array.from({ length: 50 }, () => clients.draw(simulation, 0, ms * 1_000).node))]
      .sort().join();
  assert.deepEqual(
    [9, 10, 15, 20, 35, 40].map(asked),
    ["n1,n2,n3", "n2,n3", "n3", "n1,n3", "n1,n2", "n1,n2,n3"],
  );
});

Deno.test("a scripted write sends the context of the operation that it names", () => {
  const op = (atUs, client, act, key, more) => ({ atUs, client, act, key, node: "n1", ...more });
  const run = Run.start(parseScenario({
    nodes: 3,
    workload: {
      kind: "script",
      clients: 2,
      operations: [
        ...["a", "b"].map((key) => op(1_000, 0, "put", key)),
        ...["a", "b"].map((key) => op(50_000, 1, "put-with-context", key, { contextOf: 1_000 })),
        ...["a", "b"].map((key) => op(100_000, 1, "get", key)),
      ],
    },
  }));
  run.finish();
  const gets = run.driver.history.operations.slice(4, 6);
  assert.deepEqual(gets.map(({ returned }) => returned), [[3], [4]]);
});
