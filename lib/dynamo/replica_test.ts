/**
 * Tests one replica event by event: which effects it requests, and in which order. The simulator
 * tests whole clusters under faults.
 */
import assert from "node:assert/strict";
import {
  afterLeave,
  IDS,
  KEY,
  PUT,
  ReplicaHarness,
  START,
} from "../../tests/core/replica_harness.ts";
import { printOf } from "../simulation/explore/state_print.ts";
import type { Replica } from "./replica.ts";
import { positionOf } from "./ring/position.ts";
import type { Effect, Event } from "./types/events.ts";
import type { PeerRequest } from "./types/peer_messages.ts";
import { deepClone } from "./util/clone.ts";
import type { Siblings } from "./versions/versions.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = PRIMARIES;
const NON_PRIMARY = IDS.find((id) => !PRIMARIES.includes(id)) as string;

function version(actor: string, counter: number, seen: Siblings = []): Siblings {
  return [{
    value: "eA==",
    contentType: "",
    dot: [actor, counter],
    clock: seen.map((v) => v.dot),
    stampUs: 0,
  }];
}

Deno.test("put: commits and sends the whole merged record, and answers after W acknowledgements", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(version("old", 1));
  const store = bench.one("store");
  const calls = bench.take("call");
  assert.deepEqual(calls.map((call) => call.to), [SECOND, THIRD]);
  for (const { request } of calls) {
    assert.ok(request.method === "replica.put");
    assert.equal(request.siblings.length, 2, "the old sibling is sent too");
  }
  bench.step({ kind: "stored", id: store.id });
  assert.deepEqual(bench.take("respond"), [], "one acknowledgement is not W = 2");
  bench.step({ kind: "reply", id: calls[0]?.id ?? 0, reply: { status: "stored" } });
  const reply = bench.response();
  assert.ok(reply.status === "written");
  assert.deepEqual(reply.acks, [FIRST, SECOND]);
  assert.deepEqual(reply.context.clock, [[`${FIRST}/d1/4-0.1`, 1]]);
  assert.deepEqual(bench.take("call"), [], "it is sent once");
});

Deno.test("put: it is not acknowledged before the coordinator has committed it, too", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(null);
  for (const { id } of bench.take("call")) {
    bench.step({ kind: "reply", id, reply: { status: "stored" } });
  }
  assert.deepEqual(bench.take("respond"), []);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const reply = bench.response();
  assert.deepEqual(reply.status === "written" && reply.acks, [SECOND, THIRD, FIRST]);
});

Deno.test("put: the failure is definite if nothing was stored, and indefinite otherwise", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: { ...PUT, w: 4 } });
  const refused = bench.response();
  assert.ok(refused.status === "error" && refused.error.code === "invalid");
  assert.match(refused.error.message, /w must be a whole number from 1 to 3 .*value is 4/);

  bench.step({ kind: "client", id: 2, request: PUT });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  for (const call of bench.take("call")) {
    bench.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "refused" });
  }
  const failed = bench.response();
  assert.ok(failed.status === "error");
  const { code, definite, needed, got, unreachable } = failed.error;
  assert.deepEqual(
    { code, definite, needed, got, unreachable },
    {
      code: "quorum-not-met",
      definite: false,
      needed: 2,
      got: 1,
      unreachable: [SECOND, THIRD],
    },
  );
});

Deno.test("put: with silent replicas it fails at the timeout, and late answers are ignored", () => {
  const bench = new ReplicaHarness(FIRST, { timeoutMs: 100, patienceMs: 25 });
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const calls = bench.take("call");
  bench.pass(25);
  const silent = bench.take("emit").map((effect) => effect.observation);
  assert.deepEqual(silent.filter((o) => o.type === "silent").map((o) => o.peer), [SECOND, THIRD]);
  bench.pass(75);
  const reply = bench.response();
  assert.ok(reply.status === "error" && !reply.error.definite && reply.error.got === 1);
  bench.step({ kind: "reply", id: calls[0]?.id ?? 0, reply: { status: "stored" } });
  assert.deepEqual(bench.take("respond"), []);
  assert.equal(bench.replica.stats().conversations, 0);
});

Deno.test("put: concurrent writes of one key at one coordinator get successive dots and one store", () => {
  const bench = new ReplicaHarness(FIRST);
  for (const id of [1, 2, 3]) bench.step({ kind: "client", id, request: PUT });
  bench.loaded(null);
  const store = bench.one("store");
  const dots = store.record.siblings.map((sibling) => sibling.dot[1]);
  assert.deepEqual(dots, [1, 2, 3], "three siblings, three dots, one commit");
  assert.equal(store.record.actor, `${FIRST}/d1/4-0.1`);
  bench.step({ kind: "stored", id: store.id });
  assert.equal(bench.take("call").length, 6);
});

