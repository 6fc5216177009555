/** Tests how many records a stand-in keeps for others, and what is left after their handoff. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionOf } from "../ring/position.ts";
import type { StoredRecord } from "../types/records.ts";
import type { CausalContext, Version } from "../versions/versions.ts";

const OWNERS = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = OWNERS;
const OUTSIDER = IDS.find((id) => !OWNERS.includes(id)) as string;
const QUIET = { gossipIntervalMs: 0, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
const version = (actor: string): Version => (
  { value: "eA==", contentType: "", dot: [actor, 1], clock: [], stampUs: 0 }
);
const KEPT: StoredRecord = {
  key: KEY,
  siblings: [version("a")],
  hintFor: [{ node: SECOND, since: 1 }],
};
const PUT = { method: "replica.put", key: KEY, purpose: "replicate" } as const;

Deno.test("stand-in: at the limit of hints, only a new one is refused", () => {
  const answer = (hintsMax: number, target: string | null) => {
    const harness = new ReplicaHarness(FIRST, { ...QUIET, hintsMax }, { hints: [[SECOND, 1]] });
    const put = { ...PUT, siblings: [version("b")] };
    harness.asked(THIRD, target === null ? put : { ...put, hintFor: target });
    harness.step({ kind: "loaded", id: harness.one("load").id, record: KEPT });
    const reply = harness.answerTo();
    return reply?.status === "error" ? reply.error.code : harness.take("store").length;
  };
  assert.deepEqual([null, SECOND, THIRD].map((target) => answer(1, target)), [1, 1, "hints-full"]);
  assert.equal(answer(2, THIRD), 1, "the one that it has counts once");
});

/** Lets a stand-in deliver its only record. Returns the store that removes the record's hint. */
function deliver(harness: ReplicaHarness, record: StoredRecord) {
  for (let ms = 0; !harness.effects.some(({ kind }) => kind === "scan-hints"); ms += 100) {
    assert.ok(ms < 60_000, "hints are looked for");
    harness.pass(100);
  }
  const places = [{ key: KEY, position: positionOf(KEY) }];
  harness.step({ kind: "hints-scanned", id: harness.one("scan-hints").id, places });
  harness.step({ kind: "loaded", id: harness.one("load").id, record });
  const [delivery] = harness.calls("replica.put");
  harness.step({ kind: "reply", id: delivery?.id ?? 0, reply: { status: "stored" } });
  harness.step({ kind: "loaded", id: harness.one("load").id, record });
  return harness.one("store");
}

/** Lets a stand-in deliver its record and every owner confirm it. Returns the id of the removal. */
function handOver(harness: ReplicaHarness, record: StoredRecord): number {
  const store = deliver(harness, record);
  harness.step({ kind: "stored", id: store.id });
  harness.pass(50);
  const checks = harness.calls("orphan.check");
  assert.deepEqual(checks.map(({ to }) => to), OWNERS);
  for (const { id } of checks) {
    assert.deepEqual(harness.take("load"), [], "the copy stays until all have answered");
    harness.step({ kind: "reply", id, reply: { status: "missing", keys: [] } });
  }
  harness.step({ kind: "loaded", id: harness.one("load").id, record: store.record });
  return harness.one("remove").id;
}

Deno.test("stand-in: what comes while a record is handed over is kept without the old versions", () => {
  const harness = new ReplicaHarness(OUTSIDER, QUIET, { hints: [[SECOND, 1]] });
  harness.step({ kind: "start" });
  const id = handOver(harness, KEPT);
  harness.asked(FIRST, { ...PUT, siblings: [version("b")], hintFor: SECOND });
  harness.step({ kind: "stored", id });
  const { record } = harness.one("store");
  assert.deepEqual(record.siblings, [version("b")]);
  assert.deepEqual(record.hintFor?.map(({ node }) => node), [SECOND]);
});

Deno.test("stand-in: a hint whose removal failed is still there", () => {
  const harness = new ReplicaHarness(OUTSIDER, QUIET, { hints: [[SECOND, 1]] });
  harness.step({ kind: "start" });
  const { id } = deliver(harness, KEPT);
  harness.step({ kind: "storage-failed", id, reason: "busy" });
  assert.deepEqual(harness.replica.stats().hints, { [SECOND]: 1 });
});

Deno.test("stand-in: it goes on under its actor for a client that has seen what it wrote", () => {
  const harness = new ReplicaHarness(OUTSIDER, QUIET);
  harness.step({ kind: "start" });
  const write = (id: number, context: CausalContext | null) => {
    const put = { method: "put", key: KEY, value: "eA==", contentType: "", context } as const;
    harness.step({ kind: "client", id, request: put });
    for (let [call] = harness.calls("forward"); call; [call] = harness.calls("forward")) {
      harness.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "refused" });
    }
    harness.loaded(null);
    const store = harness.one("store");
    harness.step({ kind: "stored", id: store.id });
    for (const call of harness.calls("replica.put")) {
      harness.step({ kind: "reply", id: call.id, reply: { status: "stored" } });
    }
    return store.record;
  };
  const { actor = "", ...first } = write(1, null);
  harness.step({ kind: "stored", id: handOver(harness, { ...first, actor }) });
  const next = write(2, { clock: [[actor, 1]], stampUs: 0 });
  assert.deepEqual([next.actor, next.siblings[0]?.dot], [actor, [actor, 2]]);
});
