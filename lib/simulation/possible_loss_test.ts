/** Tests the possible loss of sloppy writes, when W disks that share no range are missing at once. */
import assert from "node:assert/strict";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { findingsOf } from "../health/findings.ts";
import { clusterViewOf } from "./cluster_view.ts";

const CONFIG = {
  sloppy: true,
  hintedHandoff: true,
  handoffIntervalMs: 500,
  tombstoneGraceMs: 1_000,
  reapIntervalMs: 100,
  timeoutMs: 100,
};
const wipe = (node, atMs, downMs = 10) => ({ kind: "wipe", atMs, node, downMs });
const remove = (node, atMs) => ({ kind: "remove", atMs, node });
const crash = (node, atMs, downMs) => ({ kind: "crash", atMs, node, downMs });

/**
 * n1 and n2 are in one zone, and so share no range. They accept the puts while they are cut off,
 * until 2.5 s. Other keys are deleted, so that there are tombstones to reap.
 */
function afterCut(faults, config = {}) {
  const groups = [["n1", "n2"], ["n3", "n4"]];
  const cut = { kind: "partition", groups, atMs: 1_500, forMs: 1_000, how: "refuse" };
  const story = play({
    ...scenarioOf(
      4,
      { ...CONFIG, ...config },
      [cut, ...faults],
      each("put", 2_000),
      each("delete-blind", 1_300, { w: 3 }, ["a", "b", "c", "d"]),
      each("get", 9_000),
      each("get", 15_000),
    ) as object,
    nodes: [..."aabc"].map((zone, i) => ({ id: `n${i + 1}`, zone })),
  } as never);
  return {
    ...story,
    found: (ms) =>
      findingsOf(clusterViewOf(story.until(ms)), story.run.scenario)
        .map(({ code, nodes }) => `${code} ${nodes}`),
    era: (ms) => story.until(ms).machine(2).replica.membership.era,
    finish() {
      assert.deepEqual(story.end().violations, []);
    },
  };
}

const CASES = {
  "both are wiped": [wipe("n1", 2_400), wipe("n2", 2_400)],
  "the first is refilled and restarted while the second is down": [
    wipe("n1", 2_400),
    wipe("n2", 2_400, 4_000),
    crash("n1", 5_000, 10),
  ],
  "the second is removed after the first is refilled": [
    wipe("n1", 2_400),
    crash("n2", 2_400, 2_000),
    remove("n2", 4_000),
  ],
  "the first is removed and copied while the second is down": [
    remove("n1", 2_450),
    wipe("n2", 2_400, 4_000),
  ],
};

for (const [name, faults] of Object.entries(CASES)) {
  Deno.test(`possible loss: it lasts until it is accepted, if ${name}`, () => {
    const story = afterCut([...faults, { kind: "accept-loss", atMs: 10_000 }]);
    const era = story.era(8_000);
    assert.match(`${story.found(9_900)}`, /^(loss-possible|ranges-in-doubt) n1,n2$/);
    assert.equal(story.era(9_900), era, "reaping waits");
    assert.deepEqual(story.found(11_000), []);
    story.finish();
  });
}

Deno.test("possible loss: requests are answered, and a disk that returns ends it", () => {
  const unmount = { kind: "unmount", atMs: 2_400, node: "n1", forMs: 8_000 };
  const story = afterCut([unmount, wipe("n2", 2_400)]);
  assert.deepEqual(story.found(8_900), ["loss-possible n1,n2"]);
  assert.deepEqual(story.found(14_900), []);
  story.finish();
  assert.deepEqual([story.answers(9_000), story.answers(15_000)], [[0], [1]]);
});

Deno.test("possible loss: a member that was only down delays the verdict, and raises none", () => {
  const story = afterCut([wipe("n1", 3_000), crash("n2", 3_000, 4_000)]);
  assert.deepEqual(story.found(6_900), ["down n2", "recovering n1"]);
  assert.equal(story.until(6_900).machine(0).replica.recovery.status, "settled");
  assert.deepEqual(story.found(8_900), []);
  story.finish();
  assert.equal(story.run.driver.record.doubts.size, 0);
});

Deno.test("possible loss: strict quorums have none", () => {
  const story = afterCut([wipe("n1", 2_400), wipe("n2", 2_400)], { sloppy: false });
  assert.deepEqual(story.found(8_900), []);
  story.finish();
});
