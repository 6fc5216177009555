import assert from "node:assert/strict";
import * as fc from "fast-check";
import { legDelayMs, type Legs, parseLegs } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import published from "../experiments/data/pbs.json" with { type: "json" };
import { firstCrossingMs } from "./first_crossing.ts";
import { rankQuorums } from "./quorum_choice.ts";
import { kFreshness, missProbability, monotonicReads } from "./quorum_formulas.ts";
import { plotTimes, warsReport } from "./report.ts";
import {
  allQuorums,
  BLOCK_TRIALS,
  runWars,
  WARS_COORDINATORS,
  type WarsCoordinator,
  WarsEngine,
  type WarsModel,
  WarsTally,
} from "./wars.ts";

const modelOf = (spec: string, n = 3, coordinator: WarsCoordinator = "proxy"): WarsModel => ({
  n,
  coordinator,
  legs: parseLegs(spec),
});

const within = (measured: number, expected: number, relative: number, what: string) =>
  assert.ok(
    Math.abs(measured - expected) <= relative * expected,
    `${what}: ${measured} is not within ${100 * relative}% of ${expected}`,
  );

type PublishedRow = readonly [string, number, number, number, number, number];
const rows = published["pbs-table"].rows as unknown as readonly PublishedRow[];

for (const profile of ["LNKD-SSD", "LNKD-DISK"] as const) {
  Deno.test(`${profile}: published latencies within 3%, and t-visibility within its noise`, () => {
    const tally = runWars(modelOf(profile), 1_000_000, SeededRandom.from("published"));
    for (const [name, r, w, readP999, writeP999, visible] of rows) {
      if (name !== profile) continue;
      const what = `${profile} R=${r} W=${w}`;
      within(tally.readMs(r, 0.999), readP999, 0.03, `${what} read`);
      within(tally.writeMs(w, 0.999), writeP999, 0.03, `${what} write`);
      const quantile = tally.tVisibilityMs({ r, w }, 0.999);
      if (visible === 0) assert.equal(quantile, 0, what);
      else {
        // The published figure is 5 to 14% below the true quantile. It agrees with the mean of the
        // paper's estimator, within the noise of the paper's single sweep and of the tail of our
        // trials.
        assert.ok(quantile > visible, `${what}: ${quantile}`);
        const crossing = firstCrossingMs(
          tally.sketchOf({ r, w }),
          { share: 0.999 },
          SeededRandom.from("crossing"),
        );
        within(crossing, visible, 0.1, `${what} first crossing`);
        assert.ok(crossing < quantile);
      }
    }
    const atZero = published["pbs-table"].probabilityAtZero[profile];
    assert.ok(Math.abs(tally.pConsistent({ r: 1, w: 1 }, 0) - atZero) < 0.005);
  });
}

Deno.test("a million trials determine the 99.9th percentiles, with any seed", () => {
  // These are the figures of PBS Table 4. The tolerance of 3% needs the stratified draws: with
  // plain ones it would be less than two standard errors.
  const cases = [
    { profile: "YMMR", r: 2, w: 1, readP999: 32.6, writeP999: 10.73 },
    { profile: "YMMR", r: 1, w: 3, readP999: 5.63, writeP999: 1870.86 },
    { profile: "WAN", r: 1, w: 1, readP999: 3.4, writeP999: 55.12 },
    { profile: "LNKD-DISK", r: 1, w: 3, readP999: 0.65, writeP999: 112.65 },
  ];
  for (const { profile, r, w, readP999, writeP999 } of cases) {
    const found = ["1", "2", "3"].map((seed) => {
      const tally = runWars(
        { ...modelOf(profile), pairs: [{ r, w }] },
        1_000_000,
        SeededRandom.from(seed),
      );
      within(tally.readMs(r, 0.999), readP999, 0.03, `${profile} R=${r}`);
      within(tally.writeMs(w, 0.999), writeP999, 0.03, `${profile} W=${w}`);
      return tally.writeMs(w, 0.999);
    });
    assert.ok(Math.max(...found) / Math.min(...found) < 1.015, `${profile}: ${found}`);
  }
});

