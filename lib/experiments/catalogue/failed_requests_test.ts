/**
 * Tests that an experiment which expects no failures warns if its parameters make requests fail.
 */
import assert from "node:assert/strict";
import { preparePlan } from "../prepare.ts";
import { runPoint } from "../runner.ts";

/** Half of the messages take longer than any timeout. */
const SLOW = { latency: "mix(0.5*1+0.5*900000)" };
const CASES = [
  ["coordination", { operations: "100" }, SLOW],
  ["divergence", { reads: "100", carts: "10", robotCarts: "1" }, SLOW],
  ["write-buffer", { operations: "100" }, SLOW],
  ["hot-keys", { operations: "1000", keys: "10", nodes: "3" }, { stepMs: "100", clients: "1000" }],
  ["routing", { operations: "100" }, SLOW],
  ["delta-p", { trials: "10", quorums: "3/2/2" }, { latencies: SLOW.latency }],
  ["latest-proportion", { trials: "10" }, SLOW],
];

async function warningsOf(experiment, given) {
  const prepared = preparePlan({ experiment, engine: "simulated", given });
  const { warnings = [] } = await runPoint(prepared, 0, "1", new AbortController().signal);
  return warnings.join();
}

for (const [experiment, small, failing] of CASES) {
  Deno.test(`${experiment} warns if its figures leave out failed requests`, async () => {
    assert.equal(await warningsOf(experiment, small), "");
    assert.match(await warningsOf(experiment, { ...small, ...failing }), /some requests failed/);
  });
}
