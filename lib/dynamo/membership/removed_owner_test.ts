/**
 * Tests the removal of a node that is alive but cut off. Its successor copies the range from the
 * other owners. Once those owners know of the removal, nothing that the removed node stores may
 * count towards a quorum, or the successor could lack an acknowledged write.
 */
import assert from "node:assert/strict";
import { changeBy, IDS, KEY, PUT, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { MemberStatus, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { Membership } from "./membership.ts";

const [FIRST = "", SECOND = "", THIRD = ""] = new ReplicaHarness("n1").replica.ring
  .primariesOfKey(KEY);
const OTHER = IDS.find((id) => ![FIRST, SECOND, THIRD].includes(id)) as string;
const STRICT = { sloppy: false, timeoutMs: 1_000 };

function started(): ReplicaHarness {
  const harness = new ReplicaHarness(FIRST, STRICT);
  harness.step({ kind: "start" });
  return harness;
}

/** Lets a peer tell the node under test that a member's entry has changed. */
function tell(harness: ReplicaHarness, node: NodeId, changes: {
  readonly memberStatus: MemberStatus;
  readonly removedData?: readonly string[];
  readonly version?: number;
}): void {
  const member = { id: node, url: `http://${node}`, weight: 1, dataId: "d2" };
  const members = [{ member, version: 2, ...changes }];
  const state = { members, tokens: [], registers: [] };
  harness.step({ kind: "peer", id: 900, from: OTHER, request: { method: "membership", state } });
  for (const { id } of harness.take("save")) harness.step({ kind: "stored", id });
  harness.take("respond");
}

function answer(harness: ReplicaHarness, to: NodeId, reply: PeerReply): void {
  const call = harness.effects.find((effect) =>
    effect.kind === "call" && effect.to === to && effect.request.method === "replica.put"
  );
  assert.ok(call?.kind === "call");
  harness.step({ kind: "reply", id: call.id, reply });
}

Deno.test("a coordinator does not count a removed node that is alive and stores the write", () => {
  const harness = started();
  harness.step({ kind: "client", id: 1, request: PUT });
  harness.loaded(null);
  harness.step({ kind: "stored", id: harness.one("store").id });
  tell(harness, SECOND, { memberStatus: "removed" });
  answer(harness, SECOND, { status: "stored" });
  assert.deepEqual(harness.take("respond"), [], "only this node's own copy counts");
  answer(harness, THIRD, { status: "stored" });
  assert.equal(harness.response().status, "written");
});

Deno.test("an owner does not acknowledge to a coordinator that was removed during the store", () => {
  const harness = started();
  const put = { method: "replica.put", key: KEY, siblings: [], purpose: "replicate" } as const;
  const version = { dot: [`${SECOND}/d1/1-0.1`, 1], clock: [], value: "aA==", stampUs: 1 } as const;
  const siblings = [{ ...version, contentType: "text/plain" }];
  harness.step({ kind: "peer", id: 7, from: SECOND, request: { ...put, siblings } });
  harness.loaded(null);
  const { id } = harness.one("store");
  tell(harness, SECOND, { memberStatus: "removed" });
  harness.step({ kind: "stored", id });
  const reply = harness.response();
  assert.ok(reply.status === "error" && reply.error.code === "removed");
  assert.equal(reply.error.message, `Node ${SECOND} was removed from the cluster`);
});

Deno.test("a member on a directory that it was removed with does nothing, and says why", () => {
  const harness = started();
  tell(harness, FIRST, { memberStatus: "member", removedData: ["d1"] });
  assert.ok(harness.take("emit").some(({ observation: { type } }) => type === "old-directory"));
  harness.step({ kind: "client", id: 1, request: PUT });
  const reply = harness.response();
  assert.match(reply.status === "error" ? reply.error.message : "", /start it with an empty one/);
  harness.step({
    kind: "peer",
    id: 2,
    from: SECOND,
    request: { method: "replica.get", key: KEY },
  });
  const toPeer = harness.response();
  assert.equal(toPeer.status === "error" && toPeer.error.code, "removed");
  harness.take("call");
  for (let i = 0; i < 100; i++) harness.pass(200);
  assert.deepEqual(harness.take("call"), [], "no gossip, so that others stand in for it");
  assert.deepEqual(harness.take("store"), []);
});

Deno.test("a removed node that was let in again hears so from members that gossip with it", () => {
  const harness = started();
  tell(harness, FIRST, { memberStatus: "removed" });
  const gossip = (membership: string) =>
    harness.asked(OTHER, { method: "gossip", digest: [], membership });
  const same = gossip(harness.replica.membership.version);
  assert.equal(same?.status === "error" && same.error.code, "removed");
  const other = gossip("the version of a member that knows more");
  assert.ok(other?.status === "gossip" && other.membership !== undefined);
  assert.deepEqual([other.newer, other.wanted], [[], []], "it takes part in nothing else");
  harness.take("call");
  // A member compares the digests of the views, and sends the entry that this node lacks.
  tell(harness, FIRST, { memberStatus: "member", version: 3 });
  for (let i = 0; i < 100; i++) harness.pass(200);
  assert.ok(harness.calls("gossip.counts").length > 0, "it works again");
});

for (const removed of [FIRST, OTHER]) {
  const who = removed === FIRST ? "receiver" : "sender";
  Deno.test(`a write refused because its ${who} was removed is not stored after the return`, () => {
    const harness = started();
    const forward = (sequence: number) => {
      const requestId = `${OTHER}.d2/1/${sequence}`;
      const request = { method: "forward", requestId, request: PUT, ringVersion: "" } as const;
      return harness.asked(OTHER, request);
    };
    assert.equal(forward(1), undefined, "it is being stored");
    tell(harness, removed, { memberStatus: "removed" });
    assert.equal(forward(1), undefined, "a copy waits: nobody can say yet that nothing is stored");
    const refused = forward(2);
    assert.ok(refused?.status === "error" && refused.error.definite);
    assert.equal(refused.error.code, "removed");
    harness.take("load");
    tell(harness, removed, { memberStatus: "member", version: 3 });
    assert.deepEqual(forward(2), { status: "forwarded", reply: refused }, "a late copy");
    assert.deepEqual(harness.take("load"), []);
  });
}

Deno.test("what a removed register writer has decided unheard is not adopted later", () => {
  const harness = new ReplicaHarness(SECOND, STRICT);
  harness.step({ kind: "start" });
  const change = changeBy({ kind: "remove", node: FIRST }, harness.replica.membership);
  const learn = (state: typeof change) => {
    const request = { method: "membership", state } as const;
    harness.step({ kind: "peer", id: 900, from: OTHER, request });
    for (const { id } of harness.take("save")) harness.step({ kind: "stored", id });
    harness.take("respond");
  };
  learn(change);
  const range = harness.replica.ring.rangeOfKey(KEY);
  const { start, end } = harness.replica.ring.range(range);
  const step = harness.replica.ring.steps.find((each) => each.range === range);
  assert.equal(step?.sender, FIRST);
  const receiver = step.receiver as string;
  const advance = { method: "range.advance", start, end, epoch: 1 } as const;
  const request = { ...advance, sender: FIRST, receiver };
  harness.step({ kind: "peer", id: 901, from: receiver, request });
  const owners = harness.replica.ring.primaries(range);
  assert.ok(owners.includes(receiver) && !owners.includes(FIRST));
  // Before FIRST was cut off, it replaced THIRD with the node "a", and told only that node.
  const unheard = { start, end, owners: ["a", FIRST, SECOND], epoch: 2 };
  learn({ members: [], tokens: [], registers: [unheard] });
  assert.deepEqual(harness.replica.ring.primaries(range), owners);
});

Deno.test("a node that hears of its own removal during a store acknowledges nothing", () => {
  const harness = started();
  const version = { ...PUT, dot: [`${SECOND}/d1/1-0.1`, 1], clock: [], stampUs: 1 } as const;
  const put = { method: "replica.put", key: KEY, purpose: "replicate" } as const;
  harness.asked(SECOND, { ...put, siblings: [version] });
  harness.step({ kind: "client", id: 1, request: { ...PUT, w: 1 } });
  harness.loaded(null);
  const { id } = harness.one("store");
  tell(harness, FIRST, { memberStatus: "removed" });
  harness.step({ kind: "stored", id });
  if (harness.effects.some(({ kind }) => kind === "store")) {
    harness.step({ kind: "stored", id: harness.one("store").id });
  }
  const answers = harness.take("respond").map(({ reply }) =>
    reply.status === "error" && [reply.error.code, reply.error.definite]
  );
  assert.deepEqual(answers, [["removed", true], ["removed", false]]);
});

Deno.test("others stand in for a member that refuses everything because of its old directory", () => {
  const harness = started();
  harness.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  const call = harness.calls("replica.get").find(({ to }) => to === SECOND);
  const error = { code: "removed", message: "", definite: true } as const;
  harness.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "error", error } });
  assert.equal(harness.replica.stats().peers[SECOND]?.up, false);
});

