/** Tests that a stale replica gets one repair at a time, however many reads find it stale. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { Siblings } from "../versions/versions.ts";

const [FIRST = "", SECOND = "", THIRD = ""] = new ReplicaHarness("n1").replica.ring
  .primariesOfKey(KEY);
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "t", dot: ["a", 1], clock: [], stampUs: 0 },
];

/**
 * Runs `reads` concurrent gets. The owner `stale` has no version, and the other owners have one.
 */
function read(bench: ReplicaHarness, reads: number, stale: string): void {
  const heldBy = (node: string) => node === stale ? [] : SIBLINGS;
  for (let id = 0; id < reads; id++) {
    bench.step({ kind: "client", id: 100 + id, request: { method: "get", key: KEY } });
  }
  for (const { id } of bench.take("load")) {
    bench.step({ kind: "loaded", id, record: { key: KEY, siblings: heldBy(FIRST) } });
  }
  for (const { id, to, request } of bench.take("call")) {
    if (request.method !== "replica.get") continue;
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: heldBy(to) } });
  }
}

/** Returns the target and the call id of each repair that was sent since the last call. */
function repairs(bench: ReplicaHarness): { readonly id: number; readonly to: string }[] {
  return bench.take("call").filter(({ request }) => request.method === "replica.put")
    .map(({ id, to }) => ({ id, to }));
}

Deno.test("read repair: a stale replica is sent the record once, however many reads see it", () => {
  const bench = new ReplicaHarness(FIRST);
  read(bench, 50, THIRD);
  const [repair, ...others] = repairs(bench);
  assert.equal(repair?.to, THIRD);
  assert.equal(others.length, 0, `${others.length} more copies of the record were sent`);
  read(bench, 50, THIRD);
  assert.deepEqual(repairs(bench), [], "the first is still under way");
  read(bench, 1, SECOND);
  assert.deepEqual(repairs(bench).map(({ to }) => to), [SECOND], "others are repaired meanwhile");
  assert.equal(bench.replica.stats().counters.readRepairs, 2);
  bench.step({ kind: "reply", id: repair.id, reply: { status: "stored" } });
  read(bench, 50, THIRD);
  assert.equal(repairs(bench).length, 1, "it lacks something again");
});

Deno.test("read repair: a replica that does not answer is tried again after the timeout", () => {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  read(bench, 1, THIRD);
  assert.equal(repairs(bench).length, 1);
  for (let passed = 0; passed <= bench.replica.config.timeoutMs; passed += 100) bench.pass(100);
  assert.deepEqual([bench.replica.stats().conversations, bench.replica.stats().calls], [0, 0]);
  read(bench, 1, THIRD);
  assert.equal(repairs(bench).length, 1);
});

Deno.test("read repair: the coordinator's own record is changed once", () => {
  const bench = new ReplicaHarness(FIRST);
  read(bench, 50, FIRST);
  assert.equal(bench.replica.stats().counters.readRepairs, 1);
  bench.loaded(null);
  assert.deepEqual(bench.one("store").record.siblings, SIBLINGS);
});

Deno.test("read repair: 256 records are under way at once, and the others wait for later reads", () => {
  const bench = new ReplicaHarness(FIRST);
  const { ring } = bench.replica;
  const owners = ring.primariesOfKey(KEY).toSorted().join();
  const keys = Array.from({ length: 9_000 }, (_, i) => `key-${i}`)
    .filter((key) => ring.primariesOfKey(key).toSorted().join() === owners).slice(0, 257);
  assert.equal(keys.length, 257);
  const underWay: number[] = [];
  const readAll = (read: readonly string[]) =>
    read.forEach((key, i) => {
      bench.step({ kind: "client", id: 1 + i, request: { method: "get", key } });
      for (const load of bench.take("load")) {
        bench.step({ kind: "loaded", id: load.id, record: { key, siblings: SIBLINGS } });
      }
      const calls = bench.take("call").filter(({ request }) => request.method === "replica.get");
      for (const call of calls) {
        const siblings = call.to === THIRD ? [] : SIBLINGS;
        bench.step({ kind: "reply", id: call.id, reply: { status: "record", siblings } });
      }
      underWay.push(...repairs(bench).map(({ id }) => id));
    });
  readAll(keys);
  assert.equal(bench.replica.stats().counters.readRepairs, 256);
  for (const id of underWay) bench.step({ kind: "reply", id, reply: { status: "stored" } });
  readAll(keys);
  assert.equal(bench.replica.stats().counters.readRepairs, 512, "there is room again");
});

Deno.test("read repair: where it is switched off, nobody is sent anything", () => {
  const bench = new ReplicaHarness(FIRST, { readRepair: false });
  read(bench, 5, THIRD);
  assert.deepEqual(repairs(bench), []);
});

Deno.test("read repair: what was read too long ago is not written, as its key may have been forgotten", () => {
  const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 };
  const written = (era: number, isDamaged: boolean) => {
    const bench = new ReplicaHarness(FIRST, quiet);
    bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY, r: 1 } });
    const { id } = bench.one("load");
    const damage = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
    if (isDamaged) bench.step({ ...damage, id });
    else bench.step({ kind: "loaded", id, record: null });
    const state = { members: [], tokens: [], registers: [], era };
    for (const [i, { id }] of bench.calls("replica.get").entries()) {
      bench.step({ kind: "reply", id, reply: { status: "record", siblings: SIBLINGS } });
      // The era rises once the client has its answer. An unanswered read would begin anew.
      if (i === 0) bench.asked(SECOND, { method: "membership", state });
    }
    return bench.take("load").length;
  };
  assert.deepEqual([written(1, false), written(2, false)], [1, 0], "its own stale record");
  assert.deepEqual([written(1, true), written(2, true)], [1, 0], "its damaged record");
});
