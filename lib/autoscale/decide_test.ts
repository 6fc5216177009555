import assert from "node:assert/strict";
import { decide, type Decision } from "./decide.ts";
import { historyMs, type Policy } from "./policy.ts";
import type { Sample } from "./sample.ts";

/** Under this policy, the target load of a node is 50 requests a second. */
const POLICY: Policy = {
  kind: "reactive",
  nodesMin: 4,
  nodesMax: 10,
  n: 3,
  capacityPerSecond: 100,
  targetShare: 0.5,
  loadWindowMs: 0,
  downWindowMs: 2_000,
  periodMs: 6_000,
  leadMs: 2_000,
};
const PREDICTIVE = { kind: "predictive" } as const;

/**
 * Returns one sample for each second, from the rates of the nodes in that second. `last` overrides
 * fields of the last sample.
 */
function samplesOf(rows: readonly (readonly number[])[], last: Partial<Sample> = {}): Sample[] {
  return rows.map((rates, second) => ({
    atMs: second * 1000,
    members: rates.map((_, index) => `n${index + 1}`),
    offeredPerSecond: Object.fromEntries(rates.map((rate, index) => [`n${index + 1}`, rate])),
    hotKeys: {},
    transfers: "none",
    joining: [],
    leaving: [],
    down: [],
    unhealthy: [],
    ...(second === rows.length - 1 ? last : {}),
  }));
}

/**
 * Returns samples of `nodes` nodes that all have the same rate, with one of `rates` for each
 * second.
 */
function even(nodes: number, rates: readonly number[], last: Partial<Sample> = {}): Sample[] {
  return samplesOf(rates.map((rate) => Array(nodes).fill(rate)), last);
}

/**
 * The load in each second of a history that is just long enough for a forecast: one lead and one
 * period.
 */
const DAY = [20, 20, 20, 20, 100, 100, 20, 20];
const ILL = { unhealthy: ["n2"] };
const MOVING = { transfers: "moving" } as const;
const DEAD = { down: ["n2"], unhealthy: ["n2"] };
const STALLED = { ...DEAD, transfers: "waiting", joining: ["n5"] } as const;
const WINDOW = { loadWindowMs: 2_000 };

/** Returns three seconds of samples with these rates. `change` overrides fields of all three. */
function lasting(rates: readonly number[], change: Partial<Sample> = {}): Sample[] {
  return samplesOf(Array(3).fill(rates)).map((sample) => ({ ...sample, ...change }));
}

