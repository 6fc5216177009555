/** Tests which replies a read counts, when it asks stand-ins, and how damage is repaired. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { ErrorCode } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = PRIMARIES;
const GET = { method: "get", key: KEY } as const;
const HELD: Siblings = [{ value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }];
const QUIET = { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 };
const DAMAGE = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;

const error = (code: ErrorCode): PeerReply => ({
  status: "error",
  error: { code, message: `it says ${code}`, definite: true },
});
const record = (siblings: Siblings): PeerReply => ({ status: "record", siblings });

/** Answers each open `replica.get` with `answerOf(node)`, and returns the nodes that were asked. */
function answer(bench: ReplicaHarness, answerOf: (node: string) => PeerReply): string[] {
  return bench.calls("replica.get").map(({ id, to }) => {
    bench.step({ kind: "reply", id, reply: answerOf(to) });
    return to;
  });
}

Deno.test("reads: a damaged record is not an absent one", () => {
  const bench = new ReplicaHarness(FIRST, QUIET);
  bench.step({ kind: "client", id: 1, request: { ...GET, r: 3, sloppy: false } });
  bench.loaded(null);
  answer(bench, (node) => node === SECOND ? error("record-damaged") : record([]));
  assert.equal(bench.response().status, "error");
});

Deno.test("reads: a reply says how each replica took part, unless nobody will read that", () => {
  for (const traced of [true, false]) {
    const bench = new ReplicaHarness(FIRST, QUIET);
    bench.step({ kind: "client", id: 1, request: { ...GET, traced } });
    bench.loaded(null);
    answer(bench, () => record(HELD));
    const reply = bench.response();
    assert.ok(reply.status === "read");
    assert.deepEqual(reply.answerers, [FIRST, SECOND]);
    assert.equal(reply.replicas.length, traced ? 3 : 0);
  }
});

Deno.test("reads: another node stands in at once for one that fails", () => {
  const bench = new ReplicaHarness(FIRST, QUIET);
  bench.step({ kind: "client", id: 1, request: GET });
  answer(bench, (node) => node === SECOND ? error("storage-failed") : record(HELD));
  const [standIn = "", ...others] = answer(bench, () => record(HELD));
  assert.ok(IDS.includes(standIn) && !PRIMARIES.includes(standIn) && others.length === 0);
  assert.equal(bench.response().status, "read", "two have answered");
});

Deno.test("reads: the key is absent once no owner is waited for that may still have it", () => {
  const bench = new ReplicaHarness(FIRST, { ...QUIET, patienceMs: 500 });
  bench.step({ kind: "client", id: 1, request: GET });
  bench.loaded(null);
  const [toSecond] = bench.calls("replica.get");
  bench.step({ kind: "reply", id: toSecond?.id ?? 0, reply: error("storage-failed") });
  answer(bench, () => record([]));
  assert.deepEqual(bench.take("respond"), [], `${THIRD} may have it`);
  bench.pass(500);
  const reply = bench.response();
  assert.ok(reply.status === "read" && reply.siblings.length === 0);
});

Deno.test("reads: a full owner's word does not let stand-ins call a key absent", () => {
  const bench = new ReplicaHarness(FIRST, { ...QUIET, patienceMs: 500 });
  bench.step({ kind: "client", id: 1, request: { ...GET, r: 1 } });
  bench.step({ kind: "storage-failed", id: bench.take("load")[0]?.id ?? 0, reason: "I/O error" });
  const answerOf = (node: string): PeerReply => {
    if (node === SECOND) return { status: "record", siblings: [], doubt: "full" };
    return node === THIRD ? error("storage-failed") : record([]);
  };
  while (answer(bench, answerOf).length > 0);
  bench.pass(2_000);
  const reply = bench.response();
  assert.ok(reply.status === "error");
  assert.match(reply.error.message, /only a primary can say that it is absent/);
});

Deno.test("reads: a read that has been open for two eras begins anew only if the replies differ", () => {
  const outcomeOf = (theirs: Siblings) => {
    const bench = new ReplicaHarness(FIRST, QUIET);
    bench.step({ kind: "client", id: 1, request: GET });
    bench.loaded(HELD);
    const [call] = bench.calls("replica.get");
    const state = { members: [], tokens: [], registers: [], era: 2 };
    bench.asked(SECOND, { method: "membership", state });
    bench.take("respond");
    bench.step({ kind: "reply", id: call?.id ?? 0, reply: record(theirs) });
    return { answers: bench.take("respond").length, calls: bench.calls("replica.get").length };
  };
  assert.deepEqual(outcomeOf(HELD), { answers: 1, calls: 0 });
  assert.deepEqual(outcomeOf([]), { answers: 0, calls: 2 });
});

