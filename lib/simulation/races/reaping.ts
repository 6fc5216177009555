/**
 * The races around eras and reaping, each under the name of the guard that it tests. Each comment
 * gives the race, and then what would go wrong without the guard.
 */
import type { Guard } from "../../dynamo/types/guards.ts";
import { ONE_COPY, type Race, type Stage } from "./stage.ts";

/** Settings for fast reaping, under which an era lasts 100 or 200 ms. */
const REAPING = { timeoutMs: 100, patienceMs: 50, reapIntervalMs: 100, tombstoneGraceMs: 200 };

const SLOW_HINTS = {
  ...REAPING,
  timeoutMs: 200,
  n: 2,
  r: 1,
  w: 1,
  sloppy: true,
  hintedHandoff: true,
  handoffIntervalMs: 3_000,
};

/**
 * Scripts a put while n2 is down, and then a delete. The put's copy reaches n2's stand-in only at
 * 600 ms, just after the ask step of reaping.
 */
function sendLateCopies(stage: Stage): void {
  stage.crash(40, 100, "n2");
  stage.hold(40, 600, { node: "n1", what: "replica.put", peer: "n3" });
  stage.hold(40, 600, { node: "n3", what: "replica.put", peer: "n1" });
  stage.ask(50, "put", "n1");
  stage.ask(250, "delete", "n1");
}

export const REAPING_RACES = {
  /**
   * One founder admits s1, and the other founder does not hear of it. Without the guard, the other
   * would raise eras without asking s1, and so make s1's disk outdated.
   */
  "reap-other-plan": {
    nodes: 2,
    config: { ...REAPING, n: 2, gossipIntervalMs: 1_000 },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.ask(100, "delete", "n1");
      stage.order(450, "join", "s1");
      for (const node of ["n1", "n2", "s1"]) {
        for (const peer of ["n1", "n2"].filter((id) => id !== node)) {
          stage.hold(450, 1_600, { node, peer, what: "membership" }, 4);
        }
      }
      stage.crash(700, 1_700, "s1");
    },
  },

  /**
   * A removed node's old directory must not adopt a new era:
   *
   * 1. n3 is removed while it runs on a second directory.
   * 2. The keys are deleted and reaped.
   * 3. n3 starts on its first directory. Without the guard, that directory would adopt the era.
   * 4. n3 joins with a third directory, and then gets the first back, with the deleted values.
   */
  "era-unchecked": {
    nodes: 3,
    config: REAPING,
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.faults.push({ kind: "unmount", atMs: 150, node: "n3", forMs: 2_850 });
      stage.crash(700, 3_000, "n3");
      stage.faults.push({ kind: "remove", atMs: 1_000, node: "n3", alive: true });
      stage.ask(1_000, "delete", "n1");
      stage.faults.push({ kind: "unmount", atMs: 3_300, node: "n3", forMs: 500 });
      stage.faults.push({ kind: "return", atMs: 3_350, node: "n3" });
    },
  },

  /**
   * n3 misses the deletes, and its disk then fails to load its old values. Without the guard, n3
   * would agree to the reaping.
   */
  "reap-unread": {
    nodes: 3,
    config: REAPING,
    play(stage) {
      const loads = { node: "n3", operations: "loads", probability: 1 } as const;
      stage.ask(50, "put", "n1");
      stage.faults.push({ kind: "disk-failing", atMs: 150, forMs: 1_500, ...loads });
      stage.ask(200, "delete", "n1");
    },
  },

  /**
   * s1 has copied values for a move, and they are deleted before the range is fenced. Without the
   * guard, s1 would not object, and their tombstones would be reaped.
   */
  "reap-unsettled": {
    nodes: 1,
    config: { ...REAPING, ...ONE_COPY },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.order(100, "join", "s1");
      stage.hold(100, 1_800, { node: "s1", what: "range.fence" });
      stage.hold(380, 1_800, { node: "s1", what: "range.keys" }, 40);
      stage.ask(400, "delete", "n1");
    },
  },

  /**
   * A late copy of a deleted value arrives before the mark step of reaping, or is still being
   * stored then. Without the guard, that copy would outlive the tombstone.
   */
  "reap-key-changed": {
    nodes: 3,
    also: ["reap-key-busy"],
    config: SLOW_HINTS,
    play(stage) {
      sendLateCopies(stage);
      for (const key of stage.keys.filter((_, i) => i % 2 === 0)) {
        for (const node of ["n1", "n3"]) stage.hold(600, 2_200, { node, what: "store", key }, 1);
      }
    },
  },

  /**
   * The stand-in n3 restarts after a late copy has arrived, and so forgets the round of reaping.
   * Without the guard, n3 would not object in the mark step.
   */
  "reap-round-forgotten": {
    nodes: 3,
    config: SLOW_HINTS,
    play(stage) {
      sendLateCopies(stage);
      stage.order(650, "restart", "n3");
      stage.hold(650, 2_200, { node: "n3", what: "scan-hints" }, 1);
    },
  },

  /**
   * n3 lacks a value, and reads it from its peers. Their answers arrive after the value is deleted
   * and reaped. Without the guard, n3 would store the value.
   */
  "answer-outdated": {
    nodes: 3,
    config: REAPING,
    play(stage) {
      stage.putWithout(50, "n3");
      stage.hold(150, 1_800, { node: "n3", what: "replica.get", answer: true }, 16);
      stage.ask(150, "get", "n3");
      stage.faults.push({ kind: "clock-skew", atMs: 170, forMs: 2_000, node: "n3", byMs: -2_000 });
      stage.ask(200, "delete", "n1");
    },
  },

  /**
   * n2 is rolled back to a backup from before a reaping. Without the guard, n1's repair would fetch
   * the deleted values from n2.
   */
  "disk-withheld": {
    nodes: 3,
    config: { ...REAPING, patienceMs: 100, antiEntropyIntervalMs: 60_000 },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.ask(200, "delete", "n1");
      stage.restore(2_000, "n2", 150);
      stage.hold(2_000, 2_090, { node: "n2", what: "boot.check" }, 2);
      for (const atMs of [2_010, 2_040]) stage.order(atMs, "repair", "n1");
    },
  },

  /**
   * A `reap.drop` call is late, and meanwhile its keys are put and deleted again. Without the
   * guard, it would drop the new tombstones.
   */
  "drop-of-changed": {
    nodes: 2,
    config: { ...REAPING, n: 2 },
    play(stage) {
      for (const node of ["n1", "n2"]) stage.hold(50, 1_600, { node, what: "reap.drop" });
      for (const atMs of [50, 1_400]) {
        stage.ask(atMs, "put", "n1");
        stage.ask(atMs + 100, "delete", "n1");
      }
    },
  },

  /**
   * n2 is removed, joins again with a new directory, and later starts on its old one. Without the
   * guard, n2 would serve from the old directory.
   */
  "directory-removed": {
    nodes: 3,
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.faults.push({ kind: "unmount", atMs: 1_000, node: "n2", forMs: 1_000 });
      stage.cut(100, 1_000, ["n2"], ["n1", "n3"]);
      stage.faults.push({ kind: "remove", atMs: 500, node: "n2", alive: true });
      stage.faults.push({ kind: "return", atMs: 1_050, node: "n2" });
      stage.ask(1_700, "put", "n1");
      stage.ask(2_200, "get", "n2");
    },
  },
} satisfies Partial<Record<Guard, Race>>;
