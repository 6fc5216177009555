import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { mutantNamed } from "../mutants/mutants.ts";
import { runScenario } from "../run.ts";
import { formatScenario, parseScenario, parseScenarioText } from "../scenario/scenario.ts";
import { swarmRun, swarmScenario } from "../scenario/swarm.ts";
import { Director } from "./director.ts";

const step = (does, role, dueMs, endMs, more = {}) => ({
  does,
  role,
  nodes: 1,
  dueMs,
  endMs,
  forMs: Infinity,
  ...more,
});
const writes = (atMs) => step("writes", "first owner", atMs, atMs);
const on = (...signs) => ({ cue: { signs, nth: 1 } });

/** Plays one round on the key `k`, in a sloppy cluster of four. */
function played(...round) {
  const config = { partitions: 8, sloppy: true, hintedHandoff: true, gossipIntervalMs: 100 };
  const scenario = parseScenario({ nodes: 4, spares: [{ id: "s1" }], config, durationMs: 6_000 });
  const behaviour = { clients: 1, keys: new Map([["k", { options: {}, writes: ["put"] }]]) };
  const director = new Director(scenario, behaviour, SeededRandom.from(1));
  const { ring } = director.run.simulation;
  const [first, ...others] = ring.preferenceList(ring.rangeOfKey("k"));
  director.play(round);
  const { faults } = director.run.scenario;
  return { faults, first, others, operations: director.run.driver.history.operations };
}

Deno.test("aim: roles are cast from the key, and faults spread over its owners", () => {
  const roles = ["stand-in", "first owner", "owner", "owner", "last hit", "spare"];
  const { faults, first, others } = played(
    ...roles.map((role, i) => step("disk-slow", role, 100 + i, 200)),
  );
  const [standIn, firstOwner, second, third, last, spare] = faults.map(({ node }) => node);
  assert.deepEqual([standIn, firstOwner, last, spare], [others[2], first, third, "s1"]);
  assert.deepEqual([second, third].toSorted(), others.slice(0, 2).toSorted());
});

Deno.test("aim: a fault falls between a store and its answer, or just after the acknowledgement", () => {
  const outcomeAt = (sign) => {
    const { faults, first, operations } = played(
      writes(100),
      step("crash", "sender", 900, 1_000, on(sign)),
      step("reads", "member", 2_000, 2_000),
    );
    assert.deepEqual([faults[0].node, faults[0].atMs < 105], [first, true]);
    return operations[0].outcome;
  };
  assert.deepEqual(["store", "written"].map(outcomeAt), ["indeterminate", "ok"]);
});

Deno.test("aim: a hint's moment names its holder and its owner", () => {
  const atTheHint = (role) =>
    played(
      step("crash", "owner", 50, 500),
      step("writes", "stand-in", 100, 100),
      step("pause", role, 5_000, 5_500, on("replica.put handoff")),
    );
  const { faults: [, atSender], others } = atTheHint("sender");
  const { faults: [crash, atReceiver] } = atTheHint("receiver");
  assert.deepEqual([atSender.node, atReceiver.node], [others[2], crash.node]);
  assert.ok(atSender.atMs >= 500 && atSender.atMs < 5_000, `${atSender.atMs}`);
});

Deno.test("aim: a step whose moment never comes is taken when it is due", () => {
  const { faults } = played(writes(100), step("wipe", "sender", 900, 950, on("reap.drop")));
  assert.deepEqual(faults.map(({ kind, atMs }) => [kind, atMs]), [["wipe", 900]]);
});

Deno.test("aim: a copy is held until its key is reaped, and is then refused for its era", () => {
  const config = { partitions: 8, timeoutMs: 200, reapIntervalMs: 100, tombstoneGraceMs: 200 };
  const scenario = parseScenario({ nodes: 3, config, durationMs: 6_000 });
  const behaviour = { clients: 1, keys: new Map([["k", { options: {}, writes: ["put"] }]]) };
  const holds = { favours: /^replica.put/, until: ["reaped"], kinds: [], disruptionsMax: 0 };
  const director = new Director(scenario, behaviour, SeededRandom.from(1));
  director.play([step("hold", "member", 50, 900, { holds }), ...[100, 150, 200].map(writes)]);
  director.finish();
  const { run } = director;
  assert.equal(run.finish().sometimes["guard copy-outdated"], 1);
  const [{ at: reapedAt }] = run.driver.record.copies.reapings.get("k");
  const { atMs, forMs } = run.scenario.faults.find(({ what }) => what === "replica.put");
  const lateMs = atMs + forMs - reapedAt / 1_000;
  assert.ok(lateMs > 0 && lateMs <= 200, `${lateMs}`);
});

