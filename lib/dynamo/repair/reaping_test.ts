/** Tests that a tombstone is reaped only when no older copy of its key can be anywhere. */
import assert from "node:assert/strict";
import {
  deleted,
  ERA_MS,
  FIRST,
  OLD,
  OUTSIDER,
  ReapCluster,
  replica,
  SECOND,
  THIRD,
  TOMBSTONE,
} from "../../../tests/core/reap_cluster.ts";
import {
  afterLeave,
  changeBy,
  IDS,
  KEY,
  moveRanges,
  START,
} from "../../../tests/core/replica_harness.ts";
import { Membership } from "../membership/membership.ts";
import type { Replica } from "../replica.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";
import { KNOBS } from "../types/knobs.ts";

const { ring } = replica;

const OLD_COPY = {
  method: "replica.put",
  key: KEY,
  siblings: OLD,
  purpose: "replicate",
} as const;

Deno.test("reaping: a tombstone goes when every member has agreed twice, three eras apart", () => {
  const cluster = deleted();
  cluster.passEras(3);
  assert.equal(cluster.keepers.length, 3);
  cluster.passEras(1);
  assert.deepEqual(cluster.keepers, []);
  for (const id of IDS) assert.equal(cluster.at(id).replica.membership.era, 3, id);
});

Deno.test("reaping: the eras are counted from the latest that any member has reached", () => {
  const cluster = deleted();
  const state = { members: [], tokens: [], registers: [], era: 1 };
  cluster.ask(OUTSIDER, SECOND, { method: "membership", state });
  cluster.passEras(4);
  assert.equal(cluster.keepers.length, 3);
  cluster.passEras(1);
  assert.deepEqual(cluster.keepers, []);
});

Deno.test("reaping: a tombstone stays while an owner lacks it or a member holds anything else", () => {
  for (const id of [SECOND, OUTSIDER]) {
    const cluster = deleted();
    const hintFor = id === OUTSIDER ? [{ node: THIRD, since: 0 }] : undefined;
    cluster.at(id).disk.set(KEY, { key: KEY, siblings: OLD, ...(hintFor && { hintFor }) });
    cluster.passEras(8);
    assert.equal(cluster.at(FIRST).disk.get(KEY)?.siblings[0]?.value, null, id);
    cluster.at(id).disk.delete(KEY);
    if (id === SECOND) cluster.at(id).disk.set(KEY, { key: KEY, siblings: TOMBSTONE });
    cluster.passEras(8);
    assert.deepEqual(cluster.keepers, []);
  }
});

Deno.test("reaping: a copy that a member keeps for nobody goes first, and then the tombstone", () => {
  for (const siblings of [OLD, TOMBSTONE]) {
    const cluster = deleted({ [OUTSIDER]: siblings });
    cluster.passEras(12);
    assert.deepEqual(cluster.keepers, []);
  }
});

Deno.test("reaping: an old value that passes through a member after its first answer keeps the tombstone", () => {
  const cluster = deleted();
  cluster.passEras(1);
  // A slow coordinator has reached no owner, so OUTSIDER stores the old value with a hint.
  cluster.ask(OUTSIDER, SECOND, { ...OLD_COPY, hintFor: THIRD });
  assert.ok(cluster.keepers.includes(OUTSIDER));
  // OUTSIDER drops its copy before the mark step, but others may have read the value meanwhile.
  cluster.at(OUTSIDER).disk.delete(KEY);
  cluster.passEras(4);
  assert.deepEqual(cluster.keepers, [FIRST, SECOND, THIRD].toSorted());
});

Deno.test("reaping: a copy that was on its way all the time is refused", () => {
  const cluster = deleted();
  cluster.passEras(5);
  assert.deepEqual(cluster.keepers, []);
  for (const to of [SECOND, OUTSIDER]) {
    for (const era of [undefined, 1]) {
      const late = {
        ...OLD_COPY,
        ...(era === undefined ? {} : { era }),
        ...(to === OUTSIDER ? { hintFor: THIRD } : {}),
      };
      const reply = cluster.ask(to, THIRD, late);
      assert.equal(reply.status === "error" && reply.error.code, "too-late", `${to} ${era}`);
    }
  }
  assert.deepEqual(cluster.keepers, []);
  // A copy from era 2 is accepted, since its sender may not have heard of the latest era yet.
  assert.equal(cluster.ask(SECOND, THIRD, { ...OLD_COPY, era: 2 }).status, "stored");
});

Deno.test("reaping: an owner that restarts refuses late copies still", () => {
  const cluster = deleted();
  cluster.passEras(5);
  const { era } = cluster.at(SECOND).replica.durableMembership;
  assert.equal(era, 3, "it was durable before anybody relied on it");
});

