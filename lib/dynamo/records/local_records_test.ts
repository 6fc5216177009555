/** Tests a node's own records through its events: many keys at once, failed stores, and damage. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { MerkleTree, recordDigest } from "../repair/merkle.ts";
import { positionOf } from "../ring/position.ts";
import type { PeerRequest } from "../types/peer_messages.ts";
import type { StoredRecord } from "../types/records.ts";
import type { Siblings, Version } from "../versions/versions.ts";

const { ring } = new ReplicaHarness("n1").replica;
const [FIRST = "", SECOND = ""] = ring.primariesOfKey(KEY);
const OUTSIDER = IDS.find((id) => !ring.primariesOfKey(KEY).includes(id)) as string;
const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;
const version = (actor: string, counter = 1): Version => ({
  value: "eA==",
  contentType: "",
  dot: [actor, counter],
  clock: [],
  stampUs: 0,
});

Deno.test("records: changes of one key wait for each other, however many keys are being changed", () => {
  const harness = new ReplicaHarness(FIRST);
  const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`)
    .filter((key) => ring.primariesOfKey(key)[0] === FIRST).slice(0, 150);
  let id = 0;
  const putAll = () => {
    for (const key of keys) harness.step({ kind: "client", id: ++id, request: { ...put, key } });
    return harness.take("load");
  };
  const loads = putAll();
  assert.equal(loads.length, 150);
  assert.deepEqual(putAll(), []);
  assert.equal(harness.replica.stats().recordsBusy, 150);
  for (const load of loads) harness.step({ kind: "loaded", id: load.id, record: null });
  const stores = harness.take("store");
  assert.ok(stores.every(({ record }) => record.siblings.length === 2));
  for (const store of stores) harness.step({ kind: "stored", id: store.id });
  assert.equal(harness.replica.stats().recordsBusy, 0);
});

Deno.test("records: after a lost store of what was sent to other nodes, no dot is issued twice", () => {
  for (const durability of ["buffered", "commit"] as const) {
    const harness = new ReplicaHarness(FIRST, { durability });
    const store = (id: number, record: StoredRecord | null) => {
      const context = { clock: [[record?.actor ?? "", 1] as const], stampUs: 0 };
      const request = { ...put, context: record === null ? null : context };
      harness.step({ kind: "client", id, request });
      harness.step({ kind: "loaded", id: harness.one("load").id, record });
      return harness.one("store");
    };
    const first = store(1, null);
    harness.step({ kind: "stored", id: first.id });
    harness.take("call");
    const lost = store(2, first.record);
    assert.deepEqual(lost.record.siblings.map(({ dot }) => dot), [[first.record.actor, 2]]);
    harness.step({ kind: "storage-failed", id: lost.id, reason: "full" });
    const next = store(3, first.record);
    assert.notEqual(next.record.actor, first.record.actor);
  }
});

Deno.test("records: a change that is under way is not forgotten, however many have ended since", () => {
  const harness = new ReplicaHarness(FIRST);
  harness.step({ kind: "client", id: 1, request: put });
  const { id } = harness.one("load");
  for (let i = 0; i < 200; i++) {
    const request = { method: "replica.put", key: `k${i}`, siblings: [version("a")] } as const;
    if (harness.asked(SECOND, { ...request, purpose: "repair" }) !== undefined) continue;
    harness.loaded(null);
    harness.step({ kind: "stored", id: harness.one("store").id });
  }
  harness.step({ kind: "client", id: 2, request: put });
  assert.deepEqual(harness.take("load"), [], "it waits for the first");
  harness.step({ kind: "loaded", id, record: null });
  assert.equal(harness.one("store").record.siblings.length, 2);
});

/** Asks the node to keep a record as a stand-in for `SECOND`, and returns any reply. */
function keeping(harness: ReplicaHarness, siblings: Siblings) {
  const request = { method: "replica.put", key: KEY, siblings, purpose: "replicate" } as const;
  return harness.asked(FIRST, { ...request, hintFor: SECOND });
}

Deno.test("records: the room for a hint whose store failed is free again", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
  const harness = new ReplicaHarness(OUTSIDER, { ...quiet, hintsMax: 1 });
  harness.step({ kind: "start" });
  keeping(harness, [version("a")]);
  harness.loaded(null);
  harness.step({ kind: "storage-failed", id: harness.one("store").id, reason: "full" });
  assert.deepEqual(harness.replica.stats().hints, { [SECOND]: 1 }, "it may have been stored");
  assert.equal(keeping(harness, [version("b")]), undefined);
  harness.loaded(null);
  const refused = harness.answerTo();
  assert.ok(refused?.status === "error" && refused.error.code === "hints-full");
  assert.equal(refused.error.definite, true, "another stand-in can be asked");
  for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
  harness.step({ kind: "hints-scanned", id: harness.one("scan-hints").id, places: [] });
  keeping(harness, [version("c")]);
  harness.loaded(null);
  harness.step({ kind: "stored", id: harness.one("store").id });
  assert.equal(harness.answerTo()?.status, "stored");
});

