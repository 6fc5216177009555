/** Tests which peers get a node's boot checks, for how long, and what follows from the answers. */
import assert from "node:assert/strict";
import {
  changeBy,
  IDS,
  inAllParts,
  KEY,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import { lineOf } from "../gossip/gossip_core.ts";
import { Membership } from "../membership/membership.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { Boot } from "../types/boot.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { NodeId } from "../types/ids.ts";
import type { Life } from "../types/life.ts";
import type { PeerReply } from "../types/peer_messages.ts";

const QUIET = {
  gossipIntervalMs: 600_000,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
};
const PEERS = IDS.slice(1);
const { initialConfig, ring } = new ReplicaHarness("n1").replica;
const RESTARTED = { bootNumber: 7, writes: 40, previous: { incarnation: 3, bootNumber: 6 } };
/** Lives that a peer remembers: `LAST` matches the disk, and `LATER` has changes that it lacks. */
const LAST: Life = { dataId: "d1", incarnation: 3, bootNumber: 6, writes: 38 };
const LATER: Life = { ...LAST, writes: 99 };
const REPLACED = { dataId: "d2", incarnation: 1, bootNumber: 9 };

/** A harness for node n1, which has just started. */
class Started extends ReplicaHarness {
  private readonly open = new Map<NodeId, number>();

  constructor(boot: Partial<Boot>, tuned: Partial<ClusterConfig> = {}) {
    super("n1", { ...QUIET, ...tuned }, boot);
    this.step({ kind: "start" });
  }

  /** Answers the node's scan for orphaned replicas with an empty page. */
  findNoOrphans(): void {
    this.pass(50);
    this.step({ kind: "scanned", id: this.one("scan").id, records: [], next: null });
  }

  /** Returns the peers to which the node has sent boot checks since the last call, sorted. */
  questions(): NodeId[] {
    const calls = this.calls("boot.check");
    for (const { id, to } of calls) this.open.set(to, id);
    return calls.map(({ to }) => to).toSorted();
  }

  answer(peer: NodeId, remembered: Life | null, theirs?: MembershipState): void {
    const life = { dataId: "d1", incarnation: 1, bootNumber: 2, writes: 3 };
    const reply = { status: "boot", remembered, life, lifeStatus: "settled" } as const;
    this.reply(peer, theirs === undefined ? reply : { ...reply, membership: inAllParts(theirs) });
  }

  reply(peer: NodeId, reply: PeerReply): void {
    this.step({ kind: "reply", id: this.open.get(peer) ?? 0, reply });
  }

  fail(...peers: readonly NodeId[]): void {
    for (const peer of peers) {
      const id = this.open.get(peer) ?? 0;
      this.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
    }
  }

  /** Delivers gossip in which n2 remembers `life` of this node. */
  hear(life: Life): void {
    const state = lineOf({ id: "n1", ...life, heartbeat: 1, intervalMs: 1_000 });
    this.asked("n2", { method: "gossip.states", states: [state] });
  }

  learn(state: Partial<MembershipState>): void {
    const nothing = { members: [], tokens: [], registers: [] };
    this.asked("n2", { method: "membership", state: { ...nothing, ...state } });
  }

  /** Completes the pending saves of the disk's incarnation and condition. */
  keep(): void {
    for (const { id } of this.take("save-disk-state")) this.step({ kind: "stored", id });
  }

  /** Answers all scans with no records, and all `range.keys` calls with `keys`, until they stop. */
  copy(keys: PeerReply = { status: "keys", keys: [], next: null, large: [] }): void {
    for (let rounds = 0; rounds < 1_000; rounds++) {
      const scans = this.take("scan");
      const calls = this.calls("range.keys");
      if (scans.length + calls.length === 0) return;
      for (const { id } of scans) this.step({ kind: "scanned", id, records: [], next: null });
      for (const { id } of calls) this.step({ kind: "reply", id, reply: keys });
    }
    assert.fail("the copying never ends");
  }

  /** Runs five rounds in which the peers answer with `remembered`, and all saves and copies end. */
  settle(remembered: Life, keys?: PeerReply): void {
    for (let rounds = 0; rounds < 5; rounds++) {
      for (const peer of this.questions()) this.answer(peer, remembered);
      this.keep();
      this.saved();
      this.copy(keys);
    }
  }

  get status(): string {
    return this.replica.recovery.status;
  }

  saw(type: string): boolean {
    return this.take("emit").some(({ observation }) => observation.type === type);
  }
}

Deno.test("boot checks: peers are asked again until one that remembers the disk has answered", () => {
  const node = new Started(RESTARTED);
  for (let round = 0; round < 4; round++) {
    assert.deepEqual(node.questions(), PEERS);
    const { deadlines } = node.replica.stats();
    for (let i = 0; i < 20; i++) node.hear(node.replica.life);
    assert.equal(node.replica.stats().deadlines, deadlines, "one look is planned at a time");
    node.fail(...PEERS);
    assert.deepEqual(node.questions(), [], "not at once");
    assert.equal(node.status, "unconfirmed");
    node.pass(250);
  }
  node.questions();
  node.answer("n3", LAST);
  assert.equal(node.status, "settled");
  node.fail("n2", "n4", "n5");
  node.findNoOrphans();
  for (let seconds = 0; seconds < 10; seconds++) node.pass(1_000);
  assert.deepEqual(node.questions(), []);
  const { deadlines, conversations } = node.replica.stats();
  assert.deepEqual([deadlines, conversations], [1, 0], "only the next gossip is planned");
});

Deno.test("boot checks: the first round ends with the last open call, once the disk is remembered", () => {
  const node = new Started(RESTARTED);
  node.questions();
  node.answer("n2", LAST);
  node.fail("n3", "n4");
  assert.deepEqual([node.replica.isReady, node.status], [false, "unconfirmed"]);
  node.fail("n5");
  assert.deepEqual([node.replica.isReady, node.status], [true, "settled"]);
  assert.equal(node.replica.conversationsOpen, 0);
});

Deno.test("boot checks: a new disk is ready only after the patience, while a peer is missing", () => {
  const node = new Started(REPLACED);
  node.questions();
  node.answer("n2", null);
  node.fail("n3", "n4", "n5");
  assert.equal(node.replica.isReady, false);
  node.pass(node.replica.config.patienceMs);
  assert.equal(node.replica.isReady, true);
});

Deno.test("boot checks: without gossip any answer is enough, as few peers were ever told anything", () => {
  for (const isAnswered of [true, false]) {
    const node = new Started(RESTARTED, { gossipIntervalMs: 0 });
    node.questions();
    if (isAnswered) node.answer("n2", null);
    node.fail(...PEERS);
    assert.equal(node.status, isAnswered ? "settled" : "unconfirmed");
  }
  const node = new Started(RESTARTED);
  node.questions();
  node.answer("n2", null);
  node.fail(...PEERS);
  assert.equal(
    node.status,
    "unconfirmed",
    "with gossip, one that was told may be among the others",
  );
});

Deno.test("boot checks: a peer that refuses is asked again soon", () => {
  const node = new Started(RESTARTED);
  node.questions();
  const error = { code: "storage-failed", message: "", definite: true } as const;
  node.reply("n2", { status: "error", error });
  node.pass(250);
  assert.deepEqual(node.questions(), ["n2"]);
});

Deno.test("boot checks: a peer that appears later is asked, and until it answers the node is not at rest", () => {
  const node = new Started(RESTARTED);
  node.questions();
  node.answer("n2", LAST);
  node.fail("n3", "n4", "n5");
  node.findNoOrphans();
  assert.equal(node.replica.isAtRest, true);
  node.asked("n3", { method: "replica.get", key: KEY, purpose: "repair" });
  assert.deepEqual(node.questions(), ["n3"]);
  assert.equal(node.replica.isAtRest, false);
  node.answer("n3", LAST);
  assert.equal(node.replica.isAtRest, true);
});

Deno.test("boot checks: people are told which peers a node waits for", () => {
  const node = new Started(RESTARTED);
  node.questions();
  node.answer("n2", null);
  assert.deepEqual(node.replica.recovery.waitingFor, ["n3", "n4", "n5"], "they may remember more");
  node.answer("n3", LATER);
  node.fail("n4", "n5");
  assert.deepEqual(node.replica.recovery.waitingFor, PEERS, "each owner may hold what is lost");

  const sole = new Started(REPLACED, { n: 1, r: 1, w: 1 });
  const keys = Array.from({ length: 100 }, (_, i) => `key-${i}`);
  const own = keys.find((key) => sole.replica.ring.primariesOfKey(key)[0] === "n1") as string;
  const refused = sole.asked("n2", { method: "replica.get", key: own, standIn: true });
  assert.ok(refused?.status === "error");
  assert.match(refused.error.message, /copied from n2, n3, n4, n5$/);
});

Deno.test("boot checks: what gossip tells of a later life makes a node ask all peers", () => {
  const node = new Started({});
  assert.deepEqual(node.questions(), []);
  node.hear({ ...LAST, dataId: "d0" });
  assert.equal(node.replica.recovery.cause, "replaced");
  assert.deepEqual(node.questions(), PEERS);
  node.fail(...PEERS);
  node.pass(250);
  assert.deepEqual(node.questions(), PEERS);
});

Deno.test("boot checks: what is remembered of another directory says nothing about this one", () => {
  const restarted = new Started(RESTARTED);
  restarted.questions();
  restarted.answer("n2", { ...LAST, dataId: "d0", incarnation: 2 });
  assert.equal(restarted.replica.recovery.cause, null);

  // In the next case, n1 has joined with this directory, and was once a member with another one.
  const membership = new Membership(initialConfig, "n1");
  const members = membership.entries().filter(({ member }) => member.id === "n1")
    .map((entry) => ({ ...entry, version: 2 }));
  membership.merge({ members, tokens: [], registers: [] });
  const joined = new Started({ membership: { state: membership.state(), marks: [] } });
  joined.hear({ ...LAST, dataId: "d0", incarnation: 7 });
  assert.equal(joined.replica.recovery.cause, null);
  for (let failures = 0; failures < 3; failures++) {
    const { id, state } = joined.one("save-disk-state");
    assert.deepEqual(
      state,
      { incarnation: 107, condition: "whole" },
      "no incarnation is used twice",
    );
    joined.step({ kind: "storage-failed", id, reason: "full" });
    joined.pass(250);
  }
  joined.keep();
  assert.equal(joined.replica.life.incarnation, 107);
});

Deno.test("boot checks: the state of the disk is saved once at a time, and then the newest", () => {
  const node = new Started(REPLACED);
  node.questions();
  node.saved();
  const { id } = node.one("save-disk-state");
  for (const incarnation of [7, 200]) {
    node.answer(incarnation === 7 ? "n2" : "n3", { ...LAST, incarnation });
  }
  assert.deepEqual(node.take("save-disk-state"), []);
  node.step({ kind: "stored", id, writes: 70 });
  assert.equal(node.one("save-disk-state").state.incarnation, 300);
  assert.equal(node.replica.life.writes, 0, "only records count as changes");
});

Deno.test("boot checks: a node that was removed lets its clients know at once", () => {
  const node = new Started(RESTARTED);
  node.questions();
  const membership = new Membership(initialConfig, "n2");
  node.answer("n2", null, changeBy({ kind: "remove", node: "n1" }, membership));
  assert.equal(node.replica.isReady, true);
  node.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  const reply = node.answerTo(1);
  assert.ok(reply?.status === "error" && reply.error.code === "removed");
});

Deno.test("boot checks: without gossip, peers are told of each change of the membership", () => {
  const node = new Started({}, { gossipIntervalMs: 0 });
  const advance = (epoch: number) => {
    node.learn({ registers: [{ ...ring.register(0), epoch }] });
    node.saved();
  };
  advance(2);
  assert.deepEqual(node.questions(), PEERS);
  advance(3);
  assert.deepEqual(node.questions(), [], "they are being asked");
  for (const peer of PEERS) node.answer(peer, null);
  node.pass(250);
  assert.deepEqual(node.questions(), PEERS, "they have answered to what was told before");
  for (const peer of PEERS) node.answer(peer, null);
  // Saving a peer's life does not change the membership, so the node sends no new boot checks.
  const life = { ...LAST, incarnation: 20, bootNumber: 20 };
  node.asked("n3", { method: "boot.check", life, status: "settled", membership: "" });
  node.saved();
  for (let ms = 0; ms < 1_000; ms += 250) node.pass(250);
  assert.deepEqual(node.questions(), []);
});

Deno.test("recovery: as many ranges are copied at once as may be transferred", () => {
  const node = new Started(RESTARTED, { transfersMax: 3 });
  node.questions();
  node.answer("n2", LATER);
  node.fail("n3", "n4", "n5");
  assert.equal(node.take("scan").length, 3);
});

Deno.test("recovery: a range that an owner refuses to list is tried again at the next look", () => {
  const node = new Started(RESTARTED);
  const error = { code: "ring-moved", message: "", definite: true } as const;
  node.settle(LATER, { status: "error", error });
  assert.deepEqual([node.status, node.take("scan")], ["recovering", []]);
  node.pass(250);
  assert.deepEqual(node.questions(), []);
  assert.ok(node.take("scan").some(({ from }) => from !== undefined));
});

Deno.test("recovery: a disk that was completed is not taken for an old one again", () => {
  const node = new Started(RESTARTED);
  node.settle(LATER);
  assert.deepEqual([node.status, node.saw("caught-up")], ["settled", true]);
  node.hear(LATER);
  assert.equal(node.replica.recovery.cause, null);
});

Deno.test("recovery: a range that a node owns without having copied it is fenced, and copied first", () => {
  const node = new Started({});
  const foreign = Array.from(ring.ranges).find((each) => !ring.primaries(each).includes("n1")) ?? 0;
  const owners = ["n1", ...ring.primaries(foreign).slice(1)];
  node.learn({ registers: [{ ...ring.register(foreign), owners, epoch: 2 }] });
  const { id, document } = node.one("save");
  assert.deepEqual(document.neverComplete, [ring.range(foreign).start], "a restart must know it");
  node.step({ kind: "stored", id });
  const { membership, recovery: { status, cause, ranges } } = node.replica;
  assert.deepEqual(
    [status, cause, ranges, membership.isFenced(foreign)],
    ["recovering", null, 1, true],
  );
  node.copy();
  assert.deepEqual([node.status, node.replica.recovery.neverComplete], ["settled", undefined]);
});

Deno.test("recovery: a disk is settled only when a restart would find it so", () => {
  const node = new Started(RESTARTED);
  for (const peer of node.questions()) node.answer(peer, LATER);
  node.saved();
  node.keep();
  node.copy();
  assert.deepEqual(node.take("save-disk-state"), [], "the document comes first");
  node.saved();
  assert.deepEqual([node.status, node.saw("caught-up")], ["recovering", false]);
  node.keep();
  assert.deepEqual([node.status, node.saw("caught-up")], ["settled", true]);
});

Deno.test("recovery: a member registers a directory that the membership does not know", () => {
  const membership = new Membership(initialConfig, "n1");
  const member = { id: "n1", url: "http://n1", weight: 1 };
  const entry = membership.entry("n1");
  assert.ok(entry !== undefined);
  membership.merge({ members: [{ ...entry, member, version: 2 }], tokens: [], registers: [] });
  const node = new Started({ membership: { state: membership.state(), marks: [] } });
  assert.equal(node.replica.recovery.cause, null);
  assert.equal(node.replica.membership.entry("n1")?.member.dataId, "d1");
});

Deno.test("registration: a sole owner waits for one peer, and a leaving one then tells them all", () => {
  for (const isLeaving of [false, true]) {
    const node = new Started(REPLACED, { n: 1, r: 1, w: 1, sloppy: false });
    node.questions();
    const membership = new Membership(node.replica.initialConfig, "n2");
    if (isLeaving) membership.merge(changeBy({ kind: "leave", node: "n1" }, membership));
    node.answer("n2", null, membership.state());
    node.fail("n3", "n4", "n5");
    const entry = node.replica.membership.entry("n1");
    assert.deepEqual([entry?.version, (entry?.epochsFrom ?? 1) > 1], [isLeaving ? 3 : 2, true]);
    node.keep();
    node.saved();
    node.pass(250);
    assert.deepEqual(node.questions(), isLeaving ? PEERS : []);
  }
});