const CASES: readonly (readonly [string, Sample[], Partial<Policy>, number, RegExp])[] = [
  ["the rule rounds up", even(4, [56]), {}, 5, /56% of capacity and the target is 50%: grow/],
  ["up by several", even(4, [100]), {}, 8, /grow from 4 to 8 nodes\.$/],
  ["load beyond the capacity counts", even(4, [125]), {}, 10, /125%/],
  ["10% above is tolerated", even(4, [55]), {}, 4, /stay at 4 nodes\.$/],
  ["10% below is tolerated", even(10, [45, 45, 45]), {}, 10, /stay at 10 nodes\.$/],
  ["more than 10% below is not", even(10, [44, 44, 44]), {}, 9, /shrink/],
  ["the load is a mean", even(4, [500, 40, 60]), { loadWindowMs: 2_000 }, 4, /load is 50%/],
  ["down by one", even(8, [5, 5, 5]), {}, 7, /shrink from 8 to 7 nodes\.$/],
  ["the window's highest wish holds", even(8, [5, 50, 5, 5]), {}, 8, /enough for 2 s/],
  ["a wish before the window does not", even(8, [50, 5, 5, 5]), {}, 7, /shrink/],
  ["no step down before a whole window", even(8, [5, 5]), {}, 8, /enough for 2 s/],
  ["a step up during transfers", even(4, [100], MOVING), {}, 8, /grow from 4 to 8 nodes\.$/],
  [
    "joining nodes are capacity, and make no node hot",
    lasting([100, 100, 100, 0, 0, 0], { ...MOVING, joining: ["n4", "n5", "n6"] }),
    {},
    6,
    /stay at 6 nodes\.$/,
  ],
  [
    "a leaving node counts for the bound",
    even(9, [99], { ...MOVING, leaving: ["n10"] }),
    {},
    9,
    /upper bound/,
  ],
  [
    "a stall names its cause",
    lasting([66, 0, 66, 66, 0], STALLED),
    WINDOW,
    5,
    /stalled, as n2 is down/,
  ],
  ["a step up in a stall", lasting([100, 0, 100, 100, 0], STALLED), WINDOW, 7, /grow.*n2 is down/],
  ["no step down in a stall", lasting([1, 0, 1, 1, 0, 1], STALLED), WINDOW, 6, /n2 is down/],
  [
    "a short wait is no stall",
    even(4, [50, 50, 50], { transfers: "waiting" }),
    WINDOW,
    4,
    /nodes\.$/,
  ],
  [
    "a stall without a dead node",
    lasting([50, 50, 50, 50], { transfers: "waiting" }),
    WINDOW,
    4,
    /every member answers/,
  ],
  ["a dead member is no capacity", lasting([66, 0, 66, 66], DEAD), WINDOW, 5, /66%.*n2 is down/],
  [
    "a restart is no death",
    samplesOf(Array(3).fill([66, 0, 66, 66]), DEAD),
    { ...WINDOW, n: 4 },
    4,
    /stay/,
  ],
  [
    "a dead member counts for the bound",
    lasting([500, 0, 500, 500], DEAD),
    WINDOW,
    10,
    /upper bound/,
  ],
  ["no step down during transfers", even(8, [5, 5, 5], MOVING), {}, 8, /transfers/],
  ["a leave is named", even(4, [5], { ...MOVING, leaving: ["n5"] }), {}, 4, /until n5 has left/],
  ["no step down near the end of growth", lasting([100, 13, 13, 13, 13, 13]), {}, 6, /uneven/],
  ["no step down while unhealthy", even(8, [5, 5, 5], ILL), {}, 8, /until n2 can serve/],
  ["no step down in doubt", even(8, [5, 5, 5], { awaited: ["n2"] }), {}, 8, /for disks of n2/],
  ["a step up while unhealthy", samplesOf([[100, 0, 100, 100]], ILL), {}, 6, /nodes\.$/],
  ["the upper bound", even(4, [900]), {}, 10, /upper bound is 10/],
  ["the lower bound", even(4, [0, 0, 0]), {}, 4, /lower bound is 4/],
  ["from below the bounds", even(3, [0]), { nodesMin: 6 }, 6, /lower bound is 6/],
  ["from above the bounds", even(12, [50]), {}, 11, /upper bound is 10/],
  ["never below N", even(3, [0, 0, 0]), { nodesMin: 1 }, 3, /N is 3/],
  ["a hot key on one node", lasting([900, 15, 15, 15]), {}, 4, /hot key seems to load n1\./],
  ["a hot key on N nodes", lasting([300, 15, 300, 300]), {}, 4, /load n1, n3, n4\./],
  [
    "a hot key by name",
    lasting([900, 15, 15, 15], { hotKeys: { n1: "a\n", n2: "b" } }),
    {},
    4,
    /The hot key "a\\n" loads n1\./,
  ],
  [
    "the hot nodes are brought to the target",
    lasting([70, 70, 70, 40]),
    WINDOW,
    8,
    /grow.*hot key/,
  ],
  [
    "growth ends where it helps little",
    lasting([900, 30, 30, 30]),
    {},
    8,
    /grow from 4 to 8 nodes\..*No number of nodes/,
  ],
  [
    "a burst beside a hot key",
    samplesOf([...Array(3).fill([900, 15, 15, 15]), [900, 35, 35, 35]]),
    WINDOW,
    4,
    /until more have been needed for 2 s/,
  ],
  [
    "no step down that a hot key may undo",
    lasting([40, 40, 40, 18, 18, 18, 18]),
    WINDOW,
    7,
    /uneven/,
  ],
  ["a step down beside a hot key", lasting([100, 5, 5, 5, 5]), {}, 4, /shrink.*hot key/],
  ["but none above the target", lasting([900, 5, 5, 5, 5]), {}, 5, /184%.*stay.*uneven/],
  ["no step down that hides a hot key", lasting([45, 45, 45, 1]), { nodesMin: 3 }, 4, /stay/],
  [
    "no step down just after a join",
    lasting([5, 5, 5, 5, 5]).map((each, i) => ({ ...each, joining: i === 0 ? ["n5"] : [] })),
    WINDOW,
    5,
    /new nodes/,
  ],
  ["an uneven low load is no hot key", samplesOf([[9, 1, 1, 1]]), {}, 4, /is 4\.$/],
  ["chance is no hot key", samplesOf([[60, 45, 45, 30]]), {}, 4, /stay at 4 nodes\.$/],
  ["reactive waits for the rise", even(4, [...DAY, 20]), {}, 4, /stay/],
  ["predictive is ahead of it", even(4, [...DAY, 20]), PREDICTIVE, 8, /100% is expected/],
  [
    "a busier day raises the forecast",
    even(4, [...DAY.slice(0, -1), 45, 45]),
    PREDICTIVE,
    10,
    /123% is expected/,
  ],
  [
    "no forecast beyond the lead",
    even(4, [...DAY, 20]),
    { ...PREDICTIVE, leadMs: 1_000 },
    4,
    /stay/,
  ],
  ["a day within 10% is the same", even(4, [...DAY, 23]), PREDICTIVE, 8, /100% is expected/],
  ["no forecast on the first day", even(4, DAY), PREDICTIVE, 4, /too short/],
  ["predictive reacts to a surprise", even(4, [...Array(8).fill(20), 100]), PREDICTIVE, 8, /grow/],
  [
    "no step down before a rise",
    even(8, [10, 10, 10, 10, 50, 50, 10, 10, 10]),
    PREDICTIVE,
    8,
    /stay/,
  ],
];

