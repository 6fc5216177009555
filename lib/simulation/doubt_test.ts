/**
 * Tests doubts, which arise when W disks of a range are missing at once: when one is raised, what
 * waits for it, and how it ends.
 */
import assert from "node:assert/strict";
import { each, KEYS, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { isHealthy } from "../health/findings.ts";
import { doubtOf } from "../health/health.ts";
import { clusterViewOf } from "./cluster_view.ts";

const REAPING = { tombstoneGraceMs: 2_000, reapIntervalMs: 100, timeoutMs: 100 };
const STRICT = { r: 3, sloppy: false };
const at = (node: string, operations: object[]) => operations.map((one) => ({ ...one, node }));
const wipe = (node: string, atMs: number) => ({ kind: "wipe", atMs, node, downMs: 10 });
const unmount = (node: string, atMs: number, untilMs: number) => ({
  kind: "unmount",
  atMs,
  node,
  forMs: untilMs - atMs,
});

/**
 * Starts a run in which n1 misses the puts. Other keys are deleted, so that there are always
 * tombstones to reap.
 */
function afterLag(faults: object[], { nodes = 3, config = {}, endMs = 20_000 } = {}) {
  const lag = { kind: "crash", atMs: 400, node: "n1", downMs: 700 };
  const scenario: object = scenarioOf(
    nodes,
    { ...REAPING, ...config },
    [lag, ...faults],
    each("delete-blind", 100, { w: 3 }, ["a", "b", "c", "d"]),
    at("n2", each("put", 500)),
    each("get", endMs, STRICT),
  );
  const story = play(
    { ...scenario, spares: ["s1", "s2", "s3", "s4"].map((id) => ({ id })) } as never,
  );
  const view = (ms: number) => clusterViewOf(story.until(ms))!;
  return {
    ...story,
    isHealthy: (ms: number) => isHealthy(view(ms), story.run.scenario),
    missing: (ms: number) => [...new Set(doubtOf(view(ms)).missing.map(({ id }) => id))],
    ranges: (ms: number) => doubtOf(view(ms)).starts.length,
    era: (ms: number) => story.until(ms).machine(0).replica!.membership.era,
    /** Returns how many values the last reads have returned. */
    values() {
      const { violations, holes } = story.end();
      assert.deepEqual([violations, holes], [[], []]);
      return story.answers(endMs);
    },
  };
}

Deno.test("doubt: two empty volumes stop the eras, and the first that returns ends it", () => {
  const story = afterLag([unmount("n2", 1_000, 8_000), unmount("n3", 1_000, 9_500)]);
  assert.deepEqual([story.ranges(3_000), story.missing(3_000)], [8, ["n2", "n3"]]);
  assert.deepEqual([story.isHealthy(7_900), story.era(7_900)], [false, 0]);
  assert.deepEqual([story.isHealthy(9_400), story.era(9_400)], [true, 0], "n3 has a grace time");
  assert.ok(story.era(19_000) >= 3);
  assert.deepEqual(story.values(), [1]);
});

Deno.test("doubt: it outlasts restarts, and new disks on every node in turn", () => {
  const restarts = ["n1", "n2", "n3"].map((node) => ({ kind: "restart", atMs: 3_000, node }));
  const wipes = ["n1", "n2", "n3"].map((node, i) => wipe(node, 5_000 + 2_000 * i));
  const story = afterLag([wipe("n2", 1_000), wipe("n3", 1_000), ...restarts, ...wipes]);
  assert.deepEqual([story.missing(4_900), story.missing(12_000)], [["n2", "n3"], ["n2", "n3"]]);
  assert.equal(story.era(12_000), 0);
});

Deno.test("doubt: it is raised while the third owner is still down", () => {
  const down = { kind: "crash", atMs: 900, node: "n1", downMs: 9_000 };
  const story = afterLag([down, wipe("n2", 1_000), wipe("n3", 1_000)]);
  assert.deepEqual(story.missing(3_000), ["n2", "n3"]);
});

Deno.test("doubt: accepting the loss ends it for good, also for a member that was down", () => {
  const story = afterLag([
    wipe("n2", 1_000),
    wipe("n3", 1_000),
    { kind: "crash", atMs: 4_000, node: "n3", downMs: 2_000 },
    { kind: "accept-loss", atMs: 5_000 },
    { kind: "restore", atMs: 9_000, node: "n2", agoMs: 5_000, downMs: 10 },
  ]);
  assert.deepEqual([3_900, 8_000, 12_000].map(story.isHealthy), [false, true, true]);
  assert.deepEqual(story.values(), [0]);
});

Deno.test("doubt: two backups raise it, also if they learn only later what they are", () => {
  const restores = ["n2", "n3"]
    .map((node) => ({ kind: "restore", atMs: 3_000, node, agoMs: 2_650, downMs: 10 }));
  const cut = (node: string, untilMs: number) => ({
    kind: "partition",
    groups: [["n1"], [node]],
    atMs: 2_900,
    forMs: untilMs - 2_900,
    how: "refuse",
  });
  for (const cuts of [[], [cut("n2", 4_000), cut("n3", 6_000)]]) {
    const config = { tombstoneGraceMs: 600_000 };
    assert.deepEqual(afterLag([...restores, ...cuts], { config }).missing(9_000), ["n2", "n3"]);
  }
});

Deno.test("doubt: an older copy of a missing disk does not end it", () => {
  const story = afterLag([
    wipe("n2", 3_000),
    wipe("n3", 3_000),
    { kind: "restore", atMs: 6_000, node: "n2", agoMs: 5_650, downMs: 10 },
    { kind: "restart", atMs: 8_000, node: "n2" },
  ], { config: { tombstoneGraceMs: 600_000 } });
  assert.deepEqual([story.missing(7_900), story.missing(12_000)], [["n2", "n3"], ["n2", "n3"]]);
});

Deno.test("doubt: it follows its ranges to new owners, and a former owner's disk ends it", () => {
  const joins = ["s1", "s2"].map((node, i) => ({ kind: "join", atMs: 3_000 + 2_000 * i, node }));
  const story = afterLag([unmount("n2", 1_000, 9_000), unmount("n3", 1_000, 12_000), ...joins]);
  assert.deepEqual([story.ranges(8_900), story.isHealthy(11_900)], [8, true]);
  assert.deepEqual(story.values(), [1]);
});

Deno.test("doubt: volumes that return at once leave it on the directories in between", () => {
  const story = afterLag([unmount("n2", 1_000, 5_000), unmount("n3", 1_000, 5_000)]);
  const { missing } = doubtOf(clusterViewOf(story.until(9_000))!);
  assert.deepEqual(missing, [{ id: "n2", dataId: "d2" }, { id: "n3", dataId: "d2" }]);
  assert.deepEqual(story.values(), [1]);
});

const remove = (node: string, atMs: number) => ({ kind: "remove", atMs, node });

for (const nodes of [3, 4, 5]) {
  Deno.test(`doubt: removed disks count, with and without successors (${nodes} nodes)`, () => {
    const config = { r: 1, w: 1 };
    for (const second of [remove("n3", 1_200), wipe("n3", 1_200)]) {
      const story = afterLag([remove("n2", 1_200), second], { nodes, config });
      assert.deepEqual(story.missing(6_000), ["n2", "n3"], second.kind);
    }
  });

  Deno.test(`doubt: there is none if each disk goes after "Healthy" (${nodes} nodes)`, () => {
    const restore = { kind: "restore", atMs: 9_000, node: "n1", agoMs: 1_000, downMs: 10 };
    const faults = [remove("n2", 1_200), wipe("n3", 5_000), wipe("n1", 7_000), restore];
    const story = afterLag(faults, { nodes, config: { antiEntropyIntervalMs: 0 } });
    for (const ms of [4_900, 6_900, 8_900, 12_000]) assert.ok(story.isHealthy(ms), `${ms}`);
    assert.equal(story.end().excused, 0);
    assert.equal(story.run.driver.record.doubts.size, 0);
  });
}

Deno.test("a refilled disk is settled only when the fences that it has set again are lifted", () => {
  const story = afterLag([{ kind: "join", atMs: 1_200, node: "s1" }, wipe("n2", 5_000)]);
  const states = new Set<string>();
  for (let ms = 5_020; ms < 6_000; ms++) {
    const { recovery, membership } = story.until(ms).machine(1).replica!;
    states.add(`${recovery.status} ${membership.hasFences}`);
  }
  assert.deepEqual([...states].slice(-2), ["recovering true", "settled false"]);
});

Deno.test("doubt: stand-ins alone acknowledge no delete without a context in a lost range", () => {
  const config = { sloppy: true, hintedHandoff: true };
  const { ring } = play(scenarioOf(5, config, [])).run.simulation;
  const owners = KEYS.map((key) => ring.primariesOfKey(key)).find((ids) => !ids.includes("n1"))!;
  const keys = KEYS.filter((key) => ring.primariesOfKey(key).every((id) => owners.includes(id)));
  const faults = owners.flatMap((node) => [
    wipe(node, 1_000),
    { kind: "crash", atMs: 3_000, node, downMs: 6_000 },
  ]);
  const acts = [each("put", 6_000, {}, keys), each("delete-blind", 7_000, {}, keys)];
  const story = play(scenarioOf(5, config, faults, each("put", 100), ...acts));
  story.end();
  assert.deepEqual([6_000, 7_000].map(story.answers), [[0], ["range-lost"]]);
});

Deno.test("doubt: with W = 3 it takes three disks, or a member whose W is not known", () => {
  for (const fault of [wipe, remove]) {
    const story = afterLag([fault("n2", 5_000), fault("n3", 5_000)], {
      nodes: 5,
      config: { w: 3 },
    });
    assert.equal(story.isHealthy(9_000), true, fault.name);
  }
  const down = { kind: "crash", atMs: 4_000, node: "n5", downMs: 3_000 };
  const story = afterLag([down, wipe("n2", 5_000), wipe("n3", 5_000)], {
    nodes: 5,
    config: { w: 3 },
  });
  assert.deepEqual(story.missing(9_000), ["n2", "n3"]);
});

Deno.test("doubt: a volume that remembers more starts of a lost disk raises no second one", () => {
  const restarts = [500, 700].map((atMs) => ({ kind: "restart", atMs: atMs + 150, node: "n2" }));
  const story = afterLag([
    ...restarts,
    wipe("n2", 1_050),
    unmount("n3", 1_050, 6_000),
    { kind: "restart", atMs: 4_000, node: "n2" },
  ], { config: { gossipIntervalMs: 50 } });
  assert.deepEqual([story.missing(5_900), story.isHealthy(9_000)], [["n2", "n3"], true]);
});

Deno.test("doubt: a lost range that has all new owners is complete when the volumes of its former ones are back", () => {
  const volumes = ["n1", "n2", "n3"].map((node, i) => unmount(node, 2_000, 12_000 + 2_000 * i));
  const joins = ["s1", "s2", "s3", "s4"].map((node, i) => ({
    kind: "join",
    atMs: 4_000 + 1_500 * i,
    node,
  }));
  const story = afterLag([...volumes, ...joins], { config: { partitions: 32 } });
  const { ranges } = clusterViewOf(story.until(11_000))!;
  assert.ok(ranges.some(({ primaries }) => primaries.every((id) => id.startsWith("s"))));
  assert.equal(story.isHealthy(19_000), true);
  assert.deepEqual(story.values(), [1]);
});

const TWO_WIPES = [wipe("n2", 1_000), wipe("n3", 1_000)];

Deno.test("doubt: until it ends, a delete needs a context, and a get must find a value", () => {
  const story = play(scenarioOf(
    3,
    {},
    [...TWO_WIPES, { kind: "accept-loss", atMs: 6_000 }],
    each("put", 500),
    each("delete-blind", 3_000),
    each("get", 3_500),
    each("delete", 4_000),
    each("get", 4_500),
    each("delete-blind", 9_000),
    each("get", 9_500),
  ));
  assert.deepEqual(story.end().violations, []);
  const answers = [3_000, 3_500, 4_000, 4_500, 9_000, 9_500].map(story.answers);
  assert.deepEqual(answers, [["range-lost"], [1], [0], ["range-lost"], [0], [0]]);
});

for (const unaware of [[], ["n1"], ["n2", "n3", "n4", "n5"]]) {
  Deno.test(`doubt: only its ranges refuse reads, if ${unaware.length} nodes have not heard of it`, () => {
    const reads = [each("get", 5_000), each("delete-blind", 5_200)];
    const story = play(scenarioOf(5, {}, TWO_WIPES, ...reads));
    const world = story.until(4_999);
    for (const id of unaware) {
      const { doubts } = world.machine(world.indexOf(id)).replica!["node"].recovery;
      doubts["open"].clear();
      doubts.merge = () => false;
    }
    story.until(6_000);
    assert.deepEqual(story.answers(5_000).toSorted(), [0, "range-lost"]);
    for (const { key, outcome } of story.run.driver.history.operations) {
      const isInDoubt = ["n2", "n3"].every((id) => world.ring.primariesOfKey(key).includes(id));
      assert.equal(outcome, isInDoubt ? "failed" : "ok", key);
    }
  });
}
