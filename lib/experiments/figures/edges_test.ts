/** Figures at the edges of a run, a fault or a queue, where the laws of `tests/laws` are easily broken. */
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
