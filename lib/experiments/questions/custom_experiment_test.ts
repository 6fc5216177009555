import assert from "node:assert/strict";
import example from "../data/partition.json" with { type: "json" };
import { ParameterError } from "../../config/parameters.ts";
import { runPoint } from "../runner.ts";
import { customExperiment } from "./custom_experiment.ts";

const SMALL = {
  question: "Does a strict quorum read every write?",
  cluster: { nodes: 3, network: { latency: "exp(1)" } },
  workload: { operations: 300, clients: 5, keys: 10, acts: { get: 1, put: 1 } },
  vary: { quorums: ["3/1/1", "3/2/2"], "workload.clients": [2, 5] },
  checks: [
    { figure: "stale", where: { quorums: "3/2/2", operation: "get" }, most: 0 },
    { figure: "served", least: 100 },
    { figure: "served", where: { quorums: "3/3/3" }, least: 0 },
  ],
};

Deno.test("own experiment: a row for each combination and operation, and checks with bounds", async () => {
  const prepared = customExperiment(SMALL).prepare("simulated", {});
  assert.equal(prepared.pointCount, 4);
  const { signal } = new AbortController();
  const points = await Promise.all([0, 1, 2, 3].map((i) => runPoint(prepared, i, "1", signal)));
  const rows = points.flatMap((point) => [...point.rows]);
  assert.deepEqual(rows.map(({ quorums, clients, operation }) => [quorums, clients, operation]), [
    ["3/1/1", 2, "get"],
    ["3/1/1", 2, "put"],
    ["3/1/1", 5, "get"],
    ["3/1/1", 5, "put"],
    ["3/2/2", 2, "get"],
    ["3/2/2", 2, "put"],
    ["3/2/2", 5, "get"],
    ["3/2/2", 5, "put"],
  ]);
  const total = rows.slice(0, 2).reduce((sum, { operations }) => sum + Number(operations), 0);
  assert.equal(total, 300);
  const stale = (quorums: string) =>
    rows.filter((row) => row.quorums === quorums).reduce((sum, row) => sum + Number(row.stale), 0);
  assert.ok(stale("3/1/1") > 0, "R + W = 2 misses some writes");
  assert.equal(stale("3/2/2"), 0);
  const checks = prepared.checks(rows, {});
  assert.deepEqual(checks.map(({ passed }) => passed), [true, true, false]);
  assert.deepEqual(checks[2]?.measured, "no such row");
  // The same seed gives the same rows.
  assert.deepEqual((await runPoint(prepared, 3, "1", signal)).rows, points[3]?.rows);
});

Deno.test("own experiment: the example is valid, and its plots are drawn from its columns", () => {
  const { name, plots, prepare } = customExperiment(example);
  assert.equal(name, "quorums-under-partition");
  assert.equal(prepare("live", {}).pointCount, 8);
  assert.deepEqual(plots.map(({ x, y, color }) => [x, y, color]), [
    ["quorums", "served", "operation"],
    ["quorums", "stale", "sloppy"],
  ]);
});