Deno.test("exponential legs give the published figures of section 5.3", () => {
  for (const [wRate, pAtZero, t999] of published["pbs-exponential"].rows) {
    const model = modelOf(`W=exp(${wRate});A,R,S=exp(1)`);
    const tally = runWars(model, 300_000, SeededRandom.from("exponential"));
    const pair = { r: 1, w: 1 };
    assert.ok(Math.abs(tally.pConsistent(pair, 0) - (pAtZero as number)) < 0.012);
    within(tally.tVisibilityMs(pair, 0.999), t999 as number, 0.12, `W rate ${wRate}`);
  }
});

Deno.test("the smallest of N sums of two exponentials agrees with the formula", () => {
  const tally = runWars(modelOf("exp(1)", 5), 400_000, SeededRandom.from("erlang"));
  // P(all five Erlang sums exceed x) = ((1 + x) e^-x)^5.
  const beyond = (x: number) => ((1 + x) * Math.exp(-x)) ** 5;
  for (const share of [0.5, 0.99, 0.999]) {
    const x = tally.readMs(1, share);
    assert.ok(Math.abs(beyond(x) - (1 - share)) < 0.05 * (1 - share), `${share}: ${x}`);
  }
  within(tally.readMean(1), integral(beyond), 0.01, "mean");
});

/** Returns the mean of a positive time, by integrating its survival function. */
function integral(beyond: (x: number) => number): number {
  let sum = 0;
  for (let x = 0.0005; x < 30; x += 0.001) sum += beyond(x) * 0.001;
  return sum;
}

/** Runs one trial straight from the model's definition. The optimised engine must agree with it. */
function plainTrial(
  legs: Legs,
  n: number,
  coordinator: WarsCoordinator,
  random: SeededRandom,
): { readonly writes: number[]; readonly reads: number[]; visible(r: number, w: number): number } {
  const writeLocal = Math.floor(random.float() * n);
  const readLocal = coordinator === "same-replica" ? writeLocal : Math.floor(random.float() * n);
  const delay = (leg: "W" | "A" | "R" | "S", isLocal: boolean) =>
    isLocal && coordinator !== "proxy" ? 0 : legDelayMs(legs, leg, random, isLocal);
  const replicas = Array.from({ length: n }, (_, i) => ({
    W: delay("W", i === writeLocal),
    A: delay("A", i === writeLocal),
    R: delay("R", i === readLocal),
    S: delay("S", i === readLocal),
  }));
  const writes = replicas.map(({ W, A }) => W + A).sort((a, b) => a - b);
  const byResponse = replicas.toSorted((a, b) => a.R + a.S - b.R - b.S);
  return {
    writes,
    reads: byResponse.map(({ R, S }) => R + S),
    visible: (r, w) =>
      Math.max(
        0,
        Math.min(...byResponse.slice(0, r).map(({ W, R }) => W - R)) - (writes[w - 1] as number),
      ),
  };
}

Deno.test("the engine agrees with the definition: any legs, N, coordinator, local replica", () => {
  const cases: [string, number, WarsCoordinator][] = [
    ["uniform(0,20)", 4, "replica"],
    ["W=exp(0.1);A=1;R,S=normal(3,2)", 3, "same-replica"],
    ["LNKD-DISK;remote=10", 3, "proxy"],
    ["W=pareto(1,2);A,R,S=exp(1);remote=2", 5, "replica"],
    ["mix(0.5*uniform(0,1)+0.5*exp(0.2))", 2, "proxy"],
  ];
  const trials = 20_000;
  for (const [spec, n, coordinator] of cases) {
    const model = modelOf(spec, n, coordinator);
    const tally = runWars(model, 10 * trials, SeededRandom.from(spec));
    const random = SeededRandom.from("plain");
    const plain = Array.from(
      { length: trials },
      () => plainTrial(model.legs, n, coordinator, random),
    );
    const median = (values: number[]) => values.sort((a, b) => a - b)[trials / 2] as number;
    for (const { r, w } of allQuorums(n)) {
      const what = `${spec} N=${n} R=${r} W=${w} ${coordinator}`;
      const visible = plain.map((trial) => trial.visible(r, w));
      for (const t of [0, 0.5, 3, 12]) {
        const expected = visible.filter((ms) => ms <= t).length / trials;
        const measured = tally.pConsistent({ r, w }, t);
        // The tolerance is four times the largest possible standard deviation.
        assert.ok(
          Math.abs(measured - expected) < 0.015,
          `${what} t=${t}: ${measured}, ${expected}`,
        );
      }
      const writeMs = median(plain.map((trial) => trial.writes[w - 1] as number));
      const readMs = median(plain.map((trial) => trial.reads[r - 1] as number));
      assert.ok(
        Math.abs(tally.writeMs(w, 0.5) - writeMs) <= 0.03 * writeMs + 1e-4,
        `${what} write`,
      );
      assert.ok(Math.abs(tally.readMs(r, 0.5) - readMs) <= 0.03 * readMs + 1e-4, `${what} read`);
    }
  }
});