Deno.test("autoscale: each case gets its wish and its reason", () => {
  for (const [name, samples, changes, wish, reason] of CASES) {
    const decision: Decision = decide(samples, { ...POLICY, ...changes });
    assert.equal(decision.wish, wish, `${name}: ${decision.reason}`);
    assert.match(decision.reason, reason, name);
    assert.equal(decision.hotNodes.length > 0, decision.reason.includes("hot key"), name);
  }
});

Deno.test("autoscale: samples older than the history change nothing", () => {
  const samples = even(6, Array.from({ length: 30 }, (_, second) => second * 37 % 61));
  for (const kind of ["reactive", "predictive"] as const) {
    const policy = { ...POLICY, kind, loadWindowMs: 3_000 };
    const kept = samples.filter(({ atMs }) => atMs >= 29_000 - historyMs(policy));
    assert.ok(kept.length < samples.length);
    assert.deepEqual(decide(kept, policy), decide(samples, policy));
  }
});

Deno.test("autoscale: a bad policy is refused with its cause", () => {
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ kind: "psychic" }, /reactive or predictive/],
    [{ nodesMax: undefined }, /bounds/],
    [{ nodesMax: Infinity }, /bounds/],
    [{ nodesMin: 11 }, /11\.\.10/],
    [{ nodesMin: 1, nodesMax: 2 }, /at least N=3/],
    [{ capacityPerSecond: 0 }, /capacity/],
    [{ targetShare: 70 }, /target/],
    [{ downWindowMs: NaN }, /window/],
    [{ ...PREDICTIVE, leadMs: 6_000 }, /lead/],
  ];
  for (const [changes, cause] of cases) {
    assert.throws(() => decide(even(4, [50]), { ...POLICY, ...changes }), cause);
  }
  assert.throws(() => decide([], POLICY), /without a sample/);
});

Deno.test("with N = 3 in three zones, a flat load settles at a size that serves it", () => {
  const policy = {
    kind: "reactive",
    nodesMin: 3,
    nodesMax: 20,
    n: 3,
    capacityPerSecond: 1_000,
    targetShare: 0.7,
    loadWindowMs: 5_000,
    downWindowMs: 10_000,
    periodMs: 86_400_000,
    leadMs: 60_000,
  } as const;
  const idle = {
    leaving: [],
    joining: [],
    down: [],
    unhealthy: [],
    hotKeys: {},
    transfers: "none",
  };
  for (const [load, first, sizes] of [[3_300, 3, [6]], [5_400, 4, [9]], [3_300, 9, [8, 7, 6]]]) {
    const [samples, seen] = [[], []];
    for (let second = 1, size = first; second <= 100; second++) {
      const members = Array.from({ length: size }, (_, i) => `n${i}`);
      const byMember = (of) => Object.fromEntries(members.map((id, i) => [id, of(i % 3)]));
      const offeredPerSecond = byMember((zone) => load / 3 / Math.ceil((size - zone) / 3));
      const zones = byMember((zone) => `z${zone}`);
      samples.push({ ...idle, atMs: second * 1_000, members, zones, offeredPerSecond });
      const { wish, hotNodes } = decide(samples, policy);
      assert.deepEqual(hotNodes, []);
      if (wish !== size) seen.push(size = wish);
    }
    assert.deepEqual(seen, sizes);
  }
});
