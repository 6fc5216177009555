import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";

const PARTIAL = { nodes: 3, config: { n: 3, r: 1, w: 1 }, network: { latency: "all=10" } };

function script(...steps) {
  const operations = steps.map(([ms, act, node, options = {}]) => (
    { atUs: Math.round(1_000 * ms), client: 0, act, key: "k", node, options }
  ));
  return { kind: "script", operations };
}

Deno.test("stale: a get that follows its put in the same microsecond can miss it", async () => {
  const { rows: [get] } = await ask({
    ...PARTIAL,
    workload: { operations: 600, rate: 20, keys: 1_000_000, acts: { put: 1 }, readBack: 1 },
  });
  assert.ok(Math.abs(get.stale - 100 * (1 - get.siblings)) < 0.01, JSON.stringify(get));
  assert.ok(Math.abs(get.stale - 66.7) < 8, `${get.stale}`);
});

Deno.test("stale: a get that comes just before the acknowledgement has missed nothing", async () => {
  // The put is acknowledged after 1 ms. A scripted get at exactly that time begins before the
  // acknowledgement, so it is not stale.
  for (const [ms, expected] of [[1, 0], [1.001, 100]]) {
    const workload = script([0, "put", "n1"], [ms, "get", "n2"]);
    const { rows: [get] } = await ask({ ...PARTIAL, disk: { load: 0, store: 1 }, workload });
    assert.equal(get.stale, expected);
  }
});

Deno.test("stale: a get can miss a delete that had no context", async () => {
  const workload = script(
    [0, "put", "n1"],
    [100, "delete-blind", "n1"],
    [105, "get", "n2"],
    [200, "get", "n2"],
  );
  const { rows: [get] } = await ask({ ...PARTIAL, workload });
  assert.deepEqual([get.siblings, get.stale], [0.5, 50]);
});

Deno.test("stale: a run says if a delete without an answer excuses its gets", async () => {
  const workload = script([0, "delete-blind", "n1"], [9_000, "put", "n1"], [9_005, "get", "n2"]);
  const faults = [{ kind: "loss", to: ["clients"], probability: 1, atMs: 0, forMs: 100 }];
  const unsure = await ask({ ...PARTIAL, workload, faults, plots: [{ y: "stale" }] });
  assert.match(unsure.warnings.join(), /stale may be too low/);
  const sure = await ask({ ...PARTIAL, workload });
  assert.deepEqual([sure.rows[0].stale, sure.warnings], [100, undefined]);
});

Deno.test("stale: says that it counts what vector clocks have overwritten unread", async () => {
  const answer = (mode) =>
    ask({
      config: { mode },
      plots: [{ y: "stale" }, { y: "lost" }],
      workload: { keys: 1, clients: 8, operations: 300, acts: { update: 1, put: 1 } },
    });
  const { warnings } = await answer("vector-clock");
  assert.match(`${warnings}`, /stale counts .*vector-clock/);
  for (const mode of ["lww", "dvv"]) {
    assert.doesNotMatch((await answer(mode)).allWarnings.join(), /counts a value/);
  }
});
