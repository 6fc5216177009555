/**
 * Tests that the fault budget lets no bug excuse itself, and that it counts what it does excuse.
 */
import assert from "node:assert/strict";
import { alterReplica } from "../mutants/patches.ts";
import { Run, runScenario } from "../run.ts";
import { addOutcome, emptySummary, finishSeed } from "../scenario/fuzz.ts";
import { parseScenario } from "../scenario/scenario.ts";

/**
 * Returns a scenario with strict 3/2/2 quorums. Four keys are put after 0.5 s, n3 misses those
 * puts, and the keys are later read at n2.
 */
function scenarioOf(faults, { readMs = 4_000, config = {}, ...more } = {}) {
  const each = (ms, act, node) =>
    [0, 1, 2, 3].map((i) => ({ atUs: (ms + i) * 1_000, client: 0, act, key: `k${i}`, node }));
  const operations = [...each(500, "put", "n1"), ...each(readMs, "get", "n2")];
  const lag = { kind: "loss", atMs: 0, forMs: 900, to: ["n3"], legs: ["W"], probability: 1 };
  return parseScenario({
    nodes: 3,
    config: { partitions: 8, timeoutMs: 200, gossipIntervalMs: 100, ...config },
    workload: { kind: "script", clients: 1, operations },
    convergeWithinMs: 10_000,
    faults: [lag, ...faults],
    ...more,
  });
}

const down = (node, atMs, downMs = 50) => ({ kind: "crash", atMs, node, downMs });
const wiped = (node, atMs) => ({ kind: "wipe", atMs, node, downMs: 50 });
const RESTORE = { kind: "restore", atMs: 2_500, node: "n2", agoMs: 2_100, downMs: 600 };
const PEERS_RESTART = [RESTORE, down("n1", 2_600), down("n3", 2_600), down("n1", 3_900, 500)];

function assertCaught(scenario, checker, bug, message = /./) {
  const sound = runScenario(scenario);
  assert.deepEqual([sound.violations, sound.holes], [[], []]);
  const { violations } = runScenario(scenario, { hook: alterReplica(bug) });
  assert.ok(violations.some((each) => each.checker === checker && message.test(each.message)));
}

const unsaved = ({ node }) => node.lives.listToSave = () => [];

Deno.test("budget: peers that forget what gossip has told them excuse no backup", () => {
  const forgetful = ({ node: { lives } }) => {
    const note = lives.note.bind(lives);
    lives.note = (id, life, status) => note(id, { ...life, writes: 0 }, status);
  };
  assertCaught(scenarioOf([RESTORE, down("n1", 2_400, 3_000)]), "quorum-reads", forgetful);
  // A full disk is no excuse either, because a peer that keeps running remembers without its disk.
  const full = { kind: "disk-full", atMs: 0, forMs: 2_400, node: "n3" };
  assertCaught(scenarioOf([full, RESTORE, down("n1", 2_400, 3_000)]), "quorum-reads", forgetful);
});

Deno.test("budget: a node that does not ask its peers has no excuse", () => {
  const scenario = scenarioOf([down("n2", 1_000), ...PEERS_RESTART], {
    config: { gossipIntervalMs: 0 },
  });
  assertCaught(
    scenario,
    "quorum-reads",
    ({ node }) => node.recovery.apply({ kind: "all-answered" }),
  );
});

Deno.test("budget: peers that restart must have saved a start, and in time other changes", () => {
  const restarted = [down("n2", 1_000), ...PEERS_RESTART];
  assertCaught(scenarioOf(restarted), "quorum-reads", unsaved);
  assertCaught(scenarioOf(restarted, { config: { gossipIntervalMs: 0 } }), "quorum-reads", unsaved);
  const knobs = { livesSavedEveryMs: 300 };
  assertCaught(scenarioOf(PEERS_RESTART, { knobs }), "quorum-reads", unsaved);
  const { ok, holes, budget } = runScenario(scenarioOf(PEERS_RESTART), {
    hook: alterReplica(unsaved),
  });
  assert.deepEqual([ok, holes[0].hole, budget.excusedReads], [true, "backup-unnoticed", 8]);
});

Deno.test("budget: one unnoticed backup excuses no miss where quorums share two nodes", () => {
  const run = Run.start(scenarioOf(PEERS_RESTART), { hook: alterReplica(unsaved) });
  const quorumReads = () => run.finish().checks.find(({ name }) => name === "quorum-reads");
  const read = run.driver.history.get(quorumReads().excusedOperations[0]);
  read.options = { ...read.options, r: 3 };
  assert.deepEqual(quorumReads().violations.map(({ operations }) => operations[0]), [read.id]);
});

