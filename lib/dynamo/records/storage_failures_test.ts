/** Tests what a client is told when the disk fails, and what happens to the waiting changes. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { Siblings } from "../versions/versions.ts";

const OWNERS = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = ""] = OWNERS;
const OUTSIDER = IDS.find((id) => !OWNERS.includes(id)) as string;
/** Without gossip every peer counts as up, so another owner could coordinate. */
const PEERS_UP = { gossipIntervalMs: 0 };
const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;

function answers(bench: ReplicaHarness) {
  return bench.take("respond").map(({ id, reply }) => {
    const { code, definite } = reply.status === "error"
      ? reply.error
      : { code: reply.status, definite: null };
    return [id, code, definite];
  });
}

Deno.test("disk: a write that could not begin is passed on, or refused if its record is damaged", () => {
  for (const unreadable of [false, true]) {
    const bench = new ReplicaHarness(FIRST, PEERS_UP);
    for (const id of [1, 2]) bench.step({ kind: "client", id, request: put });
    const load = bench.one("load");
    bench.step({ kind: "storage-failed", id: load.id, reason: "no disk", unreadable });
    const refused = unreadable ? [1, 2] : [];
    assert.deepEqual(answers(bench), refused.map((id) => [id, "record-damaged", true]));
    const emitted = bench.take("emit").map(({ observation }) => observation);
    const outcomes = emitted.flatMap((each) =>
      each.type === "request" ? [each.replicas.map(({ outcome }) => outcome)] : []
    );
    assert.deepEqual(outcomes, refused.map(() => ["failed"]));
    const seen = emitted.filter(({ type }) => type === "storage-failed");
    assert.ok(seen.length >= 2);
    assert.equal(bench.replica.stats().counters.storageFailures, seen.length);
    assert.equal(bench.replica.stats().counters.requestsFailed, refused.length);
    assert.equal(bench.replica.stats().counters.forwards, 2 - refused.length);
    assert.equal(bench.take("store").length, 0);
    assert.equal(bench.calls("replica.get").length > 0, unreadable, "only damage can be repaired");
  }
});

Deno.test("disk: a write whose store failed goes on, and those behind it begin anew", () => {
  const bench = new ReplicaHarness(FIRST, PEERS_UP);
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded(null);
  const store = bench.one("store");
  bench.step({ kind: "client", id: 2, request: put });
  assert.deepEqual(bench.take("load"), [], "it waits for the store");
  bench.step({ kind: "storage-failed", id: store.id, reason: "full" });
  for (const { id } of bench.take("call")) {
    bench.step({ kind: "reply", id, reply: { status: "stored" } });
  }
  assert.deepEqual(answers(bench), [[1, "written", null]]);
  bench.loaded(null);
  const probe = bench.one("remove");
  bench.step({ kind: "stored", id: probe.id });
  const next = bench.one("store");
  assert.deepEqual(next.record.siblings.map(({ dot }) => dot[1]), [1]);
  assert.equal(next.record.actor, `${FIRST}/d1/4-0.2`, "no dot is issued twice");
});

Deno.test("disk: once it is full nothing is sent before it is stored, until a store succeeds", () => {
  const bench = new ReplicaHarness(FIRST, PEERS_UP);
  const sent: (readonly [ahead: number, after: number])[] = [];
  for (const [index, isStored] of [true, false, false, true, true].entries()) {
    bench.step({ kind: "client", id: index + 1, request: put });
    bench.loaded(null);
    const { id } = bench.one("store");
    const ahead = bench.calls("replica.put").length;
    bench.step(
      isStored
        ? { kind: "stored", id }
        : { kind: "storage-failed", id, reason: "full", full: true },
    );
    sent.push([ahead, bench.calls("replica.put").length]);
  }
  // The second write was already sent when its store failed, so a stand-in replaces this node.
  assert.deepEqual(sent, [[2, 0], [2, 1], [0, 0], [0, 2], [2, 0]]);
});