Deno.test("reaping: a member that restarts in between has to be asked anew", () => {
  for (const id of [SECOND, OUTSIDER]) {
    const cluster = deleted();
    cluster.passEras(2);
    cluster.restart(id);
    cluster.passEras(2);
    assert.equal(cluster.keepers.length, 3, `${id} has lost its watch`);
    cluster.passEras(6);
    assert.deepEqual(cluster.keepers, [], "the tombstone has its turn again");
  }
});

Deno.test("reaping: a copied question does not renew the watch that its original began", () => {
  const cluster = deleted();
  cluster.pass(ERA_MS);
  const questions = cluster.calls(FIRST, "reap.ask");
  for (const question of questions) cluster.deliver(FIRST, question);
  cluster.ask(OUTSIDER, SECOND, { ...OLD_COPY, hintFor: THIRD });
  cluster.at(OUTSIDER).disk.delete(KEY);
  const copy = questions.find(({ to }) => to === OUTSIDER);
  assert.ok(copy !== undefined);
  cluster.ask(OUTSIDER, FIRST, copy.request);
  cluster.passEras(4);
  assert.equal(cluster.keepers.length, 3);
});

Deno.test("reaping: the tombstone that a slow repair brings back is not taken", () => {
  const cluster = deleted();
  cluster.passEras(5);
  const repair = { ...OLD_COPY, siblings: TOMBSTONE, purpose: "repair", era: 3 } as const;
  assert.equal(cluster.ask(SECOND, FIRST, repair).status, "stored");
  assert.deepEqual(cluster.keepers, []);
  const value: Siblings = [{ ...OLD[0] as Siblings[number], dot: [`${FIRST}/d1/2.1`, 1] }];
  cluster.ask(SECOND, FIRST, { ...repair, siblings: value });
  assert.deepEqual(cluster.at(SECOND).disk.get(KEY)?.siblings, value);
});

Deno.test("reaping: an owner that missed the drop keeps a tombstone, never a value", () => {
  const cluster = deleted();
  cluster.passEras(3);
  cluster.pass(ERA_MS);
  for (const call of cluster.calls(FIRST, "reap.mark")) cluster.deliver(FIRST, call);
  for (const call of cluster.calls(FIRST, "reap.drop")) {
    if (call.to !== THIRD) cluster.deliver(FIRST, call);
  }
  assert.deepEqual(cluster.keepers, [THIRD]);
  assert.deepEqual(cluster.at(THIRD).disk.get(KEY)?.siblings, TOMBSTONE);
});

Deno.test("reaping: a drop that arrives late leaves what was written since", () => {
  const cluster = deleted();
  cluster.pass(ERA_MS);
  const [question] = cluster.calls(FIRST, "reap.ask");
  assert.ok(question?.request.method === "reap.ask");
  const { keys } = question.request;
  const newer: Siblings = [
    { ...OLD[0] as Siblings[number], dot: [`${FIRST}/d1/1.1`, 3], clock: [[`${FIRST}/d1/1.1`, 2]] },
  ];
  cluster.ask(SECOND, FIRST, { ...OLD_COPY, siblings: newer });
  assert.deepEqual(cluster.ask(SECOND, FIRST, { method: "reap.drop", keys }), { status: "stored" });
  assert.deepEqual(cluster.at(SECOND).disk.get(KEY)?.siblings, newer);
});

Deno.test("reaping: no tombstone goes while its range moves, nor if it has moved in between", () => {
  const planned = afterLeave(replica, FIRST, THIRD, false);
  const moved = afterLeave(replica, FIRST, THIRD, true);
  const tell = (
    cluster: ReapCluster,
    to: readonly NodeId[],
    state: Replica["durableMembership"],
  ) => {
    for (const id of to) cluster.ask(id, SECOND, { method: "membership", state });
  };
  const cluster = deleted();
  tell(cluster, IDS, planned.state());
  cluster.passEras(1);
  assert.deepEqual(cluster.calls(FIRST, "reap.ask"), []);

  // A member that hears of a move after its first answer may have handed an old value on.
  for (const informed of [[SECOND], [FIRST], [OUTSIDER], IDS]) {
    const half = deleted();
    half.passEras(2);
    tell(half, informed, moved.state());
    half.passEras(3);
    assert.ok(half.keepers.includes(SECOND), `${informed} have the new plan`);
  }
});

Deno.test("reaping: a member that has joined in between has to agree as well", () => {
  const cluster = deleted();
  const membership = new Membership(replica.initialConfig, FIRST);
  const member = { id: "n6", url: "http://n6", weight: 1 };
  membership.merge(changeBy({ kind: "join", member }, membership));
  moveRanges(membership);
  // The new member n6 holds an old value, and was not a member when the others were asked.
  cluster.answer = ({ to, request }) => {
    if (to !== member.id) return undefined;
    const refused = request.method === "reap.ask" ? request.keys.map(([key]) => key) : [];
    return { status: "reap", era: 0, rounds: [["", refused]] };
  };
  cluster.passEras(2);
  for (const id of IDS) {
    cluster.ask(id, SECOND, { method: "membership", state: membership.state() });
  }
  cluster.passEras(10);
  assert.equal(cluster.keepers.length, 3);
});