Deno.test("a put to a replica at W=3 of N=4, legs uniform(0,20): 20 ms, not the proxy's 22.6", () => {
  const mean = (coordinator: WarsCoordinator) =>
    runWars(modelOf("uniform(0,20)", 4, coordinator), 100_000, SeededRandom.from(1)).writeMean(3);
  within(mean("replica"), 20, 0.01, "replica");
  within(mean("proxy"), 22.6, 0.01, "proxy");
});

Deno.test("strict quorums are always consistent, and larger quorums are never staler", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 6 }),
      fc.constantFrom(...WARS_COORDINATORS),
      fc.constantFrom("exp(1)", "uniform(0,9);remote=4", "W=exp(0.05);A,R,S=pareto(1,2)"),
      (n, coordinator, spec) => {
        const model = modelOf(spec, n, coordinator);
        const tally = runWars(model, 2_000, SeededRandom.from(n));
        for (const { r, w } of allQuorums(n)) {
          const p = tally.pConsistent({ r, w }, 1);
          if (r + w > n) assert.equal(p, 1);
          // One trial serves all quorums, so a larger R or W is at least as consistent in each
          // trial, and not only on average.
          if (r < n) assert.ok(tally.pConsistent({ r: r + 1, w }, 1) >= p - 1e-12);
          if (w < n) assert.ok(tally.pConsistent({ r, w: w + 1 }, 1) >= p - 1e-12);
        }
      },
    ),
    { numRuns: 40 },
  );
});

Deno.test("of replicas that answer at the same time, the one that wrote is not always first", () => {
  for (const [spec, r, fresh] of [["W=500;A,R,S=20", 2, 2 / 3], ["W,A=500;R,S=0", 1, 1 / 3]]) {
    const model = { ...modelOf(spec, 3, "replica"), pairs: [{ r, w: 1 }] };
    const tally = runWars(model, 30_000, SeededRandom.from(1));
    within(warsReport(tally, { r, w: 1 }, "1", [0]).pConsistent[0].p, fresh, 0.03, spec);
  }
});

Deno.test("R=W=1 alone gives the same staleness as among all quorums", () => {
  for (const coordinator of WARS_COORDINATORS) {
    for (const spec of ["10", "exp(1)", "LNKD-DISK", "WAN"]) {
      const model = modelOf(spec, 4, coordinator);
      const first = { r: 1, w: 1 };
      const [alone, among] = [[first], allQuorums(4)].map((pairs) =>
        runWars({ ...model, pairs }, 20_000, SeededRandom.from(spec)).sketchOf(first)?.counts
      );
      assert.ok(alone !== undefined && alone.some((count) => count > 0));
      assert.deepEqual(alone, among, `${spec}, ${coordinator}`);
    }
  }
});

Deno.test("a seed repeats a run, and its blocks can be merged from anywhere", () => {
  const model = modelOf("LNKD-SSD");
  const trials = BLOCK_TRIALS + 1_000;
  const random = () => SeededRandom.from("blocks");
  const whole = runWars(model, trials, random());
  assert.equal(whole.trials, trials);
  const parts = [new WarsEngine(model), new WarsEngine(model)] as const;
  parts[1].runBlock(1, 1_000, random());
  parts[0].runBlock(0, BLOCK_TRIALS, random());
  const sum = new WarsTally(model);
  for (const part of parts) sum.merge(part.tally.counts());
  assert.deepEqual(sum.counts(), whole.counts());
  const other = runWars(model, trials, SeededRandom.from("other"));
  assert.notDeepEqual(other.counts(), whole.counts());
});

