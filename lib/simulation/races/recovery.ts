/** The races around an empty or older disk. Each comment ends with the harm that its guard prevents. */
import type { Guard } from "../../dynamo/types/guards.ts";
import type { Race } from "./stage.ts";

export const RECOVERY_RACES = {
  /** n2's backup answers a load only after its refill. With n3's answer, the key would be absent. */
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

  /** n2 starts on a backup, and reaches nobody. It would give old answers, although R + W > N. */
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
   * n1 is wiped, and n2 starts on a backup. n1 would refill from n2 before the peers have exposed
   * it. n2 forgets that in a restart, so each would count one missing disk, and none raise a doubt.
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

  /** The two disks with the writes are missing for a while. The doubt would end before n3 has them. */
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

  /** n2's backup takes more writes than its lost disk had. After a restart it would end the doubt. */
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

  /** The peers hear from n2's backup, and restart before it hears them. They would vouch for it. */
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

  /** n1 is wiped, and refills from n2's backup before n4 exposes that. Nobody would raise a doubt. */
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

  /** n2 acknowledges a put, is wiped, and refills while n1 still stores. Only n1 would have the put. */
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

  /** n1's snapshot is from a run that a restore has abandoned, and n2's is not. They would be merged. */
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

  /** n1's copy of a put is damaged before n2 has one. n1 would replace it by the peers' older value. */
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

  /** n2's records are damaged while n1 is down. n2 would replace them by n3's older ones. */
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

  /** s1 joins after the snapshots, and runs on during the restore. Its ring and values would stay. */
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
