/**
 * The races around a machine that is reverted with its memory, each under the name of the guard
 * that it tests. Each comment gives the race, and then what would go wrong without the guard.
 */
import type { Guard } from "../../dynamo/types/guards.ts";
import { ONE_COPY, type Race } from "./stage.ts";

/** With this interval, a node that has gone back two seconds is told long before it catches up. */
const QUICK_GOSSIP = { gossipIntervalMs: 40 };
const REAPING = { tombstoneGraceMs: 200, reapIntervalMs: 100, timeoutMs: 200 };

export const REVERT_RACES = {
  /**
   * n2 is reverted to before puts that n3 has missed. Without the guard, n2 would go on serving,
   * and its answer and n3's would make the keys look absent.
   */
  "boot-reverted": {
    nodes: 3,
    config: QUICK_GOSSIP,
    play(stage) {
      stage.putWithout(300, "n3");
      stage.revert(2_200, "n2", 200);
      stage.faults.push({ kind: "delay", atMs: 3_000, forMs: 40, to: ["n1"], latency: "1000" });
      stage.ask(3_000, "get", "n2");
    },
  },

  /**
   * n1 writes, restarts, and is then reverted to its earlier boot, so it refills its disk without
   * starting again. Without the guard, the puts during that refill would get the dots of the writes
   * that n1 has forgotten.
   */
  "boot-overtaken": {
    nodes: 3,
    config: QUICK_GOSSIP,
    play(stage) {
      stage.cut(250, 500, ["n1", "n2"], ["n3"]);
      stage.ask(300, "put", "n1");
      stage.order(600, "restart", "n1");
      stage.revert(2_200, "n1", 200);
      stage.hold(2_200, 3_200, { node: "n1", what: "range.keys" }, 40);
      stage.ask(3_000, "put", "n1");
    },
  },

  /**
   * n1 is reverted to its first boot, from before the keys were deleted and reaped. It has
   * restarted since, so it refills its disk without starting again. Without the guard, it would
   * adopt the cluster's era, and bring the keys back.
   */
  "era-skipped": {
    nodes: 3,
    config: { ...QUICK_GOSSIP, ...REAPING },
    play(stage) {
      stage.ask(100, "put", "n1");
      stage.order(700, "restart", "n1");
      stage.ask(900, "delete-blind", "n2");
      stage.revert(4_000, "n1", 600);
      stage.ask(5_000, "get", "n1");
    },
  },

  /**
   * n1 is reverted to before the keys were deleted and reaped, and n2 reads them at once. Without
   * the guard, n1 would answer with the deleted values, and n2's read repair would store them.
   */
  "reader-ahead": {
    nodes: 3,
    config: { ...QUICK_GOSSIP, ...REAPING },
    play(stage) {
      stage.ask(100, "put", "n1");
      stage.ask(900, "delete-blind", "n2");
      stage.revert(4_000, "n1", 600);
      stage.ask(4_000, "get", "n2");
    },
  },

  /**
   * n1 is reverted, and at once forwards puts under the ids of earlier ones. Without the guard, the
   * owners would answer with the earlier replies, and store nothing.
   */
  "forward-id-reused": {
    nodes: 2,
    config: ONE_COPY,
    play(stage) {
      stage.ask(300, "put", "n1");
      stage.revert(400, "n1", 200);
      stage.ask(400, "put", "n1");
    },
  },
} satisfies Partial<Record<Guard, Race>>;
