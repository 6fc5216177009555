/** Tests how a node answers the boot check of a peer that has just started. */
import assert from "node:assert/strict";
import { IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";

const [FIRST, SECOND] = IDS as [string, string];
const REMEMBERED = { dataId: "d1", incarnation: 3, bootNumber: 6, writes: 38 };

Deno.test("a peer answers a boot check with the life that its disk remembers", () => {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0 });
  const check = (bootNumber: number, status: "unconfirmed" | "settled", id = bootNumber) => {
    const life = { ...REMEMBERED, incarnation: bootNumber, bootNumber };
    const request = { method: "boot.check", life, status, membership: "" } as const;
    bench.step({ kind: "peer", id, from: SECOND, request });
  };
  check(1, "settled");
  assert.deepEqual(bench.take("respond"), [], "it answers only after the new life is saved");
  bench.step({ kind: "stored", id: bench.one("save").id });
  const first = bench.one("respond").reply;
  assert.ok(first.status === "boot" && first.remembered === null);
  assert.equal(first.life.incarnation, 4, "the answer includes its own life");
  check(2, "unconfirmed");
  const { reply } = bench.one("respond");
  assert.ok(reply.status === "boot" && reply.remembered?.bootNumber === 1);
  assert.deepEqual(bench.take("save"), [], "an unconfirmed life is not remembered");
  check(3, "settled");
  check(3, "settled", 4);
  bench.step({ kind: "storage-failed", id: bench.one("save").id, reason: "full" });
  const codes = bench.take("respond").map((
    { id, reply },
  ) => [id, reply.status === "error" && reply.error.code]);
  assert.deepEqual(codes, [[3, "storage-failed"], [4, "storage-failed"]]);
  check(3, "settled", 5);
  assert.deepEqual(bench.take("respond"), [], "the save is repeated");
  bench.pass(100);
  bench.step({ kind: "stored", id: bench.one("save").id });
  assert.equal(bench.one("respond").reply.status, "boot");
});

Deno.test("the lives of nodes that are no members are not remembered", () => {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0 });
  const check = { method: "boot.check", status: "settled", membership: "" } as const;
  bench.asked("n9", { ...check, life: REMEMBERED });
  assert.equal(bench.replica.remembers("n9"), null);
});

Deno.test("without gossip, a peer's higher count of writes is saved at once", () => {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0 });
  const check = { method: "boot.check", status: "settled", membership: "" } as const;
  bench.asked(SECOND, { ...check, life: REMEMBERED });
  bench.saved();
  const later = { ...REMEMBERED, writes: 55 };
  bench.asked(SECOND, { ...check, life: later });
  assert.deepEqual(bench.one("save").document.peers, [{ id: SECOND, ...later }]);
});