Deno.test("own experiment: an error names the field, its value and what is allowed", () => {
  const tries: [Record<string, unknown>, string, RegExp][] = [
    [{ question: undefined }, "question", /must be a sentence .* missing/],
    [{ engine: "model" }, "engine", /one of simulated, live: current value is "model"/],
    [
      { cluster: { config: { r: 9 } } },
      "cluster.config.r",
      /from 1 to 3: current value is 9/,
    ],
    [{ cluster: { noodles: 3 } }, "cluster.noodles", /left out, as known fields/],
    [{ workload: { keys: 0 } }, "workload.keys", /from 1 to 1000000/],
    [{ faults: [{ kind: "flood", atMs: 0 }] }, "faults[0].kind", /one of loss, /],
    [{ vary: { quorums: ["3/4/1"] } }, "vary.quorums", /R from 1 to N, 3: it is '3\/4\/1'/],
    [{ vary: { "cluster.config.sloppy": ["x"] } }, "cluster.config.sloppy", /\(at sloppy=x\)/],
    [{ vary: { engine: ["live"] } }, "vary.engine", /vary quorums, or a field of the scenario/],
    [{ vary: { quorums: [] } }, "vary.quorums", /a list of 1 to 100/],
    [{ plots: [{ y: "speed" }] }, "plots[0].y", /one of served, mean/],
    [{ checks: [{ figure: "stale" }] }, "checks[0].most", /given, or least/],
    [{ checks: [{ figure: "stale", most: "0" }] }, "checks[0].most", /must be a number: /],
    [
      { checks: [{ figure: "stale", where: { n: 1 }, most: 0 }] },
      "checks[0].where.n",
      /columns are/,
    ],
    [{ plot: [] }, "plot", /known fields here are checks, .*plots, .*a scenario's: capacity/],
    [{ cluster: { runs: 2 } }, "cluster.runs", /known fields here are capacity/],
    [{ capacity: { queueMax: 5 } }, "capacity.stepsPerSecond", /missing/],
    [{ nodes: 3, cluster: { nodes: 4 } }, "cluster.nodes", /given too/],
    [{ seed: 3 }, "seed", /--seed/],
    [{ vary: { "cluster.seed": [1, 2] } }, "cluster.seed", /--seed/],
  ];
  for (const [change, field, message] of tries) {
    assert.throws(
      () => customExperiment({ question: "Why?", ...change }),
      (error: ParameterError) => {
        assert.equal(error.issues[0]?.parameter, `experiment.${field}`, error.message);
        assert.match(error.message, message);
        return true;
      },
      field,
    );
  }
});

Deno.test("own experiment: clients that fail over are served with one of four nodes down", async () => {
  const prepared = customExperiment({
    question: "What does a dead node cost?",
    cluster: { nodes: 4, network: { latency: "all=1", clients: "10" } },
    workload: { operations: 400, clients: 4, acts: { get: 1, update: 1 }, think: "1" },
    faults: [{ kind: "crash", node: "n1", atMs: 0, downMs: 600_000 }],
    vary: { "workload.failover": [false, true] },
  }).prepare("simulated", {});
  const { signal } = new AbortController();
  const [[get], [getAgain, putAgain]] = await Promise.all(
    [0, 1].map(async (i) => (await runPoint(prepared, i, "1", signal)).rows),
  );
  assert.ok(get.served > 65 && get.served < 85 && get.p99 < 40, JSON.stringify(get));
  assert.deepEqual([getAgain.served, putAgain.served], [100, 100]);
  assert.equal(getAgain.operations + putAgain.operations, 400);
  assert.ok(getAgain.p99 > 40, "the attempt at the dead node counts");
});

Deno.test("own experiment: with a capacity, latency rises with the load, and the run is recorded", async () => {
  const capacity = { stepsPerSecond: 1_000, queueMax: 500 };
  const file = {
    question: "How does latency grow with the load?",
    workload: { openLoop: true, think: "exp(0.05)", operations: 600, keys: 500 },
    faults: [{ kind: "restart", node: "n1", atMs: 60_000 }],
    vary: { "workload.clients": [1, 8], quorums: ["3/2/2"] },
  };
  const { signal } = new AbortController();
  const run = async (more: object) => {
    const prepared = customExperiment({ ...file, ...more }).prepare("simulated", {});
    const [idle, busy] = await Promise.all([0, 1].map((i) => runPoint(prepared, i, "1", signal)));
    return { growth: busy.rows[0].mean / idle.rows[0].mean, parameters: prepared.parameters };
  };
  const inner = await run({ cluster: { nodes: 4, capacity, config: { readRepair: false } } });
  assert.deepEqual(await run({ nodes: 4, capacity, config: { readRepair: false } }), inner);
  assert.ok(inner.growth > 2, `${inner.growth}`);
  assert.ok((await run({ nodes: 4 })).growth < 1.2);
  assert.partialDeepStrictEqual(inner.parameters, {
    nodes: 4,
    "capacity.stepsPerSecond": 1_000,
    "config.r": 2,
    "config.readRepair": false,
    "network.latency": "1",
    "workload.clients": [1, 8],
    "faults.0.kind": "restart",
    runs: 1,
  });
});
