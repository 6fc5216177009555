/** Tests how a node handles replies to its forwards, and requests that peers forward to it. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionOf } from "../ring/position.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { ClientReply, ClientRequest } from "../types/client_messages.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { ErrorCode } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";

const [FIRST = "", SECOND = "", THIRD = ""] = new ReplicaHarness("n1").replica.ring
  .primariesOfKey(KEY);
const OUTSIDER = IDS.find((id) => ![FIRST, SECOND, THIRD].includes(id)) as string;
const PUT = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;
const GET = { method: "get", key: KEY } as const;
const DONE: ClientReply = {
  status: "written",
  key: KEY,
  context: { clock: [], stampUs: 0 },
  coordinator: FIRST,
  acks: [FIRST],
  hints: [],
  replicas: [],
};

const error = (code: ErrorCode, definite = true): PeerReply => ({
  status: "error",
  error: { code, message: `it says ${code}`, definite },
});

/** Returns a node that does not own the key, and has forwarded the request to FIRST. */
function forwarding(request: ClientRequest, config: Partial<ClusterConfig> = {}) {
  const harness = new ReplicaHarness(OUTSIDER, { gossipIntervalMs: 0, ...config });
  harness.step({ kind: "client", id: 1, request });
  const next = () => {
    const [call, ...others] = harness.calls("forward");
    assert.deepEqual(others, []);
    return call;
  };
  const reply = (answer: PeerReply) => {
    const call = next();
    harness.step({ kind: "reply", id: call?.id ?? 0, reply: answer });
    return call?.to;
  };
  return { harness, next, reply };
}

/** Answers a forward, and returns what follows: the next node asked, "itself", or the outcome. */
function after(request: typeof PUT | typeof GET, answer: PeerReply): string {
  const { harness, next, reply } = forwarding(request);
  assert.equal(reply(answer), FIRST);
  const call = next();
  if (call !== undefined) return call.to;
  if (harness.take("load").length > 0) return "itself";
  const outcome = harness.response();
  assert.equal(harness.replica.stats().conversations, 0);
  return outcome.status === "error"
    ? `${outcome.error.code}, ${outcome.error.definite ? "certain" : "uncertain"}`
    : outcome.status;
}

Deno.test("forwarded: the coordinator's answer is the client's", () => {
  const { harness, reply } = forwarding(PUT);
  reply({ status: "forwarded", reply: DONE });
  assert.equal(harness.response(), DONE);
  const { counters, conversations } = harness.replica.stats();
  assert.deepEqual([counters.forwards, conversations], [1, 0]);
});

Deno.test("forwarded: another owner is tried only where the first has certainly done nothing", () => {
  for (const code of ["wrong-owner", "recovering", "too-late", "overloaded"] as const) {
    assert.equal(after(PUT, error(code)), SECOND, code);
    assert.equal(after(PUT, error(code, false)), `${code}, uncertain`);
  }
  assert.equal(after(PUT, error("storage-failed")), "storage-failed, certain");
  assert.equal(after(PUT, { status: "stored" }), "quorum-not-met, uncertain");
  assert.equal(after(GET, { status: "stored" }), SECOND, "a read can be repeated");
});

Deno.test("forwarded: with a sloppy quorum this node coordinates when all owners have refused", () => {
  for (const sloppy of [true, false]) {
    const { harness, reply } = forwarding(PUT, { sloppy });
    assert.deepEqual([1, 2, 3].map(() => reply(error("overloaded"))), [FIRST, SECOND, THIRD]);
    assert.equal(harness.take("load").length, sloppy ? 1 : 0);
    assert.equal(harness.replica.stats().conversations, sloppy ? 1 : 0);
    if (sloppy) continue;
    const outcome = harness.response();
    assert.ok(outcome.status === "error" && outcome.error.definite);
    assert.match(
      outcome.error.message,
      /it says overloaded; it says overloaded; it says overloaded$/,
    );
  }
});

/** Returns a register that gives the key's range to `owners`. */
function movedTo(...owners: string[]): RangeRegister[] {
  const { ring } = new ReplicaHarness(OUTSIDER).replica;
  const { start, end } = ring.range(ring.rangeAt(positionOf(KEY)));
  return [{ start, end, owners, epoch: 2 }];
}

Deno.test("forwarded: who owns the key by now is tried too, but no node forwards to itself", () => {
  const newcomer = IDS.find((id) => ![FIRST, SECOND, THIRD, OUTSIDER].includes(id)) as string;
  for (const [owner, tried] of [[newcomer, newcomer], [OUTSIDER, undefined]] as const) {
    const { next, reply } = forwarding(PUT, { sloppy: false });
    const registers = movedTo(owner, SECOND, THIRD);
    const refusal = { code: "wrong-owner", message: "moved", definite: true, registers } as const;
    const asked = [1, 2, 3].map(() => reply({ status: "error", error: refusal }));
    assert.deepEqual(asked, [FIRST, SECOND, THIRD]);
    assert.equal(next()?.to, tried);
  }
});