Deno.test("put: with write buffering it is sent from memory, and the first other replica must commit", () => {
  const bench = new ReplicaHarness(FIRST, { durability: "buffered", gossipIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(null);
  const store = bench.one("store");
  const calls = bench.take("call");
  const mayBuffer = calls.map(({ to, request }) =>
    [to, request.method === "replica.put" && request.buffered === true] as const
  );
  assert.deepEqual(mayBuffer, [[SECOND, false], [THIRD, true]]);
  const failed = { kind: "call-failed", undelivered: true, reason: "" } as const;
  bench.step({ ...failed, id: calls[1]?.id ?? 0 });
  const [standIn] = bench.calls("replica.put");
  assert.ok(standIn !== undefined && !("buffered" in standIn.request), "it must commit, too");
  bench.step({ kind: "reply", id: calls[0]?.id ?? 0, reply: { status: "stored" } });
  assert.equal(bench.response().status, "written", "before its own disk has stored it");

  bench.step({ kind: "peer", id: 9, from: SECOND, request: { method: "replica.get", key: KEY } });
  bench.loaded(null);
  const read = bench.one("respond").reply;
  assert.ok(read.status === "record" && read.siblings.length === 1, "the buffered record is read");
  bench.step({ kind: "stored", id: store.id });
  assert.deepEqual(bench.take("respond"), []);
});

Deno.test("put: a replica that may buffer a copy acknowledges it from memory, unless it is refused", () => {
  const bench = new ReplicaHarness(NON_PRIMARY, { durability: "buffered", hintsMax: 1 });
  const siblings = version("a", 1);
  const copy = { method: "replica.put", key: KEY, siblings, purpose: "replicate" } as const;
  bench.asked(SECOND, { ...copy, hintFor: FIRST, buffered: true });
  bench.asked(SECOND, { ...copy, hintFor: THIRD, buffered: true });
  const refused = bench.lastRequest;
  bench.loaded(null);
  assert.deepEqual(bench.answerTo(refused - 1), { status: "stored" });
  assert.equal(bench.answerTo(refused), undefined);
  bench.step({ kind: "stored", id: bench.one("store").id });
  assert.equal(bench.answerTo(refused)?.status, "error");
});

Deno.test("put: the actor of an earlier boot issues no more dots, as some may be lost", () => {
  for (const durability of ["commit", "buffered"] as const) {
    const bench = new ReplicaHarness(FIRST, { durability });
    bench.step({ kind: "client", id: 1, request: PUT });
    const { id } = bench.one("load");
    const record = { key: KEY, siblings: version("a", 1), actor: `${FIRST}/d1/3-0.7` };
    bench.step({ kind: "loaded", id, record });
    assert.equal(bench.one("store").record.actor, `${FIRST}/d1/4-0.1`);
  }
});

Deno.test("get: answers after R replies, then repairs stale replicas", () => {
  const bench = new ReplicaHarness(FIRST);
  const old = version("a", 1);
  const fresh = version("b", 1, old);
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  const [toSecond, toThird] = bench.take("call");
  bench.loaded(old);
  bench.step({
    kind: "reply",
    id: toSecond?.id ?? 0,
    reply: { status: "record", siblings: fresh },
  });
  const reply = bench.response();
  assert.ok(reply.status === "read");
  assert.deepEqual(reply.siblings, fresh);
  assert.deepEqual(bench.take("call"), [], "repair waits until all replicas answered or failed");
  bench.step({ kind: "reply", id: toThird?.id ?? 0, reply: { status: "record", siblings: [] } });
  const repair = bench.one("call");
  assert.equal(repair.to, THIRD);
  assert.deepEqual(repair.request, {
    method: "replica.put",
    key: KEY,
    siblings: fresh,
    purpose: "repair",
  });
  bench.loaded(old);
  assert.deepEqual(bench.one("store").record.siblings, fresh, "its own stale record too");
});

Deno.test("get: fails at once when R can no longer be met", () => {
  const bench = new ReplicaHarness(FIRST, { r: 3 });
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  const [call] = bench.take("call");
  bench.step({ kind: "call-failed", id: call?.id ?? 0, undelivered: true, reason: "refused" });
  const reply = bench.response();
  assert.ok(reply.status === "error" && reply.error.needed === 3);
});

Deno.test("get: a damaged record makes the read fail, and is replaced when all other primaries answered", () => {
  const bench = new ReplicaHarness(FIRST, { r: 1 });
  bench.step({ kind: "peer", id: 9, from: SECOND, request: { method: "replica.get", key: KEY } });
  const load = bench.one("load");
  bench.step({ kind: "storage-failed", id: load.id, reason: "checksum", unreadable: true });
  const answer = bench.response();
  assert.ok(answer.status === "error" && answer.error.code === "record-damaged");
  const calls = bench.take("call");
  assert.deepEqual(calls.map((call) => call.to), [SECOND, THIRD]);
  const held = version("a", 1);
  bench.step({
    kind: "reply",
    id: calls[0]?.id ?? 0,
    reply: { status: "record", siblings: held },
  });
  assert.deepEqual(bench.take("load"), [], "one of two answers is not enough");
  bench.step({ kind: "reply", id: calls[1]?.id ?? 0, reply: { status: "record", siblings: [] } });
  const again = bench.one("load");
  bench.step({ kind: "storage-failed", id: again.id, reason: "checksum", unreadable: true });
  const { record } = bench.one("store");
  assert.deepEqual(
    record,
    { key: KEY, siblings: held },
    "without an actor, so that new dots get a new one",
  );
});

Deno.test("get: two damaged copies do not wait for each other", () => {
  const bench = new ReplicaHarness(FIRST, { r: 1 });
  bench.step({ kind: "peer", id: 9, from: SECOND, request: { method: "replica.get", key: KEY } });
  const { id } = bench.one("load");
  bench.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
  const held = version("a", 1);
  const damaged = { code: "record-damaged", message: "checksum", definite: true } as const;
  for (const call of bench.take("call")) {
    const reply = call.to === SECOND
      ? { status: "error", error: damaged } as const
      : { status: "record", siblings: held } as const;
    bench.step({ kind: "reply", id: call.id, reply });
  }
  const again = bench.one("load");
  bench.step({ kind: "storage-failed", id: again.id, reason: "checksum", unreadable: true });
  assert.deepEqual(bench.one("store").record.siblings, held);
});

Deno.test("delete: without a context it first reads with R, then a tombstone supersedes what it read", () => {
  const bench = new ReplicaHarness(FIRST);
  const held = version("a", 1);
  bench.step({ kind: "client", id: 1, request: { method: "delete", key: KEY, context: null } });
  const [call] = bench.take("call");
  bench.loaded(held);
  bench.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "record", siblings: held } });
  bench.loaded(held);
  const { record } = bench.one("store");
  assert.equal(record.siblings.length, 1);
  assert.equal(record.siblings[0]?.value, null);
  assert.deepEqual(record.siblings[0]?.clock, [["a", 1]]);
});

