/** Tests machines that are put back to a snapshot with their memory: the fault `revert`. */
import assert from "node:assert/strict";
import { alterReplica } from "./mutants/patches.ts";
import { runScenario } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";
import { editable, Timeline } from "./time_machine/timeline.ts";
import { stateless } from "./world/fault_hook.ts";

const CONFIG = {
  sloppy: false,
  partitions: 8,
  timeoutMs: 500,
  gossipIntervalMs: 1_000,
  antiEntropyIntervalMs: 30_000,
  reapIntervalMs: 0,
};

/** Puts n1 back at 30 s to its snapshot of 10 s. */
const REVERT = { kind: "revert", atMs: 30_000, node: "n1", agoMs: 20_000 };

function op(atMs, act, node, value, key = "k") {
  return { atUs: atMs * 1_000, client: 0, act, key, node, options: {}, ...value && { value } };
}

/** Runs three nodes. Returns what they have emitted, and the replies that clients have got. */
function play({ operations, faults, config = {}, ...more }) {
  const emitted = [];
  const replies = [];
  const tracer = {
    observed: (node, { type }) => emitted.push(`${node} ${type}`),
    stepped: (_node, _event, effects) => replies.push(...effects.flatMap((e) => e.reply ?? [])),
  };
  const scenario = parseScenario({
    nodes: 3,
    config: { ...CONFIG, ...config },
    convergeWithinMs: 120_000,
    workload: { kind: "script", clients: 1, operations },
    faults,
    ...more,
  });
  const { violations } = runScenario(scenario, { tracer });
  assert.deepEqual(violations, []);
  const read = replies.findLast(({ status, key }) => status === "read" && key === "k");
  const values = read?.siblings.map(({ value }) => atob(value).split(" ")[1]).toSorted();
  const count = (what) => emitted.filter((each) => each.endsWith(what)).length;
  return { count, replies, values };
}

const TWO_WRITES = [op(5_000, "put", "n1", "one"), op(15_000, "update", "n1", "two")];
const LAST_READ = op(50_000, "get", "n2");

Deno.test("a reverted node starts again, refills its disk, and loses no later put", () => {
  const operations = [...TWO_WRITES, op(31_000, "put", "n1", "three"), LAST_READ];
  const { count, values } = play({ operations, faults: [REVERT] });
  assert.deepEqual([count("n1 reverted"), count("n1 caught-up"), count("dot-reused")], [1, 1, 0]);
  assert.deepEqual(values, ["three", "two"]);
});

Deno.test("the time machine marks the twins, and the moment at which the node finds out", () => {
  const operations = [...TWO_WRITES, op(30_000, "put", "n1", "three")];
  const workload = { kind: "script", clients: 1, operations };
  const input = { nodes: 3, config: CONFIG, workload, faults: [REVERT], durationMs: 35_000 };
  const timeline = Timeline.start(editable(parseScenario({ ...input, endWhenIdle: false })));
  while (!timeline.advance(100_000));
  const texts = timeline.marks.map(({ text }) => text).join("\n");
  assert.match(texts, /two versions of k that have the same dot[^]*n1 finds that it was put back/);
});

Deno.test("a put under a dot that is taken fails, asks no stand-in, and the next put succeeds", () => {
  const puts = [op(30_000, "put", "n1", "three"), op(30_020, "put", "n1", "four")];
  const operations = [...TWO_WRITES, op(16_000, "put", "n2", "other", "j"), ...puts, LAST_READ];
  const config = { sloppy: true };
  const { count, replies, values } = play({ operations, faults: [REVERT], config, nodes: 4 });
  const errors = replies.flatMap(({ error }) => /under the dot/.test(error?.message) ? error : []);
  assert.deepEqual(errors.map(({ code, definite }) => [code, definite]), [["recovering", false]]);
  assert.deepEqual([count("hint-stored"), count("dot-reused") > 0], [0, true]);
  assert.deepEqual(values, ["four", "three", "two"]);
});

Deno.test("a node that is cut off until its heartbeat has caught up loses neither twin", () => {
  const groups = [["n1"], ["n2", "n3"]];
  const cut = { kind: "partition", atMs: 30_000, forMs: 30_000, groups };
  const put = { ...op(31_000, "put", "n1", "three"), options: { w: 1 } };
  const operations = [...TWO_WRITES, put, op(120_000, "get", "n2")];
  const { count, values } = play({ operations, faults: [cut, REVERT] });
  assert.deepEqual([count("reverted"), values], [0, ["three", "two"]]);
});

Deno.test("a reverted node starts again only once its disk has saved the rollback", () => {
  const full = { kind: "disk-full", atMs: 30_000, forMs: 5_000, node: "n1" };
  const operations = [op(34_000, "get", "n1"), LAST_READ];
  const { count, replies } = play({ operations, faults: [REVERT, full] });
  assert.ok(replies.some(({ error }) => /put back to a snapshot/.test(error?.message)));
  assert.deepEqual([count("n1 reverted"), count("n1 caught-up")], [1, 1]);
});