Deno.test("disk: 1,024 changes of one key may wait, and further ones are refused for certain", () => {
  const bench = new ReplicaHarness(FIRST, { handoffReceiveMax: 1 });
  for (let id = 1; id <= 1_025; id++) bench.step({ kind: "client", id, request: put });
  assert.deepEqual(answers(bench), [[1_025, "overloaded", true]]);
  const siblings = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  const request = { method: "replica.put", key: KEY, siblings, purpose: "repair" } as const;
  bench.step({ kind: "peer", id: 2_000, from: SECOND, request });
  assert.deepEqual(answers(bench), [[2_000, "overloaded", true]]);
  // Refused handoffs must give up their place under `handoffReceiveMax`.
  for (let hints = 0; hints < 3; hints++) {
    const refused = bench.asked(SECOND, { ...request, purpose: "handoff" });
    assert.match(refused?.status === "error" ? refused.error.message : "", /Too many changes/);
  }
});

Deno.test("disk: a peer is told that its record could not be stored", () => {
  const bench = new ReplicaHarness(FIRST);
  const siblings = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  const request = { method: "replica.put", key: KEY, siblings, purpose: "replicate" } as const;
  bench.step({ kind: "peer", id: 1, from: SECOND, request });
  bench.loaded(null);
  bench.step({ kind: "storage-failed", id: bench.one("store").id, reason: "full" });
  assert.deepEqual(answers(bench), [[1, "storage-failed", false]]);
});

Deno.test("disk: a read that fails here is answered by the other replicas", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  bench.step({ kind: "storage-failed", id: bench.one("load").id, reason: "no disk" });
  const calls = bench.take("call");
  const stored = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  for (const { id } of calls) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: stored } });
  }
  const reply = bench.response();
  assert.ok(reply.status === "read" && reply.siblings.length === 1);
  assert.equal(reply.replicas[0]?.outcome, "failed");

  bench.step({ kind: "peer", id: 2, from: SECOND, request: { method: "replica.get", key: KEY } });
  bench.step({ kind: "storage-failed", id: bench.one("load").id, reason: "no disk" });
  assert.deepEqual(answers(bench), [[2, "storage-failed", true]]);
  assert.equal(bench.replica.stats().counters.storageFailures, 2);
});

Deno.test("disk: changes that wait for a damaged record are made once it is replaced", () => {
  const bench = new ReplicaHarness(FIRST);
  const damaged = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
  bench.asked(SECOND, { method: "replica.get", key: KEY });
  bench.step({ ...damaged, id: bench.one("load").id });
  const siblings = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  for (const { id } of bench.calls("replica.get")) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings } });
  }
  for (const id of [1, 2]) bench.step({ kind: "client", id, request: put });
  bench.step({ ...damaged, id: bench.one("load").id });
  const replaced = bench.one("store");
  assert.deepEqual(replaced.record.siblings, siblings);
  bench.step({ kind: "stored", id: replaced.id });
  assert.equal(bench.one("store").record.siblings.length, 3);
});

Deno.test("disk: a damaged record that no owner could replace is tried again by the scrub", () => {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0, antiEntropyIntervalMs: 60_000 });
  bench.step({ kind: "start" });
  for (const { id } of bench.take("scan")) {
    bench.step({ kind: "scanned", id, records: [], next: null });
  }
  bench.take("call");
  bench.step({ kind: "peer", id: 1, from: SECOND, request: { method: "replica.get", key: KEY } });
  const damaged = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
  bench.step({ ...damaged, id: bench.one("load").id });
  const asked = () => bench.take("call").filter(({ request }) => request.method === "replica.get");
  const first = asked();
  assert.equal(first.length, 2);
  for (const { id } of first) {
    bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  }
  assert.deepEqual(asked(), []);
  const tryAgain = () => {
    let again = asked();
    for (let ms = 0; again.length === 0 && ms < 11_000; ms += 500) {
      bench.pass(500);
      again = asked();
    }
    assert.equal(again.length, 2);
    const stored = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
    for (const { id } of again) {
      bench.step({ kind: "reply", id, reply: { status: "record", siblings: stored } });
    }
    bench.step({ ...damaged, id: bench.one("load").id });
  };
  tryAgain();
  bench.step({ kind: "storage-failed", id: bench.one("store").id, reason: "full" });
  tryAgain();
  bench.take("emit");
  bench.step({ kind: "stored", id: bench.one("store").id });
  const seen = bench.take("emit").map(({ observation }) => observation);
  assert.deepEqual(seen, [{ type: "recovered", key: KEY }]);
  assert.equal(bench.replica.stats().counters.recovered, 1);
});