Deno.test("forward: a node that is not a primary forwards a request once, to the first primary", () => {
  const bench = new ReplicaHarness(NON_PRIMARY, { gossipIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: PUT });
  const call = bench.one("call");
  assert.equal(call.to, FIRST);
  assert.ok(call.request.method === "forward");
  assert.equal(call.request.requestId, `${NON_PRIMARY}.d1/${4 * 2 ** 24}/1`);
  bench.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "refused" });
  assert.equal(
    bench.one("call").to,
    SECOND,
    "the call did not arrive, so the next primary may write",
  );
});

Deno.test("forward: a write that may have arrived is not sent to another primary, but a read is", () => {
  const bench = new ReplicaHarness(NON_PRIMARY, { gossipIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.step({
    kind: "call-failed",
    id: bench.one("call").id,
    undelivered: false,
    reason: "reset",
  });
  const failed = bench.response();
  assert.ok(failed.status === "error" && !failed.error.definite);
  bench.step({ kind: "client", id: 2, request: { method: "get", key: KEY } });
  const read = bench.one("call");
  bench.step({ kind: "call-failed", id: read.id, undelivered: false, reason: "reset" });
  assert.equal(bench.one("call").to, SECOND);
});

Deno.test("forward: duplicates write once and get the same answer; a very late one is refused", () => {
  const bench = new ReplicaHarness(FIRST, { timeoutMs: 100, w: 1 });
  const request: PeerRequest = {
    method: "forward",
    requestId: `${NON_PRIMARY}/4/1`,
    request: PUT,
    ringVersion: bench.replica.ring.version,
  };
  bench.step({ kind: "peer", id: 1, from: NON_PRIMARY, request });
  bench.step({ kind: "peer", id: 2, from: NON_PRIMARY, request });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const answers = bench.take("respond");
  assert.deepEqual(answers.map((answer) => answer.id), [1, 2]);
  assert.deepEqual(answers[0]?.reply, answers[1]?.reply);
  bench.step({ kind: "peer", id: 3, from: NON_PRIMARY, request });
  assert.deepEqual(bench.one("respond").reply, answers[0]?.reply);
  assert.deepEqual(bench.take("load"), []);

  bench.pass(300);
  bench.step({ kind: "peer", id: 4, from: NON_PRIMARY, request });
  const late = bench.response();
  assert.ok(late.status === "error" && late.error.code === "too-late" && !late.error.definite);
});

Deno.test("forward: a node that is not a primary refuses, and names its ring version", () => {
  const bench = new ReplicaHarness(NON_PRIMARY);
  const other = IDS.find((id) => !PRIMARIES.includes(id) && id !== NON_PRIMARY) as string;
  bench.step({
    kind: "peer",
    id: 1,
    from: other,
    request: { method: "forward", requestId: `${other}/1/1`, request: PUT, ringVersion: "x" },
  });
  const reply = bench.response();
  assert.ok(reply.status === "error" && reply.error.code === "wrong-owner");
  assert.equal(reply.error.ringVersion, bench.replica.ring.version);
});

Deno.test("overload: requests beyond the limit are refused, and accepted again later", () => {
  const bench = new ReplicaHarness(FIRST, { requestsMax: 1, r: 1 });
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  bench.step({ kind: "client", id: 2, request: { method: "get", key: KEY } });
  const refused = bench.one("respond");
  assert.equal(refused.id, 2);
  assert.ok(refused.reply.status === "error" && refused.reply.error.code === "overloaded");
  bench.loaded(version("a", 1));
  assert.equal(bench.one("respond").id, 1);
  bench.step({ kind: "client", id: 3, request: { method: "get", key: KEY } });
  assert.deepEqual(bench.take("respond"), []);
});

Deno.test("state: a clone is independent, and equal events have equal effects on both", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: PUT });
  const load = bench.one("load");
  const twin = deepClone(bench.replica);
  const run = (replica: Replica): Effect[] => {
    const effects: Effect[] = [];
    replica.step(START, { kind: "loaded", id: load.id, record: null }, effects);
    return effects;
  };
  const first = run(bench.replica);
  assert.deepEqual(run(twin), first);
  assert.deepEqual(twin.stats(), bench.replica.stats());
});

