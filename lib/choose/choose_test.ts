import assert from "node:assert/strict";
import { parseLegs } from "../random/latency.ts";
import { givePartitions } from "../dynamo/ring/rebalance.ts";
import { Ring } from "../dynamo/ring/ring.ts";
import { SeededRandom } from "../random/seeded.ts";
import { initialConfigOf } from "../simulation/world/cluster.ts";
import { adviceFor } from "./advice.ts";
import { predictor } from "./forwarded_wars.ts";
import { latencyOfRun, quantileOf, shareOf } from "../stats/intervals.ts";
import { readQuestion } from "./question.ts";
import { trialOf } from "../experiments/catalogue/choose_trial.ts";
import { answerFor, commandFor, nameOf, partsFor } from "./words.ts";

const advise = (given) => adviceFor(readQuestion({ latency: "10", ...given }));
const measuredBy = (latency, situation) => (quorum) =>
  Object.fromEntries(
    Object.entries(predictor(parseLegs(latency), situation)(quorum))
      .map(([name, { measured }]) => [name, measured]),
  );
const ZONE = { zones: "3", zoneLatency: "50", survive: "zone" };

Deno.test("choose: the model forwards requests, and the coordinator's copy is free", () => {
  const predict = (nodes) =>
    measuredBy("all=100", { nodes, zones: 1, n: 3, sloppy: false, failure: "none" });
  const three = predict(3)({ r: 1, w: 1 });
  assert.deepEqual([three.getP99Ms, three.putP99Ms], [0, 0]);
  assert.ok(Math.abs(three.fresh - 1 / 3) < 0.02, "only the writer has the write");
  const six = predict(6)({ r: 1, w: 2 });
  assert.deepEqual([six.getP99Ms, six.putP99Ms], [200, 400]);
  assert.ok(Math.abs(six.getMeanMs - 100) < 3, "half of the requests are forwarded");
});

Deno.test("choose: the first owner may be alone in its zone, and a tie is a stale read", () => {
  const zoned = { nodes: 6, zones: 2, n: 3, sloppy: false, failure: "none" };
  assert.equal(measuredBy("all=1;far=40", zoned)({ r: 2, w: 2 }).putP99Ms, 160);
  const { fresh } = measuredBy("all=30", { ...zoned, nodes: 3, zones: 1 })({
    r: 2,
    w: 1,
  });
  assert.ok(fresh < 0.9, `${fresh}`);
  // With four nodes and N=3, a quarter of the requests are forwarded. In two of three rings, the
  // third owner is the node that the walk has already passed.
  const { getMeanMs } = measuredBy("all=0;far=30", { ...zoned, nodes: 4 })({
    r: 1,
    w: 1,
  });
  assert.ok(Math.abs(getMeanMs - 60 / 4 * 2 / 3) < 0.5, `${getMeanMs}`);
});

Deno.test("choose: the smallest cluster has headroom after the failure, and survives it", () => {
  const cases = [
    [{}, "3 nodes, 3/2/2 sloppy"],
    [{ survive: "none" }, "1 node, 1/1/1 sloppy"],
    [{ fresh: "100%" }, "3 nodes, 3/2/2 strict"],
    // Five nodes at 70% of 2,000 requests a second carry 7,000, and a sixth node is needed because
    // one may fail.
    [{ rate: "7000" }, "6 nodes, 3/2/2 sloppy"],
    [{ rate: "7001" }, "7 nodes, 3/2/2 sloppy"],
    // N=W=2 is not advised: each put of a lost node's keys would need a hint, and hints have a
    // limit.
    [{ keys: "7000000" }, "16 nodes, 3/2/2 sloppy"],
    [ZONE, "3 nodes, 3/2/2 sloppy"],
    // Quorums must be strict here, because a sloppy write could be on only the two nodes of one
    // zone.
    [{ ...ZONE, rate: "5000" }, "6 nodes, 3/2/2 strict"],
  ];
  for (const [given, name] of cases) assert.equal(nameOf(advise(given).best), name);
  assert.match(commandFor(advise(ZONE)), /--zones a,b,c --latency 'all=10;far=50'$/);
  assert.match(commandFor(advise({ latency: "900" })), /--timeout-ms 16000 /);
  assert.match(partsFor(advise({ survive: "none" }))[0].text, /W=1, one lost disk loses/);
});

Deno.test("choose: sizes hold on the real ring, also after a removal", () => {
  for (const [zones, keys] of [[3, 1_150], [3, 3_000], [1, 3_000], [4, 2_000]]) {
    const advice = advise({ zones: `${zones}`, keys: `${keys}`, nodeKeys: "1000" });
    const { scenario } = trialOf(advice, advice.best, "simulated", 1);
    const { ring } = initialConfigOf(scenario);
    const [members, { n }] = [ring.members.slice(1), scenario.config];
    const tokens = givePartitions(ring, members, n, SeededRandom.from(1));
    const after = new Ring({ ...ring, members, tokens }, n);
    const held = members.map(({ id }) =>
      keys * after.rangesOf(id).reduce((sum, range) => sum + after.shareOf(range), 0)
    );
    assert.ok(Math.max(...held) <= 700 * 9 / 8, `${nameOf(advice.best)}: ${held}`);
  }
  assert.equal(nameOf(advise({ zones: "3", rate: "6000" }).best), "9 nodes, 3/2/2 sloppy");
});

Deno.test("choose: it says when a target is met if clients ask the owners", () => {
  const far = { ...ZONE, latency: "0.25", zoneLatency: "40", rate: "3000", p99Ms: "120" };
  assert.match(answerFor(advise(far)), /^No cluster .*--routing owners\): 6 nodes.* p99 of 8\d/);
  assert.match(answerFor(advise({ ...far, routing: "owners" })), /^Use 6 nodes[^-]*$/);
});

Deno.test("choose: if nothing fits, following the answer gives a cluster", () => {
  const slow = advise({ ...ZONE, p99Ms: "20" });
  assert.equal(slow.best, null);
  const [, p99Ms] = /allow a p99 of (\d+) ms/.exec(answerFor(slow));
  assert.notEqual(advise({ ...ZONE, p99Ms }).best, null);
  assert.match(
    answerFor(advise({ ...ZONE, zones: "2" })),
    /Ask again with three zones; or survive only a node\./,
  );
  assert.match(answerFor(advise({ rate: "1e9", nodeRate: "1" })), /use stronger nodes/);
  assert.throws(() => readQuestion({ fresh: "101%" }), /such as 99.9%: it is '101%'/);
  assert.throws(() => readQuestion({ fresh: "99" }), /'fresh' must be a number from 0 to 1/);
});

Deno.test("choose: intervals have their textbook ends", () => {
  const { low, high } = shareOf(81, 263);
  assert.deepEqual([low.toFixed(4), high.toFixed(4)], ["0.2553", "0.3662"]);
  const samples = Array.from({ length: 100 }, (_, i) => 100 - i);
  assert.deepEqual(quantileOf(samples, 0.5), { measured: 50, low: 41, high: 60 });
  const [, burst] = latencyOfRun(Array.from({ length: 1_000 }, (_, i) => i < 50 ? 9 : 1));
  assert.deepEqual([burst.measured, burst.low <= 1], [9, true], "one long queue proves no p99");
});
