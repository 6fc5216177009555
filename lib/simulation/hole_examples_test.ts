/**
 * Plays the example of each known hole in docs/guarantees.md, and checks what its clients see.
 *
 * The simulator cannot play two of them:
 * - Hole 11: a simulated node gets its cluster from the scenario, and never founds one. See "a second
 *   cluster without keys…" in `nodes/process/founding_long_test.ts`.
 * - Hole 12: a simulated disk keeps what it has acknowledged, and has no write-ahead log. See "a
 *   flipped bit…" in `nodes/storage/kv_storage_damage_test.ts`. No test cuts a machine's power.
 */
import assert from "node:assert/strict";
import { each, KEYS, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { verdictOn } from "./cluster_view.ts";
import { publicResultOf } from "./mod.ts";
import { isLostWithRecord } from "./world/disk_damage.ts";

const SLOPPY = { sloppy: true, hintedHandoff: true };
const REAPING = { tombstoneGraceMs: 500, reapIntervalMs: 100 };
const ONE_COPY = { n: 1, r: 1, w: 1 };
const THREE = ["n1", "n2", "n3"];

/** The results of `answers` if all gets find one value, and if all find none. */
const [PRESENT, ABSENT] = [[1], [0]];

const at = (node, ...act) => each(...act).map((operation) => ({ ...operation, node }));
const cut = (atMs, forMs, ...groups) => ({ kind: "partition", atMs, forMs, groups, how: "refuse" });
const fault = (kind, node, atMs, more = {}) => ({ kind, node, atMs, ...more });
const crash = (node, atMs, downMs) => fault("crash", node, atMs, { downMs });
const wipe = (node, atMs) => fault("wipe", node, atMs, { downMs: 0 });
const restore = (node, atMs, agoMs) => fault("restore", node, atMs, { agoMs, downMs: 0 });
const replicaOf = (world, id) => world.machine(world.indexOf(id)).replica;
const isHealthy = (world) => verdictOn(world, 0, 0).isHealthy;

/** Starts a run of ten seconds, with a spare for each join. */
function story(nodes, { seed = 1, ...config }, faults, ...operations) {
  const scenario = scenarioOf(nodes, { timeoutMs: 200, ...config }, faults, ...operations);
  const spares = faults.filter(({ kind }) => kind === "join").map(({ node }) => ({ id: node }));
  const workload = { ...scenario.workload, clients: 2 };
  return play({ ...scenario, seed, workload, spares, durationMs: 10_000, endWhenIdle: false });
}

/** Ends the run, which must meet exactly these holes and fail exactly these checkers. */
function finish(played, ...expected) {
  const { holes, violations } = played.end();
  const names = [...holes.map(({ hole }) => hole), ...violations.map(({ checker }) => checker)];
  assert.deepEqual([...new Set(names)], expected);
  return played;
}

const SPLIT = cut(300, 3_000, ["n4", "n5"], THREE);
const { ring: RING_OF_FIVE } = replicaOf(story(5, {}, []).until(100), "n1");
/** The keys that n1, n2 and n3 of five nodes own. */
const OWNED = KEYS.filter((key) =>
  RING_OF_FIVE.primariesOfKey(key).every((id) => THREE.includes(id))
);

Deno.test("hole 1: the owners find nothing until the stand-ins deliver a put", () => {
  const gets = [2_500, 9_000].map((atMs) => each("get", atMs, {}, OWNED));
  const { answers } = finish(story(5, SLOPPY, [SPLIT], at("n4", "put", 1_500, {}, OWNED), ...gets));
  assert.deepEqual([2_500, 9_000].map(answers), [ABSENT, PRESENT]);
});

Deno.test("hole 1: a partition undoes a delete, unless it has a context or the put is strict", () => {
  const isUndone = (act, putOptions, deleteOptions) => {
    const writes = [at("n4", "put", 1_500, putOptions), each(act, 2_500, deleteOptions)];
    const { run } = finish(story(5, SLOPPY, [SPLIT], ...writes, each("get", 9_000)));
    const done = run.driver.history.operations.filter(({ outcome }) => outcome === "ok");
    const back = [...Map.groupBy(done, ({ key }) => key).values()].filter(([put, deletion, get]) =>
      put.kind === "put" && deletion.kind === "delete" && get.returned.length > 0
    );
    const { note } = publicResultOf(run.result()).checks
      .find(({ name }) => name === "deleted-stays-deleted");
    assert.equal(parseInt(note ?? "0"), back.length, "the report counts them");
    return back.length > 0;
  };
  const strict = { sloppy: false };
  assert.ok(isUndone("delete-blind", {}, {}));
  assert.ok(isUndone("delete-blind", {}, strict));
  assert.ok(isUndone("delete-blind", strict, { pr: 0 }));
  assert.ok(isUndone("delete-blind", { ...strict, w: 1 }, strict));
  assert.ok(!isUndone("delete-blind", strict, {}));
  assert.ok(!isUndone("delete-blind", strict, strict));
  assert.ok(!isUndone("delete", {}, {}));
});

Deno.test("hole 2: a put is indeterminate if its coordinator crashes before it answers", () => {
  const [key] = OWNED;
  const faults = [crash(RING_OF_FIVE.primariesOfKey(key)[0], 502, 500)];
  const put = at("n4", "put", 500, {}, [key]);
  const { run } = finish(story(5, { coordinator: "first" }, faults, put));
  assert.equal(run.driver.history.operations[0].outcome, "indeterminate");
});

Deno.test("hole 3: no delete leaves the disks while a member is down", () => {
  const writes = [each("put", 500), each("delete", 1_500)];
  const { until } = story(5, REAPING, [crash("n5", 1_000, 5_000)], ...writes);
  const keysAt = (ms) => new Set(until(ms).machines.flatMap(({ disk }) => [...disk.keys()])).size;
  assert.deepEqual([5_900, 9_900].map(keysAt), [KEYS.length, 0]);
});

Deno.test("hole 4: a new disk counts for no read while another owner is off", () => {
  const faults = [crash("n1", 1_000, 5_000), wipe("n2", 1_500)];
  const gets = [5_000, 9_000].map((atMs) => at("n3", "get", atMs));
  const { answers } = finish(story(3, {}, faults, each("put", 500), ...gets));
  assert.deepEqual([5_000, 9_000].map(answers), [["quorum-not-met"], PRESENT]);
});

Deno.test("hole 5: a strict read from an unnoticed backup misses a put", () => {
  const faults = [
    cut(900, 1_100, ["n3"], ["n1", "n2"]),
    crash("n1", 1_500, 5_000),
    restore("n2", 1_900, 950),
  ];
  const played = story(3, {}, faults, each("put", 1_000), at("n3", "get", 4_000));
  assert.deepEqual(finish(played, "backup-unnoticed").answers(4_000), ABSENT);
});

Deno.test("hole 6: reaped keys are back when all nodes get older backups", () => {
  const faults = THREE.map((node) => restore(node, 6_000, 5_000));
  const acts = [each("put", 500), each("delete", 1_500), each("get", 9_000)];
  const played = story(3, REAPING, faults, ...acts);
  assert.deepEqual(finish(played, "reaping-forgotten").answers(9_000), PRESENT);
});

Deno.test("hole 7: a put with w=1 is lost with one disk, and the cluster is healthy", () => {
  const faults = [cut(400, 1_000, ["n1"], ["n2", "n3"]), wipe("n1", 1_300)];
  const played = story(3, {}, faults, each("put", 500, { w: 1 }), each("get", 5_000));
  assert.ok(isHealthy(played.until(5_000)));
  assert.deepEqual(finish(played).answers(5_000), ABSENT);
  assert.equal(played.end().excused, KEYS.length);
});

Deno.test("hole 8: a removed node that is cut off returns its old value", () => {
  const faults = [
    cut(1_000, 8_000, ["n3"], ["n1", "n2", "n4"]),
    fault("remove", "n3", 1_500, { alive: true }),
  ];
  const acts = [each("put", 500), each("delete", 5_000), at("n3", "get", 6_000)];
  const played = story(4, { r: 1, w: 3 }, faults, ...acts);
  assert.ok(finish(played, "removed-unaware").answers(6_000).includes(1));
});

Deno.test("hole 8: a wiped node takes writes for a range that it has handed over", () => {
  const faults = [
    cut(100, 2_900, ["n2"], ["n1", "n3", "n4"]),
    fault("join", "n4", 200),
    wipe("n1", 3_000),
    cut(3_000, 5_000, ["n1", "n2"], ["n3", "n4"]),
  ];
  const played = story(3, {}, faults, at("n2", "put", 5_000), at("n4", "get", 6_000));
  const { holes } = finish(played, "fence-lost").end();
  assert.ok(holes.some(({ checker }) => checker === "quorum-reads"));
});

Deno.test("hole 8: two nodes take the range of an owner that is removed on both sides", () => {
  const faults = [
    cut(500, 8_000, ["n2"], ["n1", "n3", "n4"]),
    fault("join", "n4", 1_000),
    ...[1_000, 1_001].map((atMs) => fault("remove", "n1", atMs, { force: true })),
  ];
  // The seed decides which side of the partition gets each order, so this searches for a seed that
  // shows the hole.
  const played = Array(100).keys().map((seed) => story(3, { ...ONE_COPY, seed }, faults)).find(
    ({ until }) => {
      const owns = (id, key) => replicaOf(until(4_000), id).ring.primariesOfKey(key).includes(id);
      return KEYS.some((key) => owns("n2", key) && owns("n4", key));
    },
  );
  finish(played, "range-taken-twice");
});

Deno.test("hole 8: after a shrink below N, one wipe hides a write, and two lose it without a doubt", () => {
  const lost = (last) => {
    const faults = [
      fault("key-limit", "n2", 400, { forMs: 1_600 }),
      fault("leave", "n3", 1_000),
      wipe("n1", 2_000),
      last,
    ];
    const played = story(3, {}, faults, each("put", 500), at("n2", "get", 4_000));
    assert.deepEqual(finish(played, "left-unreplaced").answers(4_000), ABSENT);
    return [played.end().excused, played.end().holes[0].checker];
  };
  assert.deepEqual(lost(crash("n3", 2_000, 5_000)), [0, "quorum-reads"]);
  assert.deepEqual(lost(wipe("n3", 2_000)), [KEYS.length, "honest-health"]);
});

Deno.test("hole 9: wiped founders forget a node, which lacks their writes when it returns", () => {
  const wipes = THREE.map((node) => wipe(node, 3_500));
  const faults = [fault("join", "n4", 200), crash("n4", 3_000, 4_000), ...wipes, {
    kind: "accept-loss",
    atMs: 4_500,
  }];
  const acts = [each("put", 5_000, { w: 3 }), at("n4", "get", 7_010, { r: 1 })];
  const played = story(3, {}, faults, ...acts);
  assert.ok(!replicaOf(played.until(6_000), "n1").membership.isActive("n4"));
  assert.ok(finish(played, "owners-forgotten", "fence-lost").answers(7_010).includes(0));
});

Deno.test("hole 10: a write that its client's context has forgotten is back as a sibling", () => {
  const turns = each("put-with-context", 500, {}, Array(80).fill("k"))
    .map((put, i) => ({ ...put, client: i % 2 }));
  const faults = [cut(509, 1_000, ["n3"], ["n1", "n2"])];
  const played = story(3, {}, faults, turns, each("get", 5_000, {}, ["k"]));
  const { run } = finish(played, "exact-siblings", "quorum-reads");
  assert.deepEqual(run.driver.history.operations[80].returned, [2, 79, 80]);
});

Deno.test("hole 13: sloppy puts are lost with the zone that was cut off", () => {
  const nodes = [..."abcabc"].map((zone, i) => ({ id: `n${i + 1}`, zone }));
  const faults = [
    cut(300, 3_000, ["n1", "n4"], ["n2", "n3", "n5", "n6"]),
    ...["n1", "n4"].map((node) => wipe(node, 3_200)),
  ];
  const played = story(nodes, SLOPPY, faults, each("put", 1_500), each("get", 9_000));
  assert.deepEqual(finish(played).answers(9_000), ABSENT);
  assert.equal(played.end().excused, KEYS.length);
});

Deno.test("hole 14: a new owner calls a key absent if the damage took its name", () => {
  const faults = [
    fault("disk-corrupt", "n1", 1_000, { records: 99 }),
    fault("join", "n2", 2_000),
    fault("leave", "n1", 4_000),
  ];
  const nameless = at("n2", "get", 8_000, {}, KEYS.filter(isLostWithRecord));
  const named = at("n2", "get", 9_000, {}, KEYS.filter((key) => !isLostWithRecord(key)));
  const { answers } = finish(story(1, ONE_COPY, faults, each("put", 500), nameless, named));
  assert.deepEqual([8_000, 9_000].map(answers), [ABSENT, ["record-damaged"]]);
});

Deno.test("hole 9: a backup in which its node is the only member answers at once, and misses writes", () => {
  const faults = [
    fault("leave", "n2", 100),
    fault("join", "n2", 3_000),
    restore("n1", 5_000, 3_000),
  ];
  const played = play(scenarioOf(2, ONE_COPY, faults, each("put", 2_500), each("get", 5_001)));
  assert.deepEqual(played.end().violations, []);
  assert.ok(played.answers(5_001).includes(0));
});

Deno.test("hole 9: a node that has lost a register refills without the new owner, and counts", () => {
  const hold = (node, what, atMs, forMs, more) =>
    fault("hold", node, atMs, { what, forMs, ...more });
  const faults = [
    { kind: "loss", atMs: 0, forMs: 900, to: ["n2"], legs: ["W"], probability: 1 },
    fault("join", "s1", 1_000),
    fault("remove", "n3", 1_000),
    ...Array(40).fill(hold("s1", "range.advance", 1_000, 1_000, { peer: "n1" })),
    ...Array(40).fill(hold("s1", "range.advance", 2_050, 70, { peer: "n1" })),
    hold("n1", "save", 2_000, 200, { answer: true }),
    wipe("n1", 2_100),
  ];
  const config = { partitions: 4, timeoutMs: 2_000, patienceMs: 100, antiEntropyIntervalMs: 0 };
  const { holes, violations } = story(3, config, faults, each("put", 500)).end();
  assert.deepEqual(violations, []);
  const { message } = holes.find(({ checker }) => checker === "honest-health");
  assert.match(message, /it was safe to stop .*, but n1 had not got its data/);
});
