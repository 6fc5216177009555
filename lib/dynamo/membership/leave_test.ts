/** Tests when a leaving node may announce that it has left. */
import assert from "node:assert/strict";
import {
  afterLeave,
  changeBy,
  IDS,
  KEY,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import { Membership } from "./membership.ts";
import { partDigestsOf } from "./membership_difference.ts";
import type { MembershipState } from "./membership_state.ts";
import type { Siblings } from "../versions/versions.ts";

const bench = new ReplicaHarness("n1");
const { ring } = bench.replica;
const [FIRST = "", SECOND = ""] = ring.primariesOfKey(KEY);
const LEAVING = IDS.find((id) => !ring.primariesOfKey(KEY).includes(id)) as string;
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];

/** Completes the node's saves, and answers its scans as an empty disk would. */
function settle(bench: ReplicaHarness): void {
  for (let round = 0; round < 20; round++) {
    for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
    for (const { id } of bench.take("scan")) {
      bench.step({ kind: "scanned", id, records: [], next: null });
    }
  }
}

function pass(bench: ReplicaHarness): void {
  for (let tick = 0; tick < 30; tick++) {
    bench.pass(100);
    settle(bench);
  }
}

for (const durability of ["commit", "buffered"]) {
  Deno.test(`a node has not left while a hint that it accepted is not delivered (${durability})`, () => {
    const bench = new ReplicaHarness(LEAVING);
    bench.step({ kind: "start" });
    settle(bench);
    const state = afterLeave(bench.replica, LEAVING, LEAVING, true).state();
    bench.step({ kind: "peer", id: 100, from: SECOND, request: { method: "membership", state } });
    bench.step({
      kind: "peer",
      id: 101,
      from: SECOND,
      request: {
        method: "replica.put",
        key: KEY,
        siblings: SIBLINGS,
        purpose: "replicate",
        hintFor: FIRST,
        ...durability === "buffered" && { buffered: true },
      },
    });
    const load = bench.take("load").at(-1)?.id ?? 0;
    const status = () => bench.replica.membership.memberStatus(LEAVING);
    pass(bench);
    assert.equal(status(), "leaving", "the record is being loaded");
    bench.step({ kind: "loaded", id: load, record: null });
    const store = bench.one("store");
    assert.deepEqual(store.record.hintFor?.map(({ node }) => node), [FIRST]);
    pass(bench);
    assert.equal(status(), "leaving", "the record is being stored");
    bench.step({ kind: "stored", id: store.id });
    pass(bench);
    assert.equal(status(), "leaving", "the hint is held");
  });
}

Deno.test("a node that owns nothing and keeps nothing has left", () => {
  const bench = new ReplicaHarness(LEAVING);
  bench.step({ kind: "start" });
  settle(bench);
  const state = afterLeave(bench.replica, LEAVING, LEAVING, true).state();
  bench.step({ kind: "peer", id: 100, from: SECOND, request: { method: "membership", state } });
  pass(bench);
  assert.equal(bench.replica.membership.memberStatus(LEAVING), "left");
});

Deno.test("a node that leaves during a forwarded read refuses it if the replies differ", () => {
  const outcomeOf = (theirs: Siblings) => {
    const bench = new ReplicaHarness(FIRST);
    bench.step({ kind: "start" });
    settle(bench);
    const request = { method: "get", key: KEY, timeoutMs: 60_000 } as const;
    const requestId = `${SECOND}.d1/1/1`;
    bench.asked(SECOND, { method: "forward", requestId, request, ringVersion: "" });
    const forwarded = bench.lastRequest;
    bench.loaded(SIBLINGS);
    const [call] = bench.calls("replica.get");
    tell(bench, afterLeave(bench.replica, FIRST, FIRST, true).state());
    pass(bench);
    assert.equal(bench.replica.membership.memberStatus(FIRST), "left");
    bench.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "record", siblings: theirs } });
    const reply = bench.answerTo(forwarded);
    if (reply?.status === "forwarded") return reply.reply.status;
    return reply?.status === "error" ? reply.error.code : reply?.status;
  };
  assert.equal(outcomeOf(SIBLINGS), "read");
  assert.equal(outcomeOf([]), "wrong-owner");
});