/** Returns a node whose first scan found the record of `KEY` damaged, after its next scrub tick. */
function withDamageFound(tuned: Partial<ClusterConfig>): ReplicaHarness {
  const background = { gossipIntervalMs: 0, antiEntropyIntervalMs: 60_000, scrubIntervalMs: 1_000 };
  const [owner = ""] = new ReplicaHarness("n1", tuned).replica.ring.primariesOfKey(KEY);
  const bench = new ReplicaHarness(owner, { ...background, ...tuned });
  bench.step({ kind: "start" });
  for (const { id } of bench.take("scan")) {
    bench.step({ kind: "scanned", id, records: [], damaged: [KEY], next: null });
  }
  assert.deepEqual(bench.calls("replica.get"), []);
  bench.pass(1_000);
  return bench;
}

/**
 * Answers the calls for a damaged record, and reports the record as still unreadable. Returns the
 * siblings that the node then stores, and the observation that it emits.
 */
function afterAnswers(bench: ReplicaHarness, answers: readonly Siblings[]) {
  for (const [i, { id }] of bench.calls("replica.get").entries()) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: answers[i] ?? [] } });
  }
  const { id } = bench.one("load");
  bench.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
  const [change] = [...bench.take("store"), ...bench.take("remove")];
  bench.take("emit");
  bench.step({ kind: "stored", id: change?.id ?? -1 });
  const [seen] = bench.take("emit").map(({ observation }) => observation);
  return { kept: change?.kind === "store" ? change.record.siblings : [], seen };
}

Deno.test("disk: a damaged record that only a scan has found is given up if no other owner has it", () => {
  // No Merkle tree reveals the damage, because the other owners lack the key. No client reads it.
  const bench = withDamageFound({});
  assert.deepEqual(afterAnswers(bench, []), {
    kept: [],
    seen: { type: "recovered", key: KEY, isLost: true },
  });
});

Deno.test("disk: an operator's repair asks at once for the damaged records that a scan has found", () => {
  const bench = withDamageFound({ scrubIntervalMs: 0 });
  const order = (id: number, exchange: object | null) =>
    bench.step({ kind: "admin", id, request: { method: "anti-entropy", exchange } });
  order(1, null);
  assert.deepEqual(bench.calls("replica.get"), []);
  order(2, {});
  assert.deepEqual(afterAnswers(bench, []).seen, { type: "recovered", key: KEY, isLost: true });
});

Deno.test("disk: a sole owner replaces a damaged record by what any member still keeps", () => {
  const bench = withDamageFound({ n: 1, r: 1, w: 1 });
  const [away, ...others] = bench.calls("replica.get");
  assert.equal(others.length, IDS.length - 2, "a former owner or a stand-in may have a copy");
  bench.step({ kind: "call-failed", id: away?.id ?? -1, undelivered: true, reason: "refused" });
  for (const { id } of others) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: [] } });
  }
  assert.deepEqual(bench.take("load"), [], "the member that is away may have the last copy");
  bench.pass(1_000);
  const stored = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  assert.deepEqual(afterAnswers(bench, [stored]), {
    kept: stored,
    seen: { type: "recovered", key: KEY },
  });
});

Deno.test("disk: a damaged record is not replaced while its write is on the way to the others", () => {
  const bench = new ReplicaHarness(FIRST, { w: 3 });
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const writes = bench.take("call");
  const asksOthers = () => {
    bench.step({ kind: "peer", id: 2, from: SECOND, request: { method: "replica.get", key: KEY } });
    const { id } = bench.one("load");
    bench.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
    return bench.take("call").length > 0;
  };
  assert.equal(asksOthers(), false, "they would say that they have nothing");
  for (const { id } of writes) bench.step({ kind: "reply", id, reply: { status: "stored" } });
  assert.equal(asksOthers(), true);
});

Deno.test("disk: a damaged record is tried again if too many changes of its key are waiting", () => {
  const bench = new ReplicaHarness(FIRST);
  const get = { method: "replica.get", key: KEY } as const;
  const ask = () => {
    bench.step({ kind: "peer", id: 9_000, from: SECOND, request: get });
    const { id } = bench.one("load");
    bench.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
    return bench.take("call");
  };
  const asked = ask();
  const request = { method: "replica.put", key: KEY, siblings: [], purpose: "repair" } as const;
  for (let id = 1; id <= 1_024; id++) bench.step({ kind: "peer", id, from: SECOND, request });
  const { id: waiting } = bench.one("load");
  for (const { id } of asked) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: [] } });
  }
  bench.step({ kind: "storage-failed", id: waiting, reason: "no disk" });
  assert.equal(ask().length, 2);
});