Deno.test("budget: a refill that stalls does not excuse the loss of the next disk", () => {
  const stalled = ({ node, parts }) => {
    if (node.self === "n1" && node.boot.incarnation === 1) parts.rangeReceiver.recover = () => {};
  };
  const skew = { kind: "clock-skew", atMs: 0, forMs: 9_000, node: "n3", byMs: 1 };
  const faults = [skew, wiped("n1", 1_000), wiped("n2", 6_000), down("n1", 6_500)];
  assertCaught(scenarioOf(faults, { readMs: 8_000 }), "no-lost-write", stalled, /overdue/);
});

Deno.test("budget: beyond it, reads and writes are counted, and a doubt is still due", () => {
  const scenario = scenarioOf([wiped("n1", 1_000), wiped("n2", 1_000)]);
  assertCaught(scenario, "honest-health", ({ node }) => node.recovery.doubts.raise = () => null);
  const outcomes = [scenario, scenarioOf([wiped("n1", 1_000), wiped("n2", 2_500)])]
    .map((each) => finishSeed(Run.start(each)));
  assert.deepEqual(outcomes.map(({ budget }) => budget), [
    // The clients' reads fail in the doubt. Those of the healing phase are excused.
    { within: 0, beyond: 4, excusedReads: 4, excusedWrites: 4 },
    { within: 8, beyond: 0, excusedReads: 0, excusedWrites: 0 },
  ]);
  const { budget, excused } = outcomes.reduce(addOutcome, emptySummary());
  assert.deepEqual([budget.within, budget.beyond, excused], [8, 4, 4]);
});

Deno.test("budget: a removed node that is dead excuses no missing doubt", () => {
  const scenario = scenarioOf([wiped("n1", 1_000), { kind: "remove", atMs: 1_000, node: "n2" }]);
  assertCaught(scenario, "honest-health", ({ node }) => node.recovery.doubts.raise = () => null);
});

Deno.test("health: a removed owner without a successor must be made up for", () => {
  const scenario = scenarioOf([{ kind: "remove", atMs: 1_000, node: "n2" }], { readMs: 9_000 });
  const idle = ({ node }) => node.recovery.holdings.begin = () => {};
  assertCaught(scenario, "honest-health", idle, /healthy, but n3 lacked put/);
});

Deno.test("health: so must an owner that leaves, and dies before it has handed its copies over", () => {
  const faults = [
    { kind: "key-limit", atMs: 0, forMs: 2_400, node: "n3" },
    { kind: "leave", atMs: 2_000, node: "n1" },
    { kind: "remove", atMs: 2_300, node: "n1" },
    wiped("n2", 6_000),
  ];
  const { violations, holes, excused } = runScenario(scenarioOf(faults, { readMs: 9_000 }));
  assert.deepEqual([violations, holes, excused], [[], [], 0]);
});

const RESTLESS = {
  "is not sure of its trees": ({ node }) =>
    node.trees["reread"] = () => node.trees.markDirty(0, [0]),
  "still has a round of reaping": ({ parts }) => parts.reaping["underWay"].add("k0"),
  "still has scan": ({ parts }) => parts.reaping.onScanned = () => {},
  "still has conversation": ({ node }) =>
    node.conversations.add({ id: 1e9, kind: "reap" }, { kind: "self" }),
};

for (const [what, bug] of Object.entries(RESTLESS)) {
  Deno.test(`rest: it is a violation if a node ${what} for ever`, () => {
    const config = { antiEntropyIntervalMs: 300, reapIntervalMs: 300, tombstoneGraceMs: 200 };
    assertCaught(scenarioOf([], { config }), "convergence", bug, new RegExp(what));
  });
}

Deno.test("rest: a node that calls its trees unsure is checked like any other", () => {
  const blind = ({ node: { trees } }) => {
    trees.onChange = () => {};
    Object.defineProperty(trees, "isSure", { value: false });
  };
  const jump = { kind: "clock-jump", atMs: 100, node: "n1", byMs: 300_000 };
  assertCaught(scenarioOf([jump], { config: { antiEntropyIntervalMs: 300 } }), "true-trees", blind);
});

Deno.test("rest: a node that spins ends the run", () => {
  const spinning = ({ node, parts }) =>
    parts.reaping.onScanned = () => node.out.scan("reaping", {}, null, 1);
  const scenario = scenarioOf([], { config: { reapIntervalMs: 300 }, disk: { load: "0" } });
  assertCaught(scenario, "no-exceptions", spinning, /spins/);
});