Deno.test("a node is reverted twice to one snapshot", () => {
  const faults = [REVERT, { ...REVERT, atMs: 40_000, agoMs: 30_000 }];
  const puts = [op(35_000, "put", "n1", "three"), op(45_000, "put", "n1", "four")];
  const { count, values } = play({ operations: [...TWO_WRITES, ...puts, LAST_READ], faults });
  assert.deepEqual([count("n1 caught-up"), values], [2, ["four", "three", "two"]]);
});

Deno.test("nobody notices if all nodes are reverted at once, and the later writes are gone", () => {
  const faults = ["n1", "n2", "n3"].map((node) => ({ ...REVERT, node }));
  const operations = [...TWO_WRITES, op(31_000, "put", "n1", "three"), LAST_READ];
  const { count, values } = play({ operations, faults });
  assert.deepEqual([count("reverted"), values], [0, ["one", "three"]]);
});

Deno.test("nodes that are reverted one after the other each notice it, and lose nothing", () => {
  const faults = ["n1", "n2", "n3"]
    .map((node, i) => ({ ...REVERT, node, atMs: 30_000 + 5_000 * i, agoMs: 20_000 + 5_000 * i }));
  const { count, values } = play({ operations: [...TWO_WRITES, LAST_READ], faults });
  assert.deepEqual([count("reverted"), values], [3, ["two"]]);
});

Deno.test("neither a long pause nor a jump of the clock looks like a revert", () => {
  const faults = [
    { kind: "pause", atMs: 16_000, forMs: 20_000, node: "n1" },
    { kind: "clock-jump", atMs: 20_000, node: "n2", byMs: -15_000 },
    { kind: "clock-jump", atMs: 40_000, node: "n1", byMs: 300_000 },
    { kind: "duplicate", atMs: 0, forMs: 50_000, probability: 0.5, withinMs: 20_000 },
  ];
  const { count } = play({ operations: [...TWO_WRITES, LAST_READ], faults });
  assert.deepEqual([count("reverted"), count("recovering")], [0, 0]);
});

Deno.test("a node that starts again without a revert is a violation", () => {
  const hook = stateless({
    replica: ({ parts: { gossipDriver: { gossip } } }) =>
      gossip.ownIfAhead = () => ({ ...gossip.own(), heartbeat: Infinity }),
  });
  const config = { gossipIntervalMs: 20 };
  const { violations } = runScenario(parseScenario({ config }), { hook });
  assert.match(violations[0].message, /reports a revert, but had none/);
});

const wipe = (atMs) => ({ kind: "wipe", atMs, node: "n3", downMs: 1_000 });
const RESTART = { kind: "crash", atMs: 20_000, node: "n1", downMs: 500 };

/** Puts six keys with N = W = 2. Returns the holes that the run meets, and its violations. */
function withTwoOwners(putAtMs, faults, hook?) {
  const operations = [..."abcdef"].map((key, i) => op(putAtMs + 100 * i, "put", "n1", "one", key));
  const scenario = parseScenario({
    nodes: 3,
    config: { ...CONFIG, n: 2, r: 1, w: 2 },
    workload: { kind: "script", clients: 1, operations },
    durationMs: 50_000,
    endWhenIdle: false,
    convergeWithinMs: 120_000,
    faults,
  });
  const { holes, violations } = runScenario(scenario, hook && { hook });
  return [
    ...holes.map(({ hole, checker }) => `${hole} in ${checker}`),
    ...new Set(violations.map(({ checker }) => `${checker} fails`)),
  ];
}

Deno.test("a refill from a reverted node that is not told yet may raise no doubt", () => {
  const outcome = withTwoOwners(15_000, [wipe(29_000), REVERT]);
  assert.deepEqual(outcome, ["backup-unnoticed in honest-health"]);
});

Deno.test("a doubt is due if the reverted node is told without a new start", () => {
  const faults = [RESTART, wipe(29_000), REVERT];
  const forgetful = alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.copying.onListed = () => {};
  });
  assert.deepEqual(withTwoOwners(15_000, faults), []);
  assert.deepEqual(withTwoOwners(15_000, faults, forgetful), ["honest-health fails"]);
});

Deno.test("a refill before the snapshot raises a needless doubt only if a restart follows", () => {
  assert.deepEqual(withTwoOwners(500, [wipe(2_000), REVERT]), []);
  const outcome = withTwoOwners(500, [wipe(2_000), RESTART, REVERT]);
  assert.deepEqual(outcome, ["backup-unnoticed in honest-health"]);
});