Deno.test("disk: a damaged record is replaced once, and a stand-in that has handed it over keeps nothing", () => {
  const bench = new ReplicaHarness(OUTSIDER, {
    gossipIntervalMs: 0,
    antiEntropyIntervalMs: 60_000,
  });
  bench.step({ kind: "start" });
  for (const { id } of bench.take("scan")) {
    bench.step({ kind: "scanned", id, records: [], next: null });
  }
  const damaged = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
  const findDamage = () => {
    bench.take("call");
    bench.asked(FIRST, { method: "replica.get", key: KEY, standIn: true });
    bench.step({ ...damaged, id: bench.one("load").id });
    return bench.calls("replica.get");
  };
  const siblings = [{ ...put, dot: ["a", 1] as const, clock: [], stampUs: 0 }];
  const answer = (calls: readonly { readonly id: number }[]) => {
    for (const { id } of calls) {
      bench.step({ kind: "reply", id, reply: { status: "record", siblings } });
    }
  };
  // On the first attempt, the other owners cannot be reached.
  for (const { id } of findDamage()) {
    bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  }
  answer(findDamage());
  bench.step({ ...damaged, id: bench.one("load").id });
  bench.step({ kind: "stored", id: bench.one("store").id });
  for (let ms = 0; ms < 11_000; ms += 500) bench.pass(500);
  assert.deepEqual(bench.calls("replica.get"), [], "it is whole");

  // The record is handed over and removed while its owners are being asked.
  answer(findDamage());
  bench.loaded(null);
  assert.deepEqual(bench.take("store"), []);
});

Deno.test("disk: a record that can be read again keeps what it has beside what the other owners had", () => {
  const bench = new ReplicaHarness(FIRST);
  const version = (actor: string) => ({ ...put, dot: [actor, 1] as const, clock: [], stampUs: 0 });
  for (const _ of [1, 2]) bench.asked(SECOND, { method: "replica.get", key: KEY });
  for (const { id } of bench.take("load")) {
    bench.step({ kind: "storage-failed", id, reason: "checksum", unreadable: true });
  }
  const calls = bench.calls("replica.get");
  assert.equal(calls.length, 2, "each is asked once, however many reads find the damage");
  for (const { id } of calls) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: [version("b")] } });
  }
  bench.loaded([version("a")]);
  assert.deepEqual(bench.one("store").record.siblings.map(({ dot }) => dot[0]), ["a", "b"]);
});

Deno.test("disk: a store that ends after its request's timeout is heard of by nobody", () => {
  for (const isStored of [true, false]) {
    const bench = new ReplicaHarness(FIRST, { timeoutMs: 100, gossipIntervalMs: 0 });
    bench.step({ kind: "client", id: 1, request: put });
    bench.loaded(null);
    for (let ms = 0; ms < 200; ms += 20) bench.pass(20);
    bench.take("call");
    assert.deepEqual(answers(bench), [[1, "quorum-not-met", false]]);
    const { id } = bench.one("store");
    bench.step(
      isStored ? { kind: "stored", id } : { kind: "storage-failed", id, reason: "full" },
    );
    assert.deepEqual([answers(bench), bench.calls("replica.put")], [[], []]);
  }
});

Deno.test("a transfer gets the mark of a lost record, even from a range that was never complete", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const [self = "", peer = ""] = ring.primariesOfKey(KEY);
  const neverComplete = [ring.range(ring.rangeOfKey(KEY)).start];
  const state = { members: [], tokens: [], registers: [] };
  const bench = new ReplicaHarness(self, {}, { membership: { state, marks: [], neverComplete } });
  for (const [purpose, doubt] of [[{}, "lost"], [{ purpose: "repair" }, "damaged"]] as const) {
    bench.asked(peer, { method: "replica.get", key: KEY, ...purpose });
    const record = { key: KEY, siblings: [], isLost: true } as const;
    bench.step({ kind: "loaded", id: bench.one("load").id, record });
    assert.deepEqual(bench.answerTo(), { status: "record", siblings: [], doubt });
  }
});