Deno.test("reads: where a node that lacks data was needed, the error says what it waits for", () => {
  const messageAfter = (answerOf: (node: string) => PeerReply) => {
    const bench = new ReplicaHarness(FIRST, QUIET);
    bench.step({ kind: "client", id: 1, request: { ...GET, r: 3, sloppy: false } });
    answer(bench, answerOf);
    const reply = bench.response();
    return reply.status === "error" ? reply.error.message : reply.status;
  };
  const missed = `Only 0 of the 3 replies needed (R=3) arrived for '${KEY}'`;
  assert.equal(messageAfter(() => error("storage-failed")), missed);
  assert.equal(messageAfter(() => error("recovering")), `${missed}. it says recovering`);
});

/** Returns an owner whose record is damaged, with functions that drive the record's repair. */
function damaged(answerOf: (node: string) => PeerReply, n = 3, found: readonly string[] = []) {
  const config = { n, r: 1, w: 1, gossipIntervalMs: 0, antiEntropyIntervalMs: 60_000 };
  const [owner = ""] = new ReplicaHarness("n1", config).replica.ring.primariesOfKey(KEY);
  const bench = new ReplicaHarness(owner, config);
  bench.step({ kind: "start" });
  for (const { id } of bench.take("scan")) {
    bench.step({ kind: "scanned", id, records: [], damaged: found, next: null });
  }
  const find = () => {
    bench.asked(SECOND, { method: "replica.get", key: KEY });
    bench.step({ ...DAMAGE, id: bench.one("load").id });
  };
  /** Answers the owner's calls for the record. Returns the nodes asked and the siblings stored. */
  const mend = () => {
    const asked = answer(bench, answerOf);
    for (const { id } of bench.take("load")) bench.step({ ...DAMAGE, id });
    return { asked, stored: bench.take("store").map((store) => store.record.siblings) };
  };
  /** Lets time pass until the scrub retries the repair of the damaged record. */
  const scrub = () => {
    for (let ms = 0; ms < 11_000; ms += 500) bench.pass(500);
  };
  return { bench, find, mend, scrub };
}

Deno.test("damage: an owner that fails may have what is missing, so nothing is replaced without it", () => {
  const answers = new Map([[SECOND, error("storage-failed")]]);
  const { find, mend, scrub } = damaged((node) => answers.get(node) ?? record(HELD));
  find();
  assert.deepEqual(mend(), { asked: [SECOND, THIRD], stored: [] });
  answers.clear();
  scrub();
  assert.deepEqual(mend(), { asked: [SECOND, THIRD], stored: [HELD] });
});

Deno.test("damage: where there is one other owner, it alone is asked", () => {
  const { find, mend } = damaged(() => record(HELD), 2);
  find();
  const { asked, stored } = mend();
  assert.deepEqual([asked.length, stored], [1, [HELD]]);
});

Deno.test("damage: a record whose write was still on its way is mended later", () => {
  const { bench, find, mend, scrub } = damaged(() => record(HELD));
  const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  find();
  assert.deepEqual(mend().asked, []);
  for (const { id } of bench.calls("replica.put")) {
    bench.step({ kind: "reply", id, reply: { status: "stored" } });
  }
  scrub();
  assert.deepEqual(mend().stored, [HELD]);
});

Deno.test("damage: answers that are too old by now are asked for again", () => {
  const { bench, find, mend, scrub } = damaged(() => record(HELD));
  find();
  const state = { members: [], tokens: [], registers: [], era: 2 };
  bench.asked(SECOND, { method: "membership", state });
  assert.deepEqual(mend().stored, []);
  scrub();
  assert.deepEqual(mend().stored, [HELD]);
});

Deno.test("damage: 1,000 damaged records are remembered, and further ones are found again", () => {
  const keys = Array.from({ length: 2_000 }, (_, i) => `key-${i}`);
  const { bench, scrub } = damaged(() => record(HELD), 3, keys);
  scrub();
  const asked = bench.calls("replica.get").map(({ request }) => request.key);
  assert.equal(new Set(asked).size, 1_000);
});