Deno.test("records: past the limit of siblings, a write may go on that adds none", () => {
  const crowded = [version("a"), version("b"), version("c")];
  const stores = (config: object, context: typeof put.context | object) => {
    const harness = new ReplicaHarness(FIRST, config);
    harness.step({ kind: "client", id: 1, request: { ...put, context } as typeof put });
    harness.loaded(crowded);
    return harness.take("store").length;
  };
  const first = { clock: [["a", 1]], stampUs: 0 };
  for (const config of [{ siblingsMax: 2 }, { siblingBytesMax: 2 }]) {
    assert.deepEqual([stores(config, null), stores(config, first)], [0, 1]);
  }
  for (const config of [{ siblingsMax: 4 }, { siblingBytesMax: 4 }]) {
    assert.equal(stores(config, null), 1, "it may reach the limit");
  }
});

Deno.test("records: the leaf of a damaged record is read again from the disk", () => {
  const read: PeerRequest = { method: "replica.get", key: KEY };
  const write = { method: "replica.put", key: KEY, siblings: [], purpose: "repair" } as const;
  for (const request of [read, write]) {
    const harness = new ReplicaHarness(FIRST, {
      gossipIntervalMs: 0,
      antiEntropyIntervalMs: 1_000,
      scrubIntervalMs: 0,
      reapIntervalMs: 0,
    });
    harness.step({ kind: "start" });
    harness.step({ kind: "scanned", id: harness.one("scan").id, records: [], next: null });
    harness.asked(SECOND, request);
    const { id } = harness.one("load");
    harness.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
    for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
    assert.equal(harness.one("scan").fromDisk, true, request.method);
  }
});

Deno.test("records: the leaf of a record whose store failed is read again, as the disk may have it", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000, reapIntervalMs: 0 };
  const harness = new ReplicaHarness(FIRST, { ...quiet, scrubIntervalMs: 0 });
  harness.step({ kind: "start" });
  harness.step({ kind: "scanned", id: harness.one("scan").id, records: [], next: null });
  const siblings = [version("a")];
  harness.asked(SECOND, { method: "replica.put", key: KEY, siblings, purpose: "repair" });
  harness.loaded(null);
  harness.step({ kind: "storage-failed", id: harness.one("store").id, reason: "cut off" });
  for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
  assert.equal(harness.one("scan").fromDisk, true);
});

Deno.test("records: what is damaged on the disk and still in a cache is stored again", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000, reapIntervalMs: 0 };
  const harness = new ReplicaHarness(FIRST, { ...quiet, scrubIntervalMs: 0 });
  harness.step({ kind: "start" });
  const page = { kind: "scanned", records: [], next: null } as const;
  harness.step({ ...page, id: harness.one("scan").id, cached: [KEY, "deleted"] });
  const [found, deleted] = harness.take("load");
  const record = { key: KEY, siblings: [version("a")] };
  harness.step({ kind: "loaded", id: found?.id ?? 0, record });
  harness.step({ kind: "loaded", id: deleted?.id ?? 0, record: null });
  const store = harness.one("store");
  assert.deepEqual(store.record, record);
  harness.step({ kind: "stored", id: store.id });
  const seen = harness.take("emit").map(({ observation }) => observation);
  assert.deepEqual(seen, [{ type: "recovered", key: KEY }]);
  for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
  assert.equal(
    harness.one("scan").fromDisk,
    true,
    "the tree lacks it until its leaf is read again",
  );
});

Deno.test("records: the tree has a damaged record again after it was replaced", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000, reapIntervalMs: 0 };
  const patient = { ...quiet, scrubIntervalMs: 0, timeoutMs: 60_000, patienceMs: 60_000 };
  const harness = new ReplicaHarness(FIRST, patient);
  const scans = () => {
    for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
    return harness.take("scan");
  };
  const page = { kind: "scanned", records: [], next: null } as const;
  const damaged = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
  harness.step({ kind: "start" });
  harness.step({ ...page, id: harness.one("scan").id });
  harness.asked(SECOND, { method: "replica.get", key: KEY });
  harness.step({ ...damaged, id: harness.one("load").id });
  const calls = harness.calls("replica.get");
  for (const { id } of scans()) harness.step({ ...page, id });
  assert.deepEqual(scans(), []);
  for (const { id } of calls) {
    harness.step({ kind: "reply", id, reply: { status: "record", siblings: [version("a")] } });
  }
  harness.step({ ...damaged, id: harness.one("load").id });
  harness.step({ kind: "stored", id: harness.one("store").id });
  assert.equal(scans().length, 1);
});

