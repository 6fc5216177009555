/**
 * Tests figures at the start and end of a run, of a fault or of a queue, where the laws of
 * `tests/laws` are easily broken.
 */
import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";

const GETS = { acts: { get: 1 }, operations: 400 };

Deno.test("edges: a message that is held for a moment still takes its latency", async () => {
  const { rows: [{ mean }] } = await ask({
    nodes: 3,
    network: { latency: "all=5" },
    workload: { ...GETS, operations: 1 },
    faults: [{ kind: "clog", atMs: 0, forMs: 1 }],
  });
  assert.equal(mean, 10.05);
});

Deno.test("edges: the step that has just answered a client does not count as waiting", async () => {
  const { rows } = await ask({
    nodes: 1,
    config: { n: 1 },
    capacity: { stepsPerSecond: 1_000, queueMax: 1 },
    workload: { ...GETS, clients: 1, startMs: 100, operations: 100 },
    vary: { "workload.think": ["0", "0.001"] },
  });
  assert.deepEqual(rows.map(({ served }) => served), [100, 100]);
});

Deno.test("edges: a short overload is not served above the capacity, and is marked", async () => {
  const { rows: [{ throughput, tooFew }] } = await ask({
    nodes: 2,
    config: { n: 2, r: 2 },
    capacity: { stepsPerSecond: 500, queueMax: 5 },
    workload: { ...GETS, rate: 3_000 },
    runs: 5,
  });
  assert.ok(throughput > 170 && throughput <= 200, `${throughput}`);
  assert.match(tooFew, /throughput/);
});

Deno.test("edges: the throughput of a short load is right or marked", async () => {
  const slow = { nodes: 1, config: { n: 1 }, network: { clients: "200" } };
  const overloaded = { capacity: { stepsPerSecond: 100, queueMax: 10_000 } };
  const cases = [
    // The clients send their requests in lockstep, and only a few times each.
    [{ clients: 100, think: "600", warmUpMs: 1_500 }, {}, "marked"],
    [{ clients: 300, think: "600" }, {}, "marked"],
    [{ clients: 300, think: "600", openLoop: true }, {}, "marked"],
    [{ clients: 4, think: "600", warmUpMs: 1_500 }, {}, 4],
    // Most clients have not made their first long pause yet.
    [{ clients: 4, think: "mix(0.99*10+0.01*100000)" }, {}, "marked"],
    [{ clients: 4, think: "mix(0.99999*20+0.00001*1000000)" }, {}, "marked"],
    // The first answers come long after the warm-up.
    [{ rate: 400, warmUpMs: 100 }, {}, "marked"],
    [{ rate: 10, warmUpMs: 500, operations: 2_000 }, {}, 10],
    // Only requests of the warm-up are served.
    [{ rate: 1_000, warmUpMs: 1_000 }, overloaded, "marked"],
  ];
  for (const [load, more, expected] of cases) {
    const { rows: [row] } = await ask({ ...slow, ...more, workload: { ...GETS, ...load } });
    assert.equal(row.tooFew?.includes("throughput"), expected === "marked", JSON.stringify(load));
    if (expected !== "marked") assert.ok(Math.abs(row.throughput / expected - 1) < 0.06);
  }
});

Deno.test("edges: a row without a success says why its figures are empty", async () => {
  const { rows: [{ whyEmpty }] } = await ask({
    nodes: 1,
    workload: { operations: 5, acts: { put: 1 } },
  });
  assert.match(whyEmpty, /latencies.* no operation succeeded; lost .* no put was acknowledged/);
});