Deno.test("events with late or unknown ids are ignored", () => {
  const bench = new ReplicaHarness(FIRST);
  const before = bench.replica.stats();
  bench.step({ kind: "timer", id: 99 });
  bench.step({ kind: "stored", id: 99 });
  bench.step({ kind: "loaded", id: 99, record: null });
  bench.step({ kind: "reply", id: 99, reply: { status: "stored" } });
  bench.step({ kind: "call-failed", id: 99, undelivered: true, reason: "" });
  assert.deepEqual(bench.effects, []);
  assert.deepEqual(bench.replica.stats(), before);
});

Deno.test("replica: answers to what it has not asked for change nothing", () => {
  const config = {
    timeoutMs: 100,
    tombstoneGraceMs: 100,
    reapIntervalMs: 50,
    antiEntropyIntervalMs: 50,
    gossipIntervalMs: 600_000,
  };
  const [self = "", other = ""] = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
  const node = new ReplicaHarness(self, config, { hints: [[other, 1]] });
  node.step({ kind: "start" });
  // Start scans for orphaned copies, hints, tombstones and trees, and leave a request open.
  const state = afterLeave(node.replica, self, self, true).state();
  node.asked(other, { method: "membership", state });
  node.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  for (let ticks = 0; ticks < 3; ticks++) node.pass(50);
  assert.ok(node.effects.filter(({ kind }) => kind === "scan").length >= 3);
  const dot = ["a", 1] as const;
  const tombstone = { value: null, contentType: "", dot, clock: [], stampUs: 0 };
  const record = { key: KEY, siblings: [tombstone] };
  const place = { key: KEY, position: positionOf(KEY) };
  const id = 5_000;
  const strangers: readonly Event[] = [
    { kind: "scanned", id, records: [record], next: null },
    { kind: "scanned", id, records: [record], next: place },
    { kind: "hints-scanned", id, places: [place] },
    { kind: "loaded", id, record },
    { kind: "stored", id },
    { kind: "storage-failed", id, reason: "", unreadable: true },
    { kind: "reply", id, reply: { status: "stored" } },
    { kind: "call-failed", id, undelivered: true, reason: "" },
    { kind: "timer", id },
  ];
  const view = () => [printOf(node.replica).hash, node.effects.length];
  const before = view();
  for (const event of strangers) {
    node.step(event);
    assert.deepEqual(view(), before, event.kind);
  }
});