Deno.test("forwarded: a write goes to the owner whose answer to the client's read was the fastest", () => {
  const { next } = forwarding({ ...PUT, fastest: THIRD }, { coordinator: "fastest" });
  assert.equal(next()?.to, THIRD);
});

Deno.test("forwarded: while a read has no answer the next owner is asked, and all may answer late", () => {
  for (const sloppy of [true, false]) {
    const { harness, next } = forwarding(GET, { sloppy, patienceMs: 100 });
    const calls = [1, 2, 3].map(() => {
      const call = next();
      harness.pass(100);
      return call;
    });
    assert.deepEqual(calls.map((call) => call?.to), [FIRST, SECOND, THIRD]);
    const reads = harness.calls("replica.get").map(({ to }) => to);
    assert.deepEqual(reads, sloppy ? [FIRST, SECOND, THIRD] : [], "then this node coordinates");
    if (sloppy) continue;
    harness.pass(100);
    assert.deepEqual(harness.take("respond"), []);
    harness.step({
      kind: "reply",
      id: calls[0]?.id ?? 0,
      reply: { status: "forwarded", reply: DONE },
    });
    assert.equal(harness.response(), DONE);
  }
});

Deno.test("forwarded: an owner that has just started forwards, and says why when nobody answers", () => {
  const restarted = { previous: { incarnation: 3, bootNumber: 1 } };
  const failure = (self: string) => {
    const harness = new ReplicaHarness(self, { sloppy: false }, restarted);
    harness.step({ kind: "start" });
    harness.step({ kind: "client", id: 1, request: PUT });
    for (let [call] = harness.calls("forward"); call; [call] = harness.calls("forward")) {
      harness.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "down" });
    }
    const outcome = harness.response();
    return outcome.status === "error" ? outcome.error.message : outcome.status;
  };
  assert.match(failure(FIRST), new RegExp(`down; .*down\\. ${FIRST} has just started`));
  assert.match(failure(OUTSIDER), /down$/, "its own data does not matter");
});

Deno.test("forwarded: a coordinator refuses what it may not do, and carries a write out once", () => {
  const forward = (sequence: number, request: object = PUT) => ({
    method: "forward",
    requestId: `${OUTSIDER}.d1/1/${sequence}`,
    request: request as typeof PUT,
    ringVersion: "",
  } as const);
  const codeOf = (reply: PeerReply | undefined) =>
    reply?.status === "error" ? reply.error.code : reply?.status;
  const other = new ReplicaHarness(OUTSIDER);
  for (const request of [PUT, GET]) {
    assert.equal(codeOf(other.asked(SECOND, forward(1, request))), "wrong-owner");
    assert.equal(codeOf(other.asked(SECOND, forward(2, { ...request, w: 9 }))), "invalid");
  }

  const owner = new ReplicaHarness(FIRST, { w: 1 });
  assert.equal(owner.asked(OUTSIDER, forward(5)), undefined);
  const first = owner.lastRequest;
  assert.equal(owner.asked(OUTSIDER, forward(5)), undefined, "a copy waits with it");
  const copy = owner.lastRequest;
  owner.loaded(null);
  owner.step({ kind: "stored", id: owner.one("store").id });
  const done = owner.answerTo(first);
  assert.equal(done?.status === "forwarded" && done.reply.status, "written");
  assert.deepEqual(owner.answerTo(copy), done);
  assert.deepEqual(owner.asked(OUTSIDER, forward(5)), done, "a late copy gets the same answer");
  assert.deepEqual(owner.take("load"), []);
  const state = { members: [], tokens: [], registers: movedTo(OUTSIDER, SECOND, THIRD) };
  owner.asked(SECOND, { method: "membership", state });
  assert.deepEqual(owner.asked(OUTSIDER, forward(5)), done, "even if it owns the key no more");
  for (let ms = 0; ms <= 4_500; ms += 500) owner.pass(500);
  assert.equal(codeOf(owner.asked(OUTSIDER, forward(5))), "too-late");
  assert.equal(owner.replica.stats().forwardsKnown, 0);
});

Deno.test("forwarded: a node that is no member waits for its late coordinators", () => {
  const harness = new ReplicaHarness("n9", { gossipIntervalMs: 0, patienceMs: 100 });
  harness.step({ kind: "client", id: 1, request: GET });
  for (let late = 0; late < 4; late++) harness.pass(100);
  assert.deepEqual(harness.take("respond"), []);
  const [first] = harness.calls("forward");
  harness.step({ kind: "reply", id: first?.id ?? 0, reply: { status: "forwarded", reply: DONE } });
  assert.deepEqual(harness.response(), DONE);
});
