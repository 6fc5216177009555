/**
 * Tests that the background work of a node on an outdated backup brings no deleted value to a new
 * disk. Such a disk has not learned the era, so it accepts a copy of any age.
 */
import assert from "node:assert/strict";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";

const CONFIG = {
  timeoutMs: 400,
  patienceMs: 300,
  reapIntervalMs: 100,
  tombstoneGraceMs: 400,
  antiEntropyIntervalMs: 60_000,
  handoffIntervalMs: 50,
};
const STAND_INS = { n: 2, r: 1, sloppy: true, hintedHandoff: true };

const hold = (node, what, atMs, forMs, more = {}) => ({
  kind: "hold",
  node,
  what,
  atMs,
  forMs,
  ...more,
});
/** The member n3, which knows the era, exposes the backup just before n2 stops waiting for it. */
const LATE_ANSWER = hold("n2", "boot.check", 6_000, 290, { peer: "n3", answer: true });
const REPAIR = { kind: "repair", atMs: 6_010, node: "n2" };

/**
 * Puts keys, and deletes them. After the reaping, n1 is wiped and cut off from n3, and at 6 s n2
 * starts on a backup from before the deletes. Returns the run's violations and excused findings.
 */
function findingsOf(config, ...faults) {
  const scenario = scenarioOf(
    3,
    { ...CONFIG, ...config },
    [
      { kind: "restore", atMs: 5_500, node: "n2", agoMs: 4_500, downMs: 500 },
      { kind: "partition", atMs: 5_500, forMs: 2_000, groups: [["n1"], ["n3"]], how: "refuse" },
      { kind: "wipe", atMs: 5_900, node: "n1", downMs: 100 },
      ...faults,
    ],
    each("put", 200).map((put) => ({ ...put, node: "n3" })),
    each("delete", 1_500),
  );
  const run = { ...scenario, network: { latency: "1" }, durationMs: 8_000, endWhenIdle: false };
  const { violations, holes } = play(run).end();
  return [...violations, ...holes].map(({ message }) => message);
}

Deno.test("a node that waits for its roll call sends no record by anti-entropy", () => {
  assert.deepEqual(findingsOf({}, LATE_ANSWER, REPAIR), []);
});

Deno.test("a node that has become a suspect sends no record in an exchange begun before", () => {
  const faults = [
    hold("n2", "boot.check", 6_000, 50, { peer: "n3", answer: true }),
    hold("n2", "tree.roots", 6_000, 100),
    // The suspect cannot set its disk aside until this scan has shown it a record.
    hold("n2", "scan", 6_040, 200),
  ];
  assert.deepEqual(findingsOf({}, REPAIR, ...faults), []);
});

Deno.test("a node that waits for its roll call delivers no hint", () => {
  const down = { kind: "crash", atMs: 100, node: "n1", downMs: 1_000 };
  assert.deepEqual(findingsOf(STAND_INS, down, LATE_ANSWER), []);
});

Deno.test("a node that waits for its roll call offers no orphaned copy", () => {
  const down = { kind: "crash", atMs: 100, node: "n1", downMs: 400 };
  const unconfirmed = hold("n2", "orphan.check", 100, 1_000);
  assert.deepEqual(findingsOf(STAND_INS, down, unconfirmed, LATE_ANSWER), []);
});