Deno.test("who hears that a node has left hears at once who owns its ranges now", () => {
  const bench = new ReplicaHarness(LEAVING, { gossipIntervalMs: 600_000 });
  bench.step({ kind: "start" });
  settle(bench);
  const { registers, ...plan } = afterLeave(bench.replica, LEAVING, LEAVING, true).state();
  const tell = (state: MembershipState) => {
    bench.step({ kind: "peer", id: 100, from: SECOND, request: { method: "membership", state } });
  };
  tell({ registers: [], ...plan });
  // Only the leaving node has the latest registers: it wrote them, and its messages were lost.
  tell({ members: [], tokens: [], registers });
  const status = () => bench.replica.membership.memberStatus(LEAVING);
  for (let tick = 0; tick < 30 && status() !== "left"; tick++) {
    bench.pass(100);
    settle(bench);
  }
  assert.equal(status(), "left");
  assert.deepEqual(bench.calls("membership"), []);
  const rounds = bench.calls("gossip");
  assert.deepEqual(rounds.map(({ to }) => to), IDS.filter((id) => id !== LEAVING));
  const membership = partDigestsOf({ registers: [], ...plan });
  const reply = { status: "gossip", newer: [], wanted: [], membership } as const;
  bench.step({ kind: "reply", id: rounds[0]?.id ?? 0, reply });
  const [told] = bench.calls("membership");
  assert.deepEqual(told?.request.state.members.map((entry) => entry.memberStatus), ["left"]);
  assert.deepEqual(told?.request.state.registers, registers);
});

function tell(bench: ReplicaHarness, state: Partial<MembershipState>): void {
  const whole = { members: [], tokens: [], registers: [], ...state };
  bench.asked(SECOND, { method: "membership", state: whole });
  settle(bench);
}

const statusOf = ({ replica }: ReplicaHarness) => replica.membership.memberStatus(LEAVING);

Deno.test("a node that may have become an owner without hearing of it asks before it leaves", () => {
  const membership = afterLeave(bench.replica, LEAVING, LEAVING, true);
  // Other nodes are still moving ranges.
  const [other = ""] = IDS.filter((id) => id !== LEAVING && !ring.primariesOfKey(KEY).includes(id));
  membership.merge(changeBy({ kind: "leave", node: other }, membership));
  assert.ok(membership.ring.steps.length > 0);
  const range = ring.rangeOfKey(KEY);
  const { start, end, epoch, owners } = membership.ring.register(range);
  // The leaving node has copied the range, but does not know whether it was made an owner.
  membership.mark({ start, end, epoch, mark: "filled" });
  for (const isOwner of [true, false]) {
    const asking = new ReplicaHarness(LEAVING, {}, { membership: membership.document() });
    asking.step({ kind: "start" });
    settle(asking);
    pass(asking);
    assert.equal(statusOf(asking), "leaving");
    const call = asking.calls("range.advance").at(-1);
    const lift = { method: "range.advance", start, end, epoch, sender: null, receiver: null };
    assert.deepEqual([call?.to, call?.request], [FIRST, lift]);
    const next = isOwner ? [...owners.slice(0, -1), LEAVING] : owners;
    const registers = [{ start, end, owners: next, epoch: epoch + 1 }];
    const error = { code: "ring-moved", message: "", definite: true, registers } as const;
    const state = { members: [], tokens: [], registers };
    asking.step({
      kind: "reply",
      id: call?.id ?? 0,
      reply: isOwner ? { status: "error", error } : { status: "membership", state },
    });
    pass(asking);
    assert.equal(statusOf(asking), isOwner ? "leaving" : "left");
    assert.equal(asking.replica.ring.primaries(range).includes(LEAVING), isOwner);
  }
});

Deno.test("a node has not left while it is still taking over a range, and then takes over no more", () => {
  const config = { timeoutMs: 60_000, gossipIntervalMs: 600_000, transfersMax: 1 };
  const taking = new ReplicaHarness(LEAVING, config);
  taking.step({ kind: "start" });
  settle(taking);
  const { registers, ...plan } = afterLeave(taking.replica, LEAVING, LEAVING, true).state();
  // Other nodes own the ranges that this node's tokens give it, so the node begins a transfer.
  tell(taking, { registers });
  pass(taking);
  const lists = taking.calls("range.keys");
  assert.equal(lists.length, 1);
  tell(taking, plan);
  pass(taking);
  assert.equal(statusOf(taking), "leaving");
  const error = { code: "ring-moved", message: "", definite: true } as const;
  for (const { id } of lists) {
    taking.step({ kind: "reply", id, reply: { status: "error", error } });
  }
  pass(taking);
  assert.equal(statusOf(taking), "left");
  // A member that had not heard of the leave has given the former member a partition.
  const [{ position } = { position: "" }] = plan.tokens;
  tell(taking, { tokens: [{ position, owner: LEAVING, epoch: 9 }] });
  assert.ok(taking.replica.ring.steps.some(({ receiver }) => receiver === LEAVING));
  pass(taking);
  assert.deepEqual(taking.calls("range.keys"), []);
});

Deno.test("a member that has copied a range for nothing does not disturb who takes it over now", () => {
  const membership = new Membership(bench.replica.initialConfig, LEAVING);
  const { start, end, owners } = ring.register(ring.rangeOfKey(KEY));
  membership.merge({ members: [], tokens: [], registers: [{ start, end, owners, epoch: 2 }] });
  membership.mark({ start, end, epoch: 2, mark: "filled" });
  const staying = new ReplicaHarness(LEAVING, {}, { membership: membership.document() });
  staying.step({ kind: "start" });
  pass(staying);
  assert.deepEqual(staying.calls("range.advance"), []);
});