Deno.test("a removed node knows after a restart that it was removed", () => {
  const { initialConfig } = new ReplicaHarness(FIRST).replica;
  for (const isRemoved of [false, true]) {
    const membership = new Membership(initialConfig, FIRST);
    if (isRemoved) membership.merge(changeBy({ kind: "remove", node: FIRST }, membership));
    const harness = new ReplicaHarness(FIRST, STRICT, { membership: membership.document() });
    harness.step({ kind: "start" });
    const told = harness.take("emit").map(({ observation: { type } }) => type);
    assert.equal(told.includes("old-directory"), false, "it is no member any more");
    harness.step({ kind: "client", id: 1, request: PUT });
    const codes = harness.take("respond").map(({ reply }) =>
      reply.status === "error" && reply.error.code
    );
    assert.deepEqual(codes, isRemoved ? ["removed"] : []);
    harness.take("scan");
    const before = harness.replica.stats().deadlines;
    for (let ticks = 0; ticks < 20; ticks++) harness.pass(50);
    if (!isRemoved) continue;
    assert.deepEqual(harness.take("scan"), [], "it takes part in no move");
    assert.equal(harness.replica.stats().deadlines, before - 1, "and rests");
  }
});

Deno.test("a directory that knows of its removal is reported once when its node is a member again", () => {
  const harness = started();
  tell(harness, FIRST, { memberStatus: "removed", removedData: ["d1"] });
  for (const version of [8, 9]) {
    tell(harness, FIRST, { memberStatus: "member", removedData: ["d1"], version });
    tell(harness, SECOND, { memberStatus: "leaving", version });
  }
  const told = harness.take("emit").filter(({ observation: { type } }) => type === "old-directory");
  assert.equal(told.length, 1);
});
