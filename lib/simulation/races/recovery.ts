/**
 * The races around an empty or rolled-back disk, each under the name of the guard that it tests.
 * Each comment gives the race, and then what would go wrong without the guard.
 */
import type { Guard } from "../../dynamo/types/guards.ts";
import type { Race } from "./stage.ts";

export const RECOVERY_RACES = {
  /**
   * n2 is rolled back, and the result of a load from its old disk arrives only after its refill.
   * Without the guard, that result and n3's answer would make the key look absent.
   */
  "read-before-refill": {
    nodes: 3,
    play(stage) {
      stage.putWithout(100, "n3");
      stage.restore(1_300, "n2", 50);
      stage.hold(1_300, 1_450, { node: "n2", what: "range.keys" });
      stage.hold(1_400, 2_200, { node: "n2", what: "load", answer: true });
      stage.faults.push({ kind: "delay", atMs: 1_400, forMs: 40, to: ["n1"], latency: "1000" });
      stage.ask(1_400, "get", "n2");
    },
  },

  /**
   * n2 is rolled back, and reaches no peer. Without the guard, n2 would answer strict reads with
   * old values, although R + W > N.
   */
  "strict-read-alone": {
    nodes: 2,
    config: { n: 2, r: 1 },
    play(stage) {
      stage.ask(200, "put", "n1");
      stage.cut(400, 800, ["n1"], ["n2"]);
      stage.restore(400, "n2", 100);
      stage.ask(stage.between(400, 700), "get", "n2");
    },
  },

  /**
   * Two disks are missing, but no node would notice both:
   *
   * 1. n1 is wiped, and n2 is rolled back.
   * 2. Without the guard, n1 refills from n2 before the peers have revealed the rollback.
   * 3. n2 restarts, and forgets that n1 has copied from it.
   * 4. Each of the two counts one missing disk, so neither raises a doubt.
   */
  "source-unconfirmed": {
    nodes: 3,
    config: { patienceMs: 1_500 },
    play(stage) {
      stage.order(150, "restart", "n2");
      stage.putWithout(300, "n3");
      stage.wipe(1_500, "n1");
      stage.restore(1_500, "n2", 100);
      stage.cut(1_500, 2_500, ["n2"], ["n3"]);
      stage.hold(1_500, 2_500, { node: "n2", what: "boot.check" });
      stage.order(2_500, "restart", "n2");
    },
  },

  /**
   * The two disks that have the writes are unmounted for a while, which raises a doubt. Without the
   * guard, the doubt would end on their return, before n3 has the writes.
   */
  "not-handed-back": {
    nodes: 3,
    also: ["delete-in-doubt"],
    play(stage) {
      stage.putWithout(100, "n3");
      for (const node of ["n1", "n2"]) {
        stage.faults.push({ kind: "unmount", atMs: 600, node, forMs: 1_000 });
        stage.ask(1_500, "delete-blind", node);
      }
    },
  },

  /**
   * n2 is rolled back, and then takes more writes than its lost disk had. Without the guard, after
   * a restart it would pass for that lost disk, and end the doubt.
   */
  "not-the-missing-disk": {
    nodes: 3,
    play(stage) {
      stage.putWithout(200, "n3");
      stage.wipe(1_500, "n1");
      stage.restore(1_500, "n2", 100);
      for (const atMs of [2_200, 2_300]) stage.ask(atMs, "put", "n1");
      stage.order(2_500, "restart", "n2");
    },
  },

  /**
   * n2 is rolled back. Its peers hear from it, and restart before n2 hears their objection. Without
   * the guard, they would then confirm n2's disk as the latest.
   */
  "life-unconfirmed": {
    nodes: 3,
    config: { timeoutMs: 700, gossipIntervalMs: 100 },
    play(stage) {
      stage.order(150, "restart", "n2");
      stage.putWithout(300, "n3");
      stage.restore(1_500, "n2", 100);
      stage.cut(1_500, 1_520, ["n2"], ["n1", "n3"]);
      stage.order(1_521, "restart", "n2");
      stage.hold(1_520, 3_000, { node: "n2", what: "boot.check", answer: true }, 2);
      stage.hold(1_520, 2_140, { node: "n2", what: "gossip.counts" });
      for (const node of ["n1", "n3"]) stage.order(2_150, "restart", node);
      stage.crash(2_800, 3_000, "n1");
      stage.ask(2_850, "get", "n2");
    },
  },

  /**
   * n1 is wiped, and refills from the rolled-back n2 before n4 reveals the rollback. Without the
   * guard, no node would raise a doubt.
   */
  "backup-copied": {
    nodes: 4,
    config: { gossipIntervalMs: 100 },
    play(stage) {
      stage.cut(400, 1_500, ["n3"], ["n1", "n2", "n4"]);
      stage.ask(500, "put", "n1");
      stage.cut(1_500, 2_500, ["n4"], ["n1", "n2", "n3"]);
      stage.wipe(1_500, "n1");
      stage.restore(1_500, "n2", 450);
    },
  },

  /**
   * n2 acknowledges a put, is wiped, and refills from n1 while n1 is still storing that put.
   * Without the guard, only n1 would have the put.
   */
  "source-storing": {
    nodes: 3,
    play(stage) {
      stage.hold(100, 900, { node: "n1", what: "store" });
      stage.putWithout(100, "n3");
      stage.wipe(200, "n2");
      stage.crash(1_200, 1_400, "n1");
      stage.ask(1_250, "get", "n2");
    },
  },

  /**
   * In the second restore, n1's snapshot is from the timeline that the first restore abandoned, and
   * n2's is not. Without the guard, the two would be merged.
   */
  "snapshot-unfit": {
    nodes: 2,
    config: { n: 2 },
    play(stage) {
      stage.ask(200, "put", "n1");
      stage.restoreAll(400, "first", { n1: 100, n2: 100 });
      stage.restoreAll(2_000, "mixed", { n1: 300, n2: 1_900 });
      stage.ask(3_500, "get", "n2");
      stage.restoreAll(3_600, "right", { n1: 1_900, n2: 1_900 });
    },
  },

  /**
   * n1's copy of a put is damaged before n2 has received the put. Without the guard, n1 would
   * replace the damaged record by its peers' older value.
   */
  "rescue-during-put": {
    nodes: 3,
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.hold(150, 500, { node: "n1", what: "replica.put", peer: "n2" });
      stage.putWithout(150, "n3");
      stage.damage(250, "n1");
      stage.ask(300, "get", "n1");
      stage.crash(700, 900, "n2");
      stage.ask(750, "get", "n3");
    },
  },

  /**
   * n2's records are damaged while n1, the only other node with the latest puts, is down. Without
   * the guard, n2 would replace them by n3's older records.
   */
  "rescue-incomplete": {
    nodes: 3,
    play(stage) {
      stage.ask(20, "put", "n1");
      stage.putWithout(100, "n3");
      stage.crash(200, 700, "n1");
      stage.damage(200, "n2");
      for (const atMs of [300, 500]) stage.ask(atMs, "get", "n2");
    },
  },

  /**
   * s1 joins after the snapshots were taken, and keeps running during the restore. Without the
   * guard, s1's ring and values would survive the restore.
   */
  "other-timeline": {
    nodes: 2,
    also: ["disk-abandoned", "restore-unsaved"],
    config: { n: 2, r: 1 },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.order(300, "join", "s1");
      stage.ask(900, "put", "n1");
      stage.restoreAll(1_100, "night", { n1: 200, n2: 200 });
      stage.hold(1_100, 1_600, { node: "n2", what: "restore.check" }, 2);
      stage.ask(2_500, "get", "n1");
    },
  },
} satisfies Partial<Record<Guard, Race>>;
