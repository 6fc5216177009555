/**
 * Tests two faults at once: which data is lost, what clients are told, and how the cluster
 * recovers.
 */
import assert from "node:assert/strict";
import { each, KEYS, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { lossOf } from "../health/health.ts";
import { clusterViewOf } from "./cluster_view.ts";
import { runScenario as runPublished } from "./mod.ts";

const SLOPPY = { sloppy: true, hintedHandoff: true };
const THREE = ["n1", "n2", "n3"];

const unmounted = (forMs: number) =>
  THREE.map((node, i) => ({ kind: "unmount", atMs: 1_000, node, forMs: forMs + 300 * i }));

for (const config of [{}, SLOPPY, { readFanout: "quorum" }]) {
  Deno.test(`a lost range takes writes, and a returning disk gives siblings ${JSON.stringify(config)}`, () => {
    const story = play(scenarioOf(
      3,
      config,
      unmounted(4_000),
      each("put", 100, { w: 3 }),
      each("get", 2_000),
      each("delete-blind", 2_500),
      each("put", 3_000, { w: 3 }),
      each("delete-blind", 3_500),
      each("get", 4_000),
      each("get", 9_000),
    ));
    const loss = lossOf(clusterViewOf(story.until(2_000))!);
    assert.deepEqual([loss.starts.length, loss.share, loss.waitingFor], [8, 1, THREE]);
    assert.deepEqual(lossOf(clusterViewOf(story.until(8_000))!).starts, []);
    const { violations } = story.end();
    assert.deepEqual(violations, []);
    const answers = [2_000, 2_500, 3_000, 3_500, 4_000, 9_000].map(story.answers);
    assert.deepEqual(answers, [["range-lost"], ["range-lost"], [0], ["range-lost"], [1], [2]]);
  });
}

Deno.test("the first disk that returns gives the others a grace time to follow", () => {
  const story = play(scenarioOf(
    3,
    { tombstoneGraceMs: 4_000, reapIntervalMs: 100, timeoutMs: 100 },
    [
      { kind: "crash", atMs: 300, node: "n1", downMs: 600 },
      ...THREE.map((node) => ({
        kind: "unmount",
        atMs: 900,
        node,
        forMs: node === "n1" ? 4_000 : 7_500,
      })),
    ],
    each("delete-blind", 100, { w: 3 }, ["a", "b", "c", "d"]),
    each("put", 400, {}).map((operation) => ({ ...operation, node: "n2" })),
    each("get", 7_000),
    each("get", 11_000),
  ));
  assert.deepEqual(story.end().violations, []);
  assert.deepEqual([7_000, 11_000].map(story.answers), [["range-lost"], [1]]);
});

Deno.test("a disk that had been replaced begins no era for a grace time when it is used again", () => {
  const story = play(scenarioOf(
    3,
    { tombstoneGraceMs: 3_000, reapIntervalMs: 100, timeoutMs: 100 },
    [{ kind: "unmount", atMs: 1_000, node: "n2", forMs: 1_500 }],
    each("delete-blind", 100, { w: 3 }),
    each("get", 8_000),
  ));
  const eraAt = (ms: number) => story.until(ms).machine(0).replica!.membership.era;
  assert.ok(eraAt(5_400) <= 1);
  assert.ok(eraAt(7_500) >= 2);
  assert.deepEqual(story.end().violations, []);
});

Deno.test("a range stays lost through restarts, until the loss is accepted for good", () => {
  const all = (kind: string, atMs: number, more = {}) =>
    THREE.map((node) => ({ kind, atMs, node, ...more }));
  const story = play(scenarioOf(
    3,
    {},
    [
      ...all("wipe", 1_000, { downMs: 10 }),
      ...all("restart", 2_000),
      { kind: "accept-loss", atMs: 4_000 },
      ...all("restart", 5_000),
    ],
    each("put", 100),
    each("get", 3_000),
    each("get", 4_200),
    each("get", 6_000),
  ));
  const { ok, excused } = story.end();
  assert.deepEqual([ok, excused], [true, KEYS.length]);
  assert.deepEqual([3_000, 4_200, 6_000].map(story.answers), [["range-lost"], [0], [0]]);
});

Deno.test("one disk that was ever complete is enough, also an old backup that is restarted", () => {
  const story = play(scenarioOf(
    3,
    {},
    [
      { kind: "restore", atMs: 1_500, node: "n1", agoMs: 1_000, downMs: 0 },
      ...["n2", "n3"].map((node) => ({ kind: "wipe", atMs: 1_502, node, downMs: 1_000 })),
      { kind: "restart", atMs: 2_000, node: "n1" },
    ],
    each("put", 100, { w: 3 }),
    each("put", 1_000, {}, ["later"]),
    each("get", 4_000),
    each("get", 5_000, {}, ["never"]),
  ));
  assert.deepEqual(story.end().violations, []);
  assert.deepEqual([4_000, 5_000].map(story.answers), [[1], ["range-lost"]]);
});

Deno.test("a last owner is removed only by force, and its ranges are lost on their new owners", () => {
  const { ring } = play(scenarioOf(5, {}, [])).run.simulation;
  const dead = KEYS.map((key) => ring.primariesOfKey(key)).find((ids) => !ids.includes("n1"))!;
  const faults = dead.map((node, i) => ({ kind: "remove", atMs: 1_000 + i, node, force: true }));
  const story = play(
    scenarioOf(5, {}, faults, each("put", 100, { w: 3 }), each("get", 6_000)),
  );
  const lost = [...ring.ranges].filter((range) =>
    ring.primaries(range).every((id) => dead.includes(id))
  );
  const { starts, waitingFor } = lossOf(clusterViewOf(story.until(5_000))!);
  assert.deepEqual(
    [starts.length, waitingFor],
    [lost.length, ["n1", "n2", "n3", "n4", "n5"].filter((id) => !dead.includes(id))],
  );
  assert.equal(story.end().ok, true);
  assert.deepEqual(story.answers(6_000).toSorted(), [1, "range-lost"]);
});

Deno.test("a replica at its limit of keys helps to return a value, but not to call a key absent", () => {
  const faults = ["n2", "n3"].map((node) => ({ kind: "key-limit", atMs: 0, node, forMs: 3_000 }));
  const story = play(scenarioOf(
    3,
    {},
    faults,
    each("put", 100, { w: 1 }),
    each("get", 1_000, { r: 3 }),
    each("get", 1_500, {}, ["never"]),
    each("get", 2_000, { r: 1 }, ["never"]),
    each("get", 4_000, {}, ["never"]),
  ));
  assert.deepEqual(story.end().violations, []);
  assert.deepEqual([1_000, 1_500, 2_000, 4_000].map(story.answers), [
    [1],
    ["quorum-not-met"],
    [0],
    [0],
  ]);
});

const EXPIRED_HINTS = scenarioOf(
  5,
  { ...SLOPPY, hintTtlMs: 1_000 },
  [
    ...["n2", "n3"].map((node) => ({ kind: "crash", atMs: 100, node, downMs: 8_000 })),
    { kind: "wipe", atMs: 7_000, node: "n1", downMs: 100 },
  ],
  each("put", 1_000),
  each("get", 9_000),
);

Deno.test("expired hints and one lost disk lose no write of W=2, and no checker would excuse it", () => {
  const { ok, excused } = play(EXPIRED_HINTS).end();
  assert.deepEqual([ok, excused], [true, 0]);
  const broken = play(EXPIRED_HINTS, "copy-goes-with-hint").end();
  const checkers = new Set(broken.violations.map(({ checker }) => checker));
  assert.deepEqual([[...checkers], broken.excused], [["no-lost-write", "kept-copies"], 0]);
});

Deno.test("a stand-in finds the copies of its expired hints after a restart, and hands them over", () => {
  const faults = [
    { kind: "crash", atMs: 100, node: "n2", downMs: 6_000 },
    ...["n1", "n3", "n4"].map((node) => ({ kind: "restart", atMs: 4_000, node })),
  ];
  const config = { ...SLOPPY, hintTtlMs: 500, antiEntropyIntervalMs: 0 };
  const story = play(scenarioOf(4, config, faults, each("put", 1_000), each("get", 10_000)));
  const copies = (ms: number) =>
    story.until(ms).machines.reduce((sum, { disk }) => sum + disk.size, 0);
  assert.ok(story.until(5_000).machines.every(({ disk }) => disk.hintCounts().length === 0));
  assert.equal(copies(5_500), 3 * KEYS.length);
  const { ring, machines } = story.until(9_000);
  for (const key of KEYS) {
    const holders = machines.filter(({ disk }) => disk.peek(key)).map(({ id }) => id);
    assert.deepEqual(holders, ring.primariesOfKey(key).toSorted());
  }
});

Deno.test("runScenario says which losses it has excused, and why", () => {
  const faults = THREE.map((node) => ({ kind: "wipe", atMs: 1_000, node, downMs: 10 }));
  const { ok, excused, excuses } = runPublished(
    scenarioOf(3, {}, faults, each("put", 100), each("get", 2_000)),
  );
  assert.deepEqual([ok, excused], [true, KEYS.length]);
  assert.equal(
    excuses[0]?.message,
    "put #1 of k0 is lost, which W=2 allows: n1 lost its disk at 1000 ms, n2 lost its disk at 1000 ms, n3 lost its disk at 1000 ms",
  );
});
