import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";
import { readDefinition } from "../questions/definition.ts";
import { answerSentence } from "../questions/summary.ts";
import { exposureOf } from "./exposure.ts";

/** A question in which no get can be served while a node is down. */
const FILE = {
  question: "q",
  nodes: 3,
  config: { r: 3, timeoutMs: 500 },
  network: { latency: "all=10" },
  workload: { operations: 1_000, clients: 4, acts: { get: 1 } },
  faults: [{ kind: "partition", cutOff: 1, atMs: 1_000, forMs: 2_000 }],
};
const paced = { ...FILE, workload: { ...FILE.workload, rate: 200 } };

Deno.test("exposure: a slower load meets less of a fault, and the answer says so", async () => {
  const file = { ...FILE, vary: { "workload.rate": [50, 200] } };
  const result = await ask(file);
  const shares = result.series.exposure.map(({ during }) => Math.round(during / 10));
  assert.deepEqual(shares, [1, 4]);
  assert.match(`${result.warnings}`, /loads differ in length/);
  assert.match(
    answerSentence(readDefinition(file), result),
    /whole load: [\d.]+ to [\d.]+% of its requests met a fault, and [01](\.\d)?( to [01](\.\d)?)?% of those were served/,
  );
});

Deno.test("exposure: a fault of varied length is no mistake, and a lasting one has no share", async () => {
  const varied = await ask({ ...paced, vary: { "faults[0].forMs": [500, 2_000] } });
  assert.doesNotMatch(varied.allWarnings.join(), /differ in length/);
  const faults = [{ ...FILE.faults[0], atMs: 0 }];
  const lasting = await ask({ ...paced, faults, durationMs: 2_000 });
  assert.equal(lasting.series.exposure, undefined);
});

Deno.test("exposure: clients that wait out a fault hide it, unless they have a rate", async () => {
  const recurring = [{ kind: "pause", everyMs: 1_000, forMs: 400 }];
  for (const faults of [FILE.faults, recurring]) {
    assert.match(`${(await ask({ ...FILE, faults })).warnings}`, /too few requests met/);
    assert.doesNotMatch(`${(await ask({ ...paced, faults })).warnings}`, /too few requests met/);
  }
});

Deno.test("exposure: requests in progress meet a fault, and faults without a span are named", async () => {
  const crash = { kind: "crash", node: "n1", atMs: 1_000, downMs: 100 };
  const others = [{ kind: "delay", latency: "100", atMs: 0, forMs: 1e6 }];
  const workload = { ...paced.workload, routing: "balancer" };
  const file = { ...FILE, config: {}, workload, faults: [crash, ...others] };
  const result = await ask(file);
  assert.ok(result.series.exposure[0].servedDuring < 100);
  assert.match(
    answerSentence(readDefinition(file), result),
    /share leaves out the fault “delay”\.$/,
  );
});

Deno.test("exposure: an update whose get fails sends no put, and the run says so", async () => {
  const withActs = (acts) => ask({ ...paced, workload: { ...paced.workload, acts } });
  assert.match(`${(await withActs({ update: 1 })).warnings}`, /served leaves out the put/);
  const brief = await ask({
    ...FILE,
    workload: { rate: 200, operations: 4_000, keys: 1_000, acts: { update: 1 } },
    faults: [{ ...FILE.faults[0], forMs: 100 }],
  });
  assert.match(`${brief.warnings}`, /served leaves out the put/);
  assert.doesNotMatch(
    `${(await withActs({ get: 1, "put-with-context": 1 })).warnings}`,
    /leaves out/,
  );
});

Deno.test("exposure: it is told for any plotted figure of requests", async () => {
  const file = { ...paced, plots: [{ y: "bytes" }, { y: "served" }] };
  assert.match(answerSentence(readDefinition(file), await ask(file)), /met a fault/);
});

Deno.test("exposure: a real process is down for longer than its fault", () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 1, downMs: 1 }];
  const outcome = { scenario: { faults }, history: { measuredFrom: 0 }, recovery: {} };
  const run = { outcome, operations: [], idleFromUs: 9_000 };
  assert.deepEqual(exposureOf(run, "simulated").leftOut, []);
  assert.match(`${exposureOf(run, "live").leftOut}`, /needs to start/);
  faults[0] = { kind: "crash", zone: "a", atMs: 1, downMs: 1 };
  assert.match(`${exposureOf(run, "live").leftOut}`, /needs to start/);
});

Deno.test("exposure: a hold has no share of the load, and one that meets nothing is named", async () => {
  const hold = { kind: "hold", atMs: 100, forMs: 300, node: "n1", what: "replica.get" };
  const workload = { ...paced.workload, operations: 200 };
  const met = await ask({ ...FILE, workload, faults: [hold] });
  assert.deepEqual([met.series.exposure, met.warnings], [undefined, undefined]);
  const idle = await ask({ ...FILE, workload, faults: [hold, { ...hold, key: "misspelt" }] });
  assert.match(`${idle.warnings}`, /^At 1 of 1 point, faults\[1\] kept nothing back[^.]*\.$/);
  const recurring = { kind: "hold", everyMs: 50, forMs: 10, what: "replica.get" };
  const hidden = await ask({
    ...FILE,
    workload,
    faults: [recurring, { ...hold, key: "misspelt" }],
  });
  assert.match(`${hidden.warnings}`, /^At 1 of 1 point, faults\[1\] kept nothing back[^.]*\.$/);
});
