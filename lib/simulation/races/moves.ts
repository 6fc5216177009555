/**
 * The races around the move of a range, each under the name of the guard that it tests. Each
 * comment gives the race, and then what would go wrong without the guard.
 */
import type { Guard } from "../../dynamo/types/guards.ts";
import { KNOBS } from "../../dynamo/types/knobs.ts";
import { ONE_COPY, type Race } from "./stage.ts";

export const MOVE_RACES = {
  /**
   * s1 takes over n1's ranges while n1 is still looking up the keys of its damaged records. Without
   * the guard, s1 would lack those keys.
   */
  "key-unknown": {
    nodes: 3,
    config: { partitions: 12, tokensPerNode: 3, transfersMax: 12 },
    play(stage) {
      stage.putWithout(100, "n3");
      // n1 needs no lookup for the keys of its open puts, which wait for n3 until their timeout.
      stage.damage(2_200, "n1");
      stage.hold(2_200, 3_500, { node: "n1", what: "key.lookup", peer: "n2" }, 1);
      stage.order(2_200, "join", "s1");
      stage.order(2_200, "leave", "n1");
      stage.crash(3_200, 3_400, "n2");
      stage.ask(3_250, "get", "n3");
    },
  },

  /**
   * n1's loads are held until n1 has handed its ranges over. Without the guard, n1 would drop its
   * copies meanwhile, and the loads would find nothing.
   */
  "orphan-in-use": {
    nodes: 2,
    config: ONE_COPY,
    play(stage) {
      stage.ask(100, "put", "n1");
      for (const key of stage.keys) stage.hold(200, 1_800, { node: "n1", what: "load", key }, 1);
      stage.ask(200, "get", "n1");
      stage.order(250, "leave", "n1");
    },
  },

  /**
   * s1 joins, leaves and joins again, and a `range.advance` from its first join arrives late.
   * Without the guard, that call would move a range that s1 has not copied.
   */
  "other-epoch": {
    nodes: 1,
    config: { ...ONE_COPY, timeoutMs: 200 },
    play(stage) {
      stage.order(100, "join", "s1");
      stage.hold(100, 2_150, { node: "s1", what: "range.advance" }, 2);
      stage.order(900, "leave", "s1");
      stage.ask(1_800, "put", "n1");
      stage.order(2_000, "join", "s1");
      stage.hold(2_000, 2_300, { node: "s1", what: "range.keys" });
      stage.ask(2_400, "get", "n1");
    },
  },

  /**
   * n1 lists its keys for s1, and is wiped before s1 fetches their records. Without the guard, s1
   * would accept n1's "no record" for each key.
   */
  "source-restarted": {
    nodes: 2,
    config: { n: 2, r: 1 },
    knobs: { pageKeys: KNOBS.pageKeys },
    play(stage) {
      stage.ask(100, "put", "n1");
      stage.order(200, "join", "s1");
      stage.hold(200, 650, { node: "s1", what: "range.keys", peer: "n1", answer: true });
      stage.wipe(600, "n1");
      stage.hold(600, 700, { node: "n1", what: "range.keys" });
      stage.hold(600, 1_500, { node: "s1", what: "range.fence", peer: "n1" });
      stage.ask(2_000, "get", "s1");
    },
  },

  /**
   * n1 writes registers, is wiped, and then reaches only n2, which has missed those registers.
   * Without the guard, n1 would use their epochs again.
   */
  "writer-unsure": {
    nodes: 3,
    play(stage) {
      stage.ask(100, "put", "n1");
      stage.order(200, "join", "s1");
      stage.hold(200, 550, { node: "s1", what: "range.advance" });
      stage.cut(500, 1_000, ["n2"], ["n1", "n3", "s1"]);
      stage.wipe(1_000, "n1");
      stage.cut(1_000, 1_800, ["n1", "n2"], ["n3", "s1"]);
    },
  },

  /**
   * n3 keeps running after its removal. Without the guard, writes would count n3's acknowledgements
   * after its successor has copied the range.
   */
  "answer-of-removed": {
    nodes: 4,
    also: ["call-of-removed"],
    play(stage) {
      stage.cut(100, 1_000, ["n3"], ["n1", "n2", "n4"]);
      stage.faults.push({ kind: "remove", atMs: 500, node: "n3", alive: true });
      for (const link of [{ to: ["n3"] }, { from: ["n3"] }]) {
        const gossip = { legs: ["other"], probability: 1, ...link } as const;
        stage.faults.push({ kind: "loss", atMs: 1_000, forMs: 1_000, ...gossip });
      }
      for (const node of ["n2", "n4"]) stage.hold(100, 1_400, { node, what: "range.advance" });
      stage.faults.push({
        kind: "loss",
        atMs: 1_200,
        forMs: 700,
        to: ["n2", "n4"],
        legs: ["W"],
        probability: 1,
      });
      stage.ask(1_200, "put", "n1");
      stage.ask(1_300, "put", "n3");
      stage.crash(1_600, 1_800, "n1");
      stage.ask(1_650, "get", "n2");
    },
  },

  /**
   * n3's acknowledgement of a put is late, and meanwhile s1 takes n3's place. Without the guard,
   * the put would ask s1 too, and count both as copies.
   */
  "slot-counted": {
    nodes: 3,
    config: { sloppy: true, hintedHandoff: true, patienceMs: 1_000 },
    play(stage) {
      stage.hold(100, 1_300, { node: "n1", what: "replica.put", peer: "n3", answer: true });
      stage.hold(100, 1_600, { node: "n1", what: "replica.put", peer: "n2" });
      stage.ask(100, "put", "n1", { w: 3 });
      stage.order(150, "join", "s1");
      stage.order(200, "leave", "n3");
      // In half of the runs n2 leaves too. It has no successor, so s1 is also asked as n2's
      // stand-in.
      if (stage.between(0, 1) === 1) stage.order(800, "leave", "n2");
    },
  },

  /**
   * n1 looks for the key of a damaged record while that key moves:
   *
   * 1. n1 asks n3, which does not have the key yet.
   * 2. n2 hands its copy to n3.
   * 3. n1's question reaches n2.
   *
   * Without the guard, n2 would drop its copy before n1 has confirmed. n1 would then give the key
   * up, and n1's successor would lack it.
   */
  "lookup-other-ring": {
    nodes: 3,
    config: { n: 2, r: 1, reapIntervalMs: 100, partitioning: "equal-partitions" },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.damage(100, "n1");
      stage.hold(100, 1_200, { node: "n1", what: "key.lookup", peer: "n2" });
      stage.order(300, "leave", "n2");
      stage.hold(300, 3_000, { node: "n2", what: "orphan.check", peer: "n1" });
      stage.order(1_300, "join", "s1");
      stage.order(1_400, "leave", "n1");
      stage.ask(2_400, "get", "s1");
    },
  },

  /**
   * n3 has missed the puts, and its gets reach n2 only after n2 has left. Without the guard, n2
   * would answer "absent" too.
   */
  "read-at-non-owner": {
    nodes: 3,
    play(stage) {
      stage.putWithout(100, "n3");
      stage.hold(200, 1_600, { node: "n3", what: "replica.get", peer: "n1" });
      stage.hold(200, 1_500, { node: "n3", what: "replica.get", peer: "n2" });
      stage.ask(200, "get", "n3");
      stage.order(400, "join", "s1");
      stage.order(450, "leave", "n2");
    },
  },

  /**
   * n1 has not heard that n3 is removed. Without the guard, n1 would let n3's successor copy the
   * range, and then still count n3 for its writes.
   */
  "source-unaware": {
    nodes: 4,
    config: { partitions: 16, tokensPerNode: 4 },
    play(stage) {
      stage.cut(100, 2_000, ["n3"], ["n2", "n4"]);
      stage.cut(100, 1_000, ["n3"], ["n1"]);
      stage.faults.push({ kind: "remove", atMs: 700, node: "n3", alive: true });
      stage.hold(100, 2_000, { node: "n1", what: "membership" });
      for (const node of ["n2", "n4"]) {
        stage.hold(100, 2_000, { node, what: "membership", peer: "n1" }, 16);
      }
      stage.cut(1_400, 2_000, ["n1"], ["n2", "n4"]);
      stage.ask(1_500, "put", "n1");
      stage.ask(1_700, "get", "n2");
    },
  },

  /**
   * n1 hands its ranges over while it reads for a delete without a context. Without the guard, n1
   * would commit the delete although it is no longer an owner.
   */
  "commit-at-non-owner": {
    nodes: 2,
    config: { n: 2 },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.hold(100, 1_500, { node: "n1", what: "replica.get", answer: true });
      stage.ask(100, "delete-blind", "n1");
      stage.order(150, "join", "s1");
      stage.order(200, "leave", "n1");
    },
  },

  /**
   * n2 has fenced its ranges for s1, and is wiped before they move. Without the guard, n2 would
   * serve those ranges again.
   */
  "fences-lost": {
    nodes: 3,
    also: ["ranges-unknown", "listed-at-non-owner"],
    play(stage) {
      stage.order(50, "join", "s1");
      stage.order(60, "leave", "n2");
      stage.hold(50, 1_500, { node: "s1", what: "range.advance" });
      stage.list(600, "n1");
      stage.wipe(700, "n2");
      stage.hold(700, 780, { node: "n2", what: "boot.check" }, 3);
      stage.ask(720, "put", "n1");
      stage.ask(1_200, "put", "n1");
    },
  },

  /**
   * n1 stores a new register, and is removed before it tells any peer. Without the guard, the next
   * register writer would use the same epoch again.
   */
  "writer-removed": {
    nodes: 3,
    config: { partitions: 8 },
    play(stage) {
      stage.ask(50, "put", "n1");
      stage.order(100, "join", "s1");
      stage.hold(100, 550, { node: "s1", what: "range.advance" });
      stage.hold(550, 650, { node: "n1", what: "save", answer: true }, 1);
      stage.order(600, "remove", "n1");
    },
  },

  /**
   * The stand-ins take another put while n2's confirmation of their earlier copy is in flight.
   * Without the guard, they would drop the new put as well.
   */
  "hint-changed": {
    nodes: 3,
    also: ["orphan-changed"],
    config: { n: 2, r: 1, sloppy: true, hintedHandoff: true, handoffIntervalMs: 200 },
    play(stage) {
      for (const atMs of [100, 1_000, 2_400]) {
        stage.crash(atMs - 50, atMs + 250, "n2");
        stage.ask(atMs, "put", "n1");
      }
      for (const node of ["n1", "n3"]) {
        stage.hold(350, 1_200, { node, what: "replica.put", peer: "n2", answer: true });
        stage.hold(1_250, 2_600, { node, what: "orphan.check", answer: true });
      }
    },
  },

  /**
   * n2 is wiped, and leaves before its refill is complete. Without the guard, s1 would take n2's
   * place as an owner without the puts.
   */
  "source-untrusted": {
    nodes: 3,
    play(stage) {
      stage.putWithout(100, "n3");
      stage.wipe(200, "n2");
      stage.hold(200, 1_200, { node: "n2", what: "range.keys" });
      stage.order(300, "join", "s1");
      stage.order(300, "leave", "n2");
      stage.crash(1_100, 1_300, "n1");
      stage.ask(1_120, "get", "n3");
    },
  },
} satisfies Partial<Record<Guard, Race>>;