Deno.test("a model out of range is rejected with what is allowed", () => {
  const run = (model: WarsModel, trials = 10) => () => runWars(model, trials, SeededRandom.from(1));
  assert.throws(run(modelOf("1", 21)), /n must be a whole number from 1 to 20: it is 21/);
  assert.throws(run({ ...modelOf("1"), pairs: [{ r: 4, w: 1 }] }), /r must be .* 1 to 3: it is 4/);
  assert.throws(run(modelOf("1"), 0), /trials must be .*: it is 0/);
  assert.throws(
    run(modelOf("1", 3, "leader" as WarsCoordinator)),
    /coordinator must be one of proxy, replica, same-replica: it is 'leader'/,
  );
  const tally = runWars({ ...modelOf("1"), pairs: [{ r: 1, w: 1 }] }, 10, SeededRandom.from(1));
  assert.throws(() => tally.pConsistent({ r: 1, w: 2 }, 0), /R=1 W=2 is not one of the pairs/);
});

Deno.test("the closed forms of section 3", () => {
  // The paper's example: N=3, R=W=1 misses two times in three.
  assert.ok(Math.abs(missProbability(3, 1, 1) - 2 / 3) < 1e-12);
  assert.ok(Math.abs(missProbability(5, 2, 2) - 3 / 10) < 1e-12);
  assert.equal(missProbability(3, 2, 2), 0);
  assert.ok(Math.abs(kFreshness(3, 1, 1, 3) - (1 - 8 / 27)) < 1e-12);
  assert.ok(Math.abs(monotonicReads(3, 1, 1, 0) - 1 / 3) < 1e-12);
  assert.ok(Math.abs(monotonicReads(3, 1, 1, 2) - (1 - 8 / 27)) < 1e-12);
  assert.throws(() => missProbability(3, 4, 1), /r must be a whole number from 1 to 3: it is 4/);
  assert.throws(() => kFreshness(3, 1, 1, 0), /k must be/);
  assert.throws(() => monotonicReads(3, 1, 1, -1), /writesPerRead must be 0 or more: it is -1/);
});

Deno.test("the miss probability agrees with quorums drawn at random", () => {
  const random = SeededRandom.from("quorums");
  const draw = (n: number, count: number) => {
    const left = Array.from({ length: n }, (_, i) => i);
    return Array.from(
      { length: count },
      () => left.splice(Math.floor(random.float() * left.length), 1)[0] as number,
    );
  };
  for (const [n, r, w] of [[5, 1, 2], [6, 2, 3], [7, 2, 2]] as const) {
    let missed = 0;
    for (let i = 0; i < 20_000; i++) {
      const written = new Set(draw(n, w));
      if (draw(n, r).every((replica) => !written.has(replica))) missed++;
    }
    assert.ok(Math.abs(missed / 20_000 - missProbability(n, r, w)) < 0.015);
  }
});

Deno.test("the quorums that meet a target come first, the fastest at the top", () => {
  const tally = runWars(modelOf("LNKD-DISK"), 100_000, SeededRandom.from("target"));
  const ranking = rankQuorums(tally, { consistent: 0.999, afterMs: 10, readMs: 3 });
  assert.equal(ranking.length, 9);
  const [best] = ranking;
  assert.deepEqual([best?.r, best?.w, best?.meets], [2, 2, true]);
  const meeting = ranking.filter((quorum) => quorum.meets);
  assert.deepEqual(ranking.slice(0, meeting.length), meeting);
  for (const { r, readMs, pConsistent } of meeting) {
    assert.ok(r < 3 && readMs <= 3 && pConsistent >= 0.999);
  }
  assert.throws(
    () => rankQuorums(tally, { consistent: 0, afterMs: 1 }),
    /consistent must be above/,
  );
});

Deno.test("the times of a report show the whole rise", () => {
  assert.deepEqual(plotTimes(0).slice(0, 2), [0, 0.002]);
  for (const visible of [0.003, 1, 1.96, 52, 1_364]) {
    const times = plotTimes(visible);
    assert.equal(times.length, 13);
    assert.ok((times.at(-1) as number) > visible && (times.at(-3) as number) < visible * 5);
    assert.deepEqual(times, times.toSorted((a, b) => a - b));
  }
  const tally = runWars(modelOf("exp(1)"), 50_000, SeededRandom.from(3));
  const report = warsReport(tally, { r: 1, w: 1 }, 3, [0, 1, 5]);
  assert.deepEqual(report.pConsistent.map(({ t }) => t), [0, 1, 5]);
  assert.equal(report.trials, 50_000);
  assert.ok(report.tVisibility999FirstCrossing < report.tVisibility999);
});
