/** Tests which replicas a read asks under `readFanout: quorum`, and when it asks them. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { RequestOptions } from "../types/client_messages.ts";
import type { ErrorCode } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = PRIMARIES;
const HELD: Siblings = [{ value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }];
const RECORD: PeerReply = { status: "record", siblings: HELD };
const EMPTY: PeerReply = { status: "record", siblings: [] };
const error = (code: ErrorCode): PeerReply => ({
  status: "error",
  error: { code, message: code, definite: true },
});

/** A harness for the key's first primary, which tracks that node's open calls. */
class Reader extends ReplicaHarness {
  private readonly open = new Map<string, number>();

  constructor() {
    super(FIRST, { readFanout: "quorum", gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  }

  /** Begins a get, and returns the peers that it asks. */
  get(options: RequestOptions = {}): string[] {
    const request = { method: "get", key: KEY, ...options } as const;
    this.step({ kind: "client", id: ++this.lastRequest, request });
    return this.newlyAsked();
  }

  newlyAsked(): string[] {
    const calls = this.calls("replica.get");
    for (const { to, id } of calls) this.open.set(to, id);
    return calls.map(({ to }) => to);
  }

  /** Delivers a peer's reply, and returns the peers that the read asks as a result. */
  answer(from: string, reply: PeerReply): string[] {
    this.step({ kind: "reply", id: this.open.get(from) ?? 0, reply });
    return this.newlyAsked();
  }

  /** Runs a get in which each peer answers after its time in `tookMs`. Returns the peers asked. */
  read(tookMs: Readonly<Record<string, number>>): string[] {
    const startedAt = this.now;
    const asked = this.get();
    this.loaded(HELD);
    for (const peer of asked.toSorted((a, b) => (tookMs[a] ?? 0) - (tookMs[b] ?? 0))) {
      this.now = startedAt + (tookMs[peer] ?? 0) * 1_000;
      this.answer(peer, RECORD);
    }
    assert.equal(this.response().status, "read");
    return asked;
  }
}

Deno.test("read fan-out: a get asks its own copy, and as many peers as R and PR need", () => {
  assert.deepEqual(new Reader().get(), [SECOND]);
  assert.deepEqual(new Reader().get({ r: 3 }), [SECOND, THIRD]);
  assert.deepEqual(new Reader().get({ r: 1, pr: 2 }), [SECOND]);
  const alone = new Reader();
  assert.deepEqual(alone.get({ r: 1 }), []);
  alone.loaded(HELD);
  assert.equal(alone.response().status, "read");
  assert.equal(alone.replica.conversationsOpen, 0);
});

Deno.test("read fan-out: after a refusal the next primary is asked, and then preferred", () => {
  for (const sloppy of [true, false]) {
    const reader = new Reader();
    reader.get({ sloppy });
    reader.loaded(HELD);
    assert.deepEqual(reader.answer(SECOND, error("recovering")), [THIRD]);
    reader.now += 1_000;
    assert.deepEqual(reader.answer(THIRD, RECORD), []);
    assert.equal(reader.response().status, "read");
    assert.deepEqual(reader.get(), [THIRD]);
  }
});

Deno.test("read fan-out: a strict get fails only when all primaries were asked", () => {
  const reader = new Reader();
  reader.get({ sloppy: false });
  reader.loaded(HELD);
  reader.answer(SECOND, error("storage-failed"));
  assert.deepEqual(reader.take("respond"), []);
  assert.deepEqual(reader.answer(THIRD, error("storage-failed")), []);
  assert.equal(reader.response().status, "error");
});

Deno.test("read fan-out: an answer is late by recent latencies, and still counts", () => {
  const reader = new Reader();
  for (let i = 0; i < 2; i++) reader.read({ [SECOND]: 10, [THIRD]: 20 });
  assert.deepEqual(reader.get(), [SECOND]);
  reader.loaded(HELD);
  reader.pass(29);
  assert.deepEqual(reader.newlyAsked(), []);
  reader.pass(1);
  assert.deepEqual(reader.newlyAsked(), [THIRD], "10 ms and four deviations of 5 ms have passed");
  reader.answer(SECOND, RECORD);
  assert.equal(reader.response().status, "read");
});

Deno.test("read fan-out: a peer is asked when the own disk hangs, also within a short timeout", () => {
  const reader = new Reader();
  assert.deepEqual(reader.get({ r: 1, timeoutMs: 30 }), []);
  reader.pass(10);
  assert.deepEqual(reader.newlyAsked(), [SECOND]);
  reader.pass(10);
  assert.deepEqual(reader.newlyAsked(), [THIRD]);
  reader.answer(THIRD, RECORD);
  assert.equal(reader.response().status, "read");
});

Deno.test("read fan-out: a stand-in is asked as soon as a silent primary is passed over", () => {
  const reader = new Reader();
  reader.get({ r: 3 });
  reader.loaded(HELD);
  reader.answer(SECOND, RECORD);
  reader.pass(reader.replica.config.patienceMs);
  const [standIn = "", ...others] = reader.newlyAsked();
  assert.ok(!PRIMARIES.includes(standIn) && others.length === 0);
  reader.answer(standIn, EMPTY);
  assert.equal(reader.response().status, "read");
});

Deno.test("read fan-out: a few gets ask all, so a peer that was slow once is preferred again", () => {
  const reader = new Reader();
  reader.read({ [SECOND]: 400 });
  const reads = Array.from({ length: 1_000 }, () => reader.read({ [SECOND]: 5, [THIRD]: 10 }));
  const single = reads.filter((asked) => asked.length === 1).flat();
  assert.ok(single.length > 940 && single.length < 990, `${single.length}`);
  assert.equal(single[0], THIRD);
  assert.deepEqual(new Set(single.slice(-300)), new Set([SECOND]));
});

Deno.test("read fan-out: a get that asks all repairs the replica that others leave out", () => {
  const reader = new Reader();
  let asked = reader.get({ r: 1 });
  for (let i = 0; i < 500 && asked.length === 0; i++) {
    reader.loaded(HELD);
    asked = reader.get({ r: 1 });
  }
  reader.loaded(HELD);
  reader.answer(SECOND, RECORD);
  reader.answer(THIRD, EMPTY);
  assert.deepEqual(reader.calls("replica.put").map(({ to }) => to), [THIRD]);
});

Deno.test("read fan-out: the last replica that is asked is not late by an earlier deadline", () => {
  const reader = new Reader();
  for (let i = 0; i < 2; i++) reader.read({ [SECOND]: 10, [THIRD]: 20 });
  const latencyUs = () => reader.replica["node"].conversations.readLatency(THIRD)?.meanUs;
  const before = latencyUs();
  assert.deepEqual(reader.get({ sloppy: false }), [SECOND]);
  reader.loaded(HELD);
  reader.now += 29_000;
  assert.deepEqual(reader.answer(SECOND, error("recovering")), [THIRD]);
  reader.pass(1);
  assert.equal(latencyUs(), before, "a wait of 1 ms is no sample");
});
