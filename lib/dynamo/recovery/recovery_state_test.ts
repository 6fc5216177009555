import assert from "node:assert/strict";
import { ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { Boot } from "../types/boot.ts";

Deno.test("what a node says of its disk: settled, unconfirmed after a restart, or recovering", () => {
  const peers = ["n2", "n3", "n4", "n5"];
  const stateOf = (boot: Partial<Boot>) => {
    const bench = new ReplicaHarness("n1", {}, boot);
    bench.step({ kind: "start" });
    const { recovery: { ranges, ...state }, isReady, isAtRest, life } = bench.replica;
    return { state, hasRanges: ranges > 0, isReady, isAtRest, directory: life.dataId };
  };
  const settled = { status: "settled", cause: null, waitingFor: [] };
  assert.deepEqual(stateOf({}), {
    state: settled,
    hasRanges: false,
    isReady: true,
    isAtRest: true,
    directory: "d1",
  });
  assert.deepEqual(stateOf({ previous: { incarnation: 3, bootNumber: 1 } }), {
    state: { status: "unconfirmed", cause: null, waitingFor: peers },
    hasRanges: false,
    isReady: false,
    isAtRest: false,
    directory: "d1",
  });
  assert.deepEqual(stateOf({ dataId: "d2" }), {
    state: { status: "recovering", cause: "replaced", waitingFor: peers },
    hasRanges: true,
    isReady: false,
    isAtRest: false,
    directory: "d2",
  });
});

Deno.test("after a restart clients wait for peers no longer than patienceMs", () => {
  const restarted = { previous: { incarnation: 3, bootNumber: 1 } };
  const bench = new ReplicaHarness("n1", { patienceMs: 750 }, restarted);
  bench.step({ kind: "start" });
  const { now } = bench;
  while (!bench.replica.isReady && bench.now < now + 5_000_000) bench.pass(50);
  assert.equal((bench.now - now) / 1_000, 750);
  assert.equal(bench.replica.recovery.status, "unconfirmed");
});

Deno.test("a disk that lacks something says so at every start until it is complete", () => {
  for (
    const [boot, cause] of [
      [{ condition: "recovering" }, "restored"],
      [{ condition: "recovering", dataId: "d2" }, "replaced"],
    ] as const
  ) {
    const bench = new ReplicaHarness("n1", {}, boot);
    bench.step({ kind: "start" });
    assert.deepEqual([bench.replica.recovery.cause, bench.replica.isReady], [cause, false]);
    const emitted = bench.take("emit").map(({ observation }) => observation);
    assert.ok(emitted.some((each) => each.type === "recovering" && each.cause === cause));
    assert.equal(bench.calls("boot.check").length, 4, "each peer is asked once");
  }
});

Deno.test("a disk that a restore has abandoned is not settled", () => {
  const bench = new ReplicaHarness("n1");
  bench.step({ kind: "start" });
  bench.asked("n2", { method: "gossip.states", states: [], timeline: 1_000 });
  assert.match(bench.replica.diskSuspicion ?? "", /went on without this disk/);
  assert.equal(bench.replica.recovery.status, "unconfirmed");
});
