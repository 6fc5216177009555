/** Tests how the news that a peer has restarted changes whether a node believes it to be up. */
import assert from "node:assert/strict";
import { IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { lineOf } from "../gossip/gossip_core.ts";

const [SELF, LATE, OTHER] = IDS as [string, string, string];

Deno.test("a peer that refused a call is up once others tell of its new start, until the next failure", () => {
  const bench = new ReplicaHarness(SELF);
  const isUp = () => bench.replica.stats().peers[LATE]?.up;
  const refuse = () => {
    for (let round = 0; isUp() && round < 100; round++) {
      bench.pass(1_000);
      for (const { id, to } of bench.calls("gossip.counts")) {
        if (to !== LATE) continue;
        bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
      }
    }
  };
  const hear = (bootNumber: number, heartbeat: number) => {
    const life = { dataId: "d1", incarnation: bootNumber, bootNumber, writes: 0 };
    const state = lineOf({ id: LATE, ...life, heartbeat, intervalMs: 1_000 });
    bench.asked(OTHER, { method: "gossip.states", states: [state] });
  };
  bench.step({ kind: "start" });
  refuse();
  assert.equal(isUp(), false);
  hear(1, 1);
  assert.equal(isUp(), true);
  refuse();
  hear(1, 2);
  assert.equal(
    isUp(),
    false,
    "the same process: only the node itself can tell that it is reachable",
  );
  hear(2, 1);
  assert.equal(isUp(), true);
});
