/** Tests actors after failed stores: no dot is issued twice, and no actor is retired needlessly. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { hexOf, recordDigest } from "../repair/merkle.ts";
import type { StoredRecord } from "../types/records.ts";
import type { Siblings } from "../versions/versions.ts";

const [FIRST = "", SECOND = ""] = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
/** Without gossip every peer counts as up, so another owner could coordinate. */
const PEERS_UP = { gossipIntervalMs: 0 };
const UNSEEN = { clock: [["x", 1]], stampUs: 0 } as const;
const PUT = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;

Deno.test("actors: a record that could not be removed leaves no actor behind that writes a dot again", () => {
  const bench = new ReplicaHarness(FIRST, PEERS_UP);
  const load = (record: StoredRecord | null) =>
    bench.step({ kind: "loaded", id: bench.one("load").id, record });
  const fail = (id: number) => bench.step({ kind: "storage-failed", id, reason: "no disk" });
  const drop = (siblings: Siblings) => {
    const keys = [[KEY, hexOf(recordDigest(KEY, siblings))]] as const;
    bench.asked(SECOND, { method: "reap.drop", keys });
  };
  const refuse = (id: number) =>
    bench.step({ kind: "storage-failed", id, reason: "full", full: true });
  // One store finds the disk full. A second store is reported as failed, but reaches the disk.
  bench.step({ kind: "client", id: 1, request: PUT });
  load(null);
  refuse(bench.one("store").id);
  bench.step({ kind: "client", id: 2, request: { method: "delete", key: KEY, context: UNSEEN } });
  load(null);
  const deleted = bench.one("store");
  fail(deleted.id);
  // Reaping tries to remove the tombstone, but the removal fails.
  drop(deleted.record.siblings);
  load(deleted.record);
  fail(bench.one("remove").id);
  // The disk works again: the actor writes its second dot.
  bench.step({ kind: "client", id: 3, request: PUT });
  load(deleted.record);
  const probe = bench.one("store");
  bench.step({ kind: "stored", id: probe.id });
  const written = bench.one("store");
  bench.step({ kind: "stored", id: written.id });
  const { actor = "" } = deleted.record;
  assert.deepEqual(written.record.siblings.map(({ dot }) => dot), [[actor, 1], [actor, 2]]);
  // Another node's write replaces both versions, and reaping then empties that write's clock.
  const later: Siblings = [
    { value: "eQ==", contentType: "", dot: ["b", 1], clock: [[actor, 2]], stampUs: 0 },
  ];
  bench.asked(SECOND, { method: "replica.put", key: KEY, siblings: later, purpose: "replicate" });
  load(written.record);
  const merged = bench.one("store");
  bench.step({ kind: "stored", id: merged.id });
  drop(later);
  load(merged.record);
  const forgotten = bench.one("store");
  bench.step({ kind: "stored", id: forgotten.id });
  // A client writes with an old context that covers only the tombstone.
  const context = { clock: [[actor, 1]], stampUs: 0 } as const;
  bench.step({ kind: "client", id: 4, request: { ...PUT, context } });
  load(forgotten.record);
  const dots = bench.one("store").record.siblings.map(({ dot }) => dot.join());
  assert.ok(!dots.includes(`${actor},2`), "the dot has named another write");
});

Deno.test("actors: a failed store of what was sent to nobody replaces none", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.step({ kind: "loaded", id: bench.one("load").id, record: null });
  const { id, record } = bench.one("store");
  bench.step({ kind: "stored", id });
  const siblings: Siblings = [
    { value: "eQ==", contentType: "", dot: ["b", 1], clock: [], stampUs: 0 },
  ];
  bench.asked(SECOND, { method: "replica.put", key: KEY, siblings, purpose: "repair" });
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  bench.step({ kind: "storage-failed", id: bench.one("store").id, reason: "no disk" });
  bench.step({ kind: "client", id: 2, request: PUT });
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  assert.equal(bench.one("store").record.actor, record.actor);
});