/** Plays one round with mishaps on twelve keys, and returns the run's faults and operations. */
function withMishaps(seed, config, ...round) {
  const scenario = parseScenario({
    nodes: 4,
    spares: [{ id: "s1" }],
    config: { partitions: 8, timeoutMs: 200, gossipIntervalMs: 100, ...config },
    durationMs: 4_000,
  });
  const key = { options: {}, writes: ["put"], heat: { reads: 1, writes: 1 } };
  const keys = new Map(Array.from({ length: 12 }, (_, i) => [`k${i}`, key]));
  const director = new Director(scenario, { clients: 1, keys }, SeededRandom.from(seed));
  director.allowMishaps(["disk-failing"]);
  director.play(round);
  director.finish();
  const { faults, workload: { operations } } = director.run.scenario;
  return { faults, operations };
}

Deno.test("aim: mishaps bring both requests and failing disks into a move, and only then", () => {
  const round = [
    writes(100),
    step("join", "spare", 1_000, 1_000),
    step("reads", "member", 3_000, 3_000),
  ];
  const runs = [1, 2, 3, 4].map((seed) =>
    withMishaps(seed, { antiEntropyIntervalMs: 0 }, ...round)
  );
  const failures = runs.flatMap(({ faults }) => faults).filter(({ kind }) => kind !== "join");
  assert.deepEqual(new Set(failures.map(({ kind }) => kind)), new Set(["disk-failing"]));
  assert.ok(failures.every(({ atMs, forMs }) => atMs > 1_000 && forMs <= 60));
  const isInMove = ({ act, atUs }) => act === "put" && atUs > 1e6 && atUs < 3e6;
  assert.ok(runs.some(({ operations }) => operations.some(isInMove)));
});

Deno.test("aim: a stand-in's disk fails just as a held copy arrives there", () => {
  const config = { sloppy: true, hintedHandoff: true, reapIntervalMs: 100, tombstoneGraceMs: 200 };
  const holds = {
    favours: /^replica.put.*foreign/,
    until: ["watched"],
    kinds: [],
    disruptionsMax: 0,
  };
  const { faults } = withMishaps(
    1,
    config,
    step("hold", "member", 50, 400, { holds }),
    step("lag", "owner", 60, 400),
    step("writes", "member", 100, 100, { nodes: Infinity }),
  );
  const isStruck = ({ what, peer, atMs, forMs }) =>
    what === "replica.put" &&
    faults.some((each) =>
      each.kind === "disk-failing" && each.node === peer &&
      Math.abs(each.atMs - atMs - forMs) < 1e-4
    );
  assert.ok(faults.some(isStruck));
});

Deno.test("aim: the saved file of a run repeats its whole result, also with a bug", () => {
  const { createHook } = mutantNamed("quorum-ignored");
  let failures = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const options = () => seed % 2 === 0 ? { hook: createHook() } : {};
    const run = swarmRun(seed, { style: "aimed" }, options());
    const result = run.finish();
    const saved = parseScenarioText(formatScenario(run.scenario));
    assert.deepEqual(runScenario(saved, options()), result, `seed ${seed}`);
    failures += result.violations.length;
  }
  assert.ok(failures > 0);
});

Deno.test("aim: only the kinds of faults occur that are asked for", () => {
  const kindsWith = (kinds) =>
    new Set(
      [1, 2, 3, 4].flatMap((seed) => swarmScenario(seed, { style: "aimed", kinds }).faults)
        .map(({ kind }) => kind),
    );
  assert.deepEqual(kindsWith([]), new Set());
  assert.deepEqual(kindsWith(["crash", "wipe"]), new Set(["crash", "wipe"]));
});
