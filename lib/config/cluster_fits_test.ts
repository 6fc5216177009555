import assert from "node:assert/strict";
import { type ClusterConfig, clusterConfig, ConfigError } from "../dynamo/types/config.ts";
import { requireFits, warningsOf } from "./cluster_fits.ts";

const planned = (nodes: number, config: Partial<ClusterConfig> = {}, latency?: string) => ({
  nodes,
  config: clusterConfig(config),
  latency,
});

Deno.test("a cluster in which no request can succeed is refused, with the field that is wrong", () => {
  for (
    const [cluster, message] of [
      [planned(1), /^nodes must be at least 2, because a get needs R=2 .* put W=2/],
      [planned(2, { r: 1, w: 1, pw: 3 }), /^nodes must be at least 3, .* R=1 .* PW=3/],
      [planned(9, { partitions: 8 }), /^partitions must be at least .* 9/],
      [planned(5, {}, "1000"), /^timeoutMs must leave time .* is 2000, .* gets/],
      [planned(5, { w: 3 }, "R,S=0;W=uniform(1500,1600);A=600"), /drawn puts/],
    ] as const
  ) {
    assert.throws(() => requireFits(cluster), (error) => {
      assert.ok(error instanceof ConfigError);
      assert.match(error.message, message);
      return true;
    });
  }
});

Deno.test("what can work is not refused: quorums of one need no message", () => {
  requireFits(planned(5));
  requireFits(planned(1, { r: 1, w: 1 }));
  requireFits(planned(5, { r: 1, w: 1 }, "5000"));
  requireFits(planned(5, {}, "900"));
  assert.deepEqual(warningsOf(planned(5)), []);
  assert.deepEqual(warningsOf(planned(5, {}, "all=10")), []);
});

Deno.test("what works badly is said: replicas, time, hints, memory", () => {
  const warned = (...cluster: Parameters<typeof planned>) =>
    warningsOf(planned(...cluster)).join(" ");
  assert.match(warned(2), /^N is 3, but a key has only 2 owners until more nodes join\.$/);
  assert.match(warned(5, {}, "exp(0.001)"), /About \d\d% of gets fail.*About \d\d% of puts fail/);
  assert.match(warned(5, {}, "all=400"), /^Most gets wait longer than 500 ms.*Most puts/);
  assert.match(warned(5, {}, "10"), /no effect on forwarded requests.* all=/);
  assert.match(warned(5, { hintsMax: 0 }), /^hintsMax is 0/);
  assert.match(warned(5, { hintTtlMs: 10 }), /^Hints expire after 10 ms/);
  assert.match(
    warningsOf(planned(64), 2 ** 31).join(),
    /^64 nodes need about 6\.3 GiB of memory under load, and 2\.0 GiB are free\.$/,
  );
});
