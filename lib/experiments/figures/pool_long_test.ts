import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";

const TRIALS = 200;

// One node answers after an exponential time with a mean of 10 ms, unless one of its crashes has
// begun within the last second. So failures come in bursts, and operations are not independent.
Deno.test("intervals cover a known value about as often as they claim", async () => {
  const file = {
    nodes: 1,
    config: { n: 1 },
    disk: { load: 0 },
    workload: { rate: 5, operations: 300, keys: 1, acts: { get: 1 } },
    faults: [
      { kind: "delay", from: ["n1"], to: ["clients"], latency: "exp(0.1)", atMs: 0, forMs: 1e7 },
      { kind: "crash", everyMs: 5_000, downMs: 1_000 },
    ],
    runs: 5,
  };
  const up = Math.exp(-1 / 5);
  const known = {
    mean: 10,
    p50: 10 * Math.LN2,
    p99: 10 * Math.log(100),
    served: 100 * up,
    throughput: 5 * up,
  };
  const rows = [];
  for (let seed = 0; seed < TRIALS; seed++) rows.push((await ask(file, `${seed}`)).rows[0]);
  for (const [name, value] of Object.entries(known)) {
    const { length } = rows.filter((row) =>
      row[`${name}Low`] <= value && value <= row[`${name}High`]
    );
    // A 95% interval should cover the true value in 190 of the trials, with a standard deviation of
    // 3.
    assert.ok(length >= 181 && length <= 198, `${name}: ${length} of ${TRIALS}`);
  }
});
