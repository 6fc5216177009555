/** The races around eras and reaping. Each comment ends with the harm that its guard prevents. */
import type { Guard } from "../../dynamo/types/guards.ts";
import { ONE_COPY, type Race } from "./stage.ts";

/** An era lasts 100 or 200 ms. */
const REAPING = { timeoutMs: 100, patienceMs: 50, reapIntervalMs: 100, tombstoneGraceMs: 200 };

export const REAPING_RACES = {
  /** One founder admits s1, and the other does not hear of it. Its eras would outdate s1's disk. */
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
   * n3 is removed while it runs on a second directory. After a reaping it starts on its first, which
   * would adopt the era. n3 then joins with a third, and gets the first back, with the deleted values.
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

  /** n3 misses the deletes, and then cannot read its values. It would agree to the reaping. */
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

  /** s1 has copied values that are deleted before its fence. If it kept quiet, they would be reaped. */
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
} satisfies Partial<Record<Guard, Race>>;