Deno.test("reaping: a range is listed only by nodes that know of its transfer", () => {
  const range = ring.rangeOfKey(KEY);
  const { start, end } = ring.range(range);
  const planned = afterLeave(replica, FIRST, THIRD, false);
  const receiver = planned.ring.steps.find((step) => step.range === range)?.receiver as NodeId;
  const request = { method: "range.keys", start, end, epoch: 1, after: null } as const;
  const cluster = deleted();
  const refused = cluster.ask(THIRD, receiver, request);
  // A sender that does not know of the move would go on agreeing to reap, although the receiver has
  // the old value.
  assert.equal(refused.status === "error" && refused.error.code, "ring-moved");
  cluster.ask(THIRD, FIRST, { method: "membership", state: planned.state() });
  assert.equal(cluster.ask(THIRD, receiver, request).status, "keys");
});

Deno.test("reaping: a clock with many entries is forgotten in the same way, and its actor with it", () => {
  const clock = Array.from(
    { length: KNOBS.pastMax },
    (_, i) => [`${FIRST}/d1/1-${i + 10}.1`, 3] as const,
  );
  const [version] = OLD;
  const long: Siblings = [{ ...version as Siblings[number], clock }];
  const cluster = new ReapCluster({ [FIRST]: long, [SECOND]: long, [THIRD]: long });
  for (const id of cluster.keepers) {
    cluster.at(id).disk.set(KEY, { key: KEY, siblings: long, actor: clock[0]?.[0] as string });
  }
  cluster.passEras(3);
  assert.deepEqual(cluster.at(SECOND).disk.get(KEY)?.siblings, long);
  cluster.passEras(1);
  for (const id of cluster.keepers) {
    assert.deepEqual(cluster.at(id).disk.get(KEY), { key: KEY, siblings: OLD }, id);
  }
  assert.equal(cluster.at(FIRST).replica.stats().counters.reaped, 0);
  const short: Siblings = [{ ...version as Siblings[number], clock: clock.slice(1) }];
  const other = new ReapCluster({ [FIRST]: short, [SECOND]: short, [THIRD]: short });
  other.passEras(4);
  assert.deepEqual([other.at(FIRST).disk.get(KEY)?.siblings, other.carried], [short, []]);
  // An owner that missed the drop learns the short clock by repair, and forgets its actor too.
  cluster.at(SECOND).disk.set(KEY, { key: KEY, siblings: long, actor: clock[0]?.[0] as string });
  cluster.ask(SECOND, FIRST, { ...OLD_COPY, purpose: "repair", era: 3 });
  assert.deepEqual(cluster.at(SECOND).disk.get(KEY), { key: KEY, siblings: OLD });
  // An owner whose version has single dots forgets them too, or the trees would differ for ever.
  const dotted: Siblings = [{ ...version as Siblings[number], dots: [["b", 2]] }];
  cluster.at(SECOND).disk.set(KEY, { key: KEY, siblings: dotted });
  cluster.ask(SECOND, FIRST, { ...OLD_COPY, purpose: "repair", era: 3 });
  assert.deepEqual(cluster.at(SECOND).disk.get(KEY), { key: KEY, siblings: OLD });
});

Deno.test("reaping: a member that does not answer delays it, and then the tombstone goes", () => {
  const error = { code: "overloaded", message: "", definite: true } as const;
  const refused: PeerReply = { status: "error", error };
  const last = IDS.findLast((id) => id !== FIRST);
  for (const method of ["reap.ask", "reap.mark"]) {
    for (
      const [member, failure] of [[OUTSIDER, refused], [last, refused], [OUTSIDER, null]] as const
    ) {
      const cluster = deleted();
      let failures = 0;
      cluster.answer = ({ request, to }) =>
        request.method === method && to === member && ++failures <= 2 ? failure : undefined;
      cluster.passEras(4);
      assert.equal(cluster.keepers.length, 3);
      cluster.passEras(8);
      assert.deepEqual(cluster.keepers, [], `${method} ${member} ${failure?.status}`);
    }
  }
});

Deno.test("reaping: a tombstone stays for its grace time, unless a wrong clock has set it far ahead", () => {
  const goes = (stampUs: number) => {
    const siblings = TOMBSTONE.map((version) => ({ ...version, stampUs }));
    const disks = { [FIRST]: siblings, [SECOND]: siblings, [THIRD]: siblings };
    const cluster = new ReapCluster(disks, { tombstoneGraceMs: 5_000 });
    cluster.passEras(8);
    return cluster.keepers.length === 0;
  };
  const day = 86_400_000_000;
  assert.deepEqual([goes(START), goes(START - 5_000_000), goes(START + day)], [false, true, true]);
});
