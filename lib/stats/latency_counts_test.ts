import assert from "node:assert/strict";
import * as fc from "fast-check";
import { BOUNDS_MS, bucketOf, latencyCounts, quantileMs, totalOf } from "./latency_counts.ts";

function countsOf(latencies: readonly number[]) {
  const counts = latencyCounts();
  for (const ms of latencies) counts[bucketOf(ms)]!++;
  return counts;
}

Deno.test("latency counts: bounds ascend by at most 5%, and include Prometheus' usual ones", () => {
  for (const [i, bound] of BOUNDS_MS.entries()) {
    const before = BOUNDS_MS[i - 1];
    if (before !== undefined) assert.ok(bound > before && bound <= 1.0501 * before, `${bound}`);
  }
  for (const bound of [0.5, 1, 2.5, 5, 10, 25, 250, 2_500, 10_000]) {
    assert.ok(BOUNDS_MS.includes(bound), `${bound}`);
    assert.equal(BOUNDS_MS[bucketOf(bound)], bound);
  }
  assert.equal(bucketOf(0), 0);
  assert.equal(bucketOf(60_000), BOUNDS_MS.length);
});

Deno.test("latency counts: the merged quantile of two nodes is that of all their requests", async () => {
  const latencies = fc.array(fc.double({ min: 0.02, max: 9_000, noNaN: true }), { minLength: 1 });
  await fc.assert(
    fc.property(
      latencies,
      latencies,
      fc.double({ min: 0.01, max: 1, noNaN: true }),
      (one, two, p) => {
        const merged = latencyCounts();
        for (const counts of [countsOf(one), countsOf(two)]) {
          counts.forEach((count, bucket) => merged[bucket]! += count);
        }
        const all = [...one, ...two].toSorted((a, b) => a - b);
        const exact = all[Math.ceil(p * all.length) - 1] as number;
        const quantile = quantileMs(merged, p) as number;
        assert.ok(Math.abs(quantile - exact) <= 0.0501 * exact, `${quantile} for ${exact}`);
        assert.equal(totalOf(merged), all.length);
      },
    ),
  );
  assert.equal(quantileMs(latencyCounts(), 0.5), null);
});