Deno.test("records: a scan may see a store before its end is heard, and the tree is right after it", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000, reapIntervalMs: 0 };
  for (const before of [null, [version("a")]]) {
    const harness = new ReplicaHarness(FIRST, { ...quiet, scrubIntervalMs: 0 });
    harness.step({ kind: "start" });
    const scan = harness.one("scan");
    const put = { method: "replica.put", key: KEY, purpose: "repair" } as const;
    harness.asked(SECOND, { ...put, siblings: [version("b")] });
    harness.loaded(before);
    const { id, record } = harness.one("store");
    const other = { key: "other", siblings: [version("c")] };
    harness.step({ kind: "scanned", id: scan.id, records: [record, other], next: null });
    harness.step({ kind: "stored", id });

    const { ring, trees } = harness.replica;
    const range = ring.rangeOfKey(KEY);
    const tree = new MerkleTree(ring.range(range));
    tree.toggle(positionOf(KEY), recordDigest(KEY, record.siblings));
    assert.equal(trees.tree(ring.grid, range)?.root(), tree.root());
  }
});

Deno.test("records: what is not durable yet is not read, unless it was acknowledged from memory", () => {
  for (const [durability, versions] of [["commit", 0], ["buffered", 1]] as const) {
    const harness = new ReplicaHarness(FIRST, { durability });
    harness.step({ kind: "client", id: 1, request: put });
    harness.loaded(null);
    harness.asked(SECOND, { method: "replica.get", key: KEY });
    harness.loaded(null);
    const reply = harness.answerTo();
    assert.equal(reply?.status === "record" && reply.siblings.length, versions, durability);
  }
});

Deno.test("records: the modes for study may lose or keep what dvv would not", () => {
  for (const [mode, versions] of [["lww", 1], ["vector-clock", 2]] as const) {
    const harness = new ReplicaHarness(FIRST, { mode });
    for (const id of [1, 2]) harness.step({ kind: "client", id, request: put });
    harness.loaded(null);
    assert.equal(harness.one("store").record.siblings.length, versions, mode);
  }
});

Deno.test("records: after a store of what a scan has found damaged meanwhile, its leaf is read again", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000, reapIntervalMs: 0 };
  for (const lost of ["damaged", "cached"] as const) {
    for (const isLoaded of [true, false]) {
      const harness = new ReplicaHarness(FIRST, { ...quiet, scrubIntervalMs: 0 });
      harness.step({ kind: "start" });
      const scan = harness.one("scan");
      const put = { method: "replica.put", key: KEY, purpose: "repair" } as const;
      harness.asked(SECOND, { ...put, siblings: [version("b")] });
      const page = { kind: "scanned", id: scan.id, records: [], next: null } as const;
      if (!isLoaded) harness.step({ ...page, [lost]: [KEY] });
      harness.loaded([version("a")]);
      if (isLoaded) harness.step({ ...page, [lost]: [KEY] });
      const { id, record } = harness.one("store");
      harness.step({ kind: "stored", id });

      const { replica } = harness;
      assert.equal(replica.trees.isSure, false);
      for (let ms = 0; ms < 1_500; ms += 100) harness.pass(100);
      harness.step({ kind: "scanned", id: harness.one("scan").id, records: [record], next: null });
      const range = replica.ring.rangeOfKey(KEY);
      const tree = new MerkleTree(replica.ring.range(range));
      tree.toggle(positionOf(KEY), recordDigest(KEY, record.siblings));
      assert.equal(replica.trees.tree(replica.ring.grid, range)?.root(), tree.root());
    }
  }
});

Deno.test("records: a hint that is found again after its delivery does not count for another one", () => {
  const harness = new ReplicaHarness(OUTSIDER, {}, { hints: [[FIRST, 1]] });
  harness.step({ kind: "start" });
  const places = [{ key: KEY, position: positionOf(KEY) }];
  harness.step({ kind: "hints-scanned", id: harness.one("scan-hints").id, places });
  // The record was removed after the scan, so the one counted hint belongs to another key.
  harness.loaded(null);
  harness.loaded(null);
  harness.step({ kind: "stored", id: harness.one("remove").id });
  assert.deepEqual(harness.replica.stats().hints, { [FIRST]: 1 });
});
