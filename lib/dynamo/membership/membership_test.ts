import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import type { LocalMark } from "../ring/ring_state.ts";
import type { OwnerStep, Ring } from "../ring/ring.ts";
import { type Partitioning, PARTITIONINGS } from "../ring/ring_state.ts";
import { clusterConfig } from "../types/config.ts";
import type { Member } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";
import type { MembershipAct } from "../types/membership_plan.ts";
import { Membership } from "./membership.ts";
import {
  ActError,
  type Draft,
  draftOf,
  FORMER_MEMBERS_MAX,
  REMOVALS_MAX,
} from "./membership_plan.ts";
import type { MembershipState } from "./membership_state.ts";
import { joinableGroups, joiningRegisters } from "./range_joining.ts";

const memberOf = (id: string): Member => ({ id, url: `http://${id}`, weight: 1 });

function initialConfigOf(
  nodes: number,
  partitioning: Partitioning = "equal-partitions",
): InitialClusterConfig {
  const config = clusterConfig({ n: 3, partitioning, partitions: 64, tokensPerNode: 8 });
  const members = Array.from({ length: nodes }, (_, i) => memberOf(`n${i + 1}`));
  const ring = makeInitialRing(members, config, SeededRandom.from(1));
  return { config, members, ring };
}

function draft(
  membership: Membership,
  act: MembershipAct,
  { up = [], dataId, quorum = 2 }: {
    readonly up?: readonly string[];
    readonly dataId?: string;
    readonly quorum?: number;
  } = {},
): Draft {
  const around = {
    membership,
    n: 3,
    tokensPerNode: 8,
    quorum,
    isUp: (node: string) => up.includes(node),
    isRecovering: () => false,
    dataIdOf: () => dataId,
  };
  return draftOf(act, "plan", around);
}

/** Makes all planned steps, as the register writers would, and returns the number of steps. */
function settle(membership: Membership): number {
  let made = 0;
  while (membership.ring.steps.length > 0) {
    const { ring } = membership;
    const registers = ring.steps.map((step) => {
      requireSlotsKept(ring, step);
      return ring.registerAfter(step);
    });
    membership.merge({ members: [], tokens: [], registers });
    made += registers.length;
    assert.ok(made < 10_000, "the steps must end");
  }
  return made;
}

/** Joins ranges, as their register writers do. */
function join(membership: Membership): void {
  const { ring } = membership;
  const nextEpoch = (range: number) => ring.epochOf(range) + 1;
  const registers = joinableGroups(ring).flatMap((group) =>
    joiningRegisters(ring, group, nextEpoch)
  );
  membership.merge({ members: [], tokens: [], registers });
}

/** Asserts that each remaining owner keeps its slot, and that a receiver gets the sender's slot. */
function requireSlotsKept(ring: Ring, step: OwnerStep): void {
  const { range, sender, receiver } = step;
  const { owners, slots = owners.map((_, slot) => slot) } = ring.registerAfter(step);
  assert.equal(new Set(slots).size, owners.length, "slots are distinct");
  for (const [i, owner] of owners.entries()) {
    const former = owner === receiver && sender !== null ? sender : owner;
    const slot = ring.slotOf(range, former);
    if (slot !== undefined) assert.equal(slots[i], slot, `${owner} in ${owners}`);
  }
}

function partitionsOf(membership: Membership): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { owner } of membership.plannedTokens()) counts[owner] = (counts[owner] ?? 0) + 1;
  return counts;
}

Deno.test("membership: a join moves one owner at a time, and ends with N distinct owners everywhere", () => {
  for (const partitioning of PARTITIONINGS) {
    const membership = new Membership(initialConfigOf(5, partitioning), "n1");
    const { plan, change } = draft(membership, { kind: "join", member: memberOf("n6") });
    assert.ok(plan.moves.length > 0);
    assert.ok(plan.moves.every((move) => move.from !== move.to));
    membership.merge(change);
    assert.deepEqual(membership.peers, ["n2", "n3", "n4", "n5", "n6"]);
    assert.ok(settle(membership) > 0);
    const { ring } = membership;
    for (let range = 0; range < ring.rangeCount; range++) {
      assert.equal(new Set(ring.primaries(range)).size, 3);
      assert.deepEqual(ring.primaries(range), ring.planned(range));
    }
  }
});

Deno.test("membership: the nodes' replicas are even after a join and after a leave", () => {
  for (let nodes = 3; nodes <= 9; nodes++) {
    const membership = new Membership(initialConfigOf(nodes), "n1");
    const even = () => {
      const { ring } = membership;
      const counts = ring.state.members.map(({ id }) => ring.rangesOf(id).length);
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 3, `${counts}`);
    };
    membership.merge(draft(membership, { kind: "join", member: memberOf("x") }).change);
    settle(membership);
    even();
    membership.merge(draft(membership, { kind: "leave", node: "n2" }).change);
    settle(membership);
    even();
    assert.equal(partitionsOf(membership).n2, undefined);
  }
});

Deno.test("membership: concurrent changes converge, whatever order nodes learn of them", () => {
  for (const partitioning of PARTITIONINGS) {
    const initialConfig = initialConfigOf(5, partitioning);
    const fresh = () => new Membership(initialConfig, "n1");
    const acts: MembershipAct[] = [
      { kind: "join", member: memberOf("x") },
      { kind: "join", member: memberOf("y") },
      { kind: "leave", node: "n2" },
    ];
    const changes = acts.map((act) => draft(fresh(), act).change);
    const views = [[0, 1, 2], [2, 1, 0], [1, 0, 2, 1]].map((order) => {
      const view = fresh();
      for (const i of order) view.merge(changes[i] as MembershipState);
      return view;
    });
    assert.equal(new Set(views.map((view) => view.version)).size, 1, partitioning);
    assert.equal(new Set(views.map((view) => view.ring.version)).size, 1, partitioning);
  }
});

Deno.test("membership: the saved document restores the same membership", () => {
  const initialConfig = initialConfigOf(4);
  const membership = new Membership(initialConfig, "n1");
  membership.merge(draft(membership, { kind: "join", member: memberOf("x") }).change);
  const [step] = membership.ring.steps;
  const { start, end } = membership.ring.range(step?.range ?? 0);
  membership.mark({ start, end, epoch: 1, mark: "fenced" });
  const document = JSON.parse(JSON.stringify(membership.document()));
  const again = new Membership(initialConfig, "n1", document);
  assert.equal(again.version, membership.version);
  assert.ok(again.isFenced(step?.range ?? 0));
  assert.deepEqual(again.document(), membership.document());
});

Deno.test("plans: impossible changes are refused with a reason", () => {
  const membership = new Membership(initialConfigOf(3), "n1");
  const refused = (act: MembershipAct, why: RegExp, options = {}) =>
    assert.throws(
      () => draft(membership, act, options),
      (error) => error instanceof ActError && why.test(error.message),
    );
  refused({ kind: "join", member: memberOf("n2") }, /this id is a member already, at http:\/\/n2/);
  refused(
    { kind: "join", member: { ...memberOf("x"), url: "http://n2" } },
    /'n2' has that address/,
  );
  refused({ kind: "leave", node: "x" }, /no member; members are n1, n2, n3/);
  refused({ kind: "remove", node: "n2" }, /it is alive: let it leave/, { up: ["n2"] });
  refused({ kind: "leave", node: "n2" }, /requests need 3 nodes and 2 would be left/, {
    quorum: 3,
  });
  membership.merge(draft(membership, { kind: "remove", node: "n2" }, { dataId: "d1" }).change);
  refused({ kind: "remove", node: "n2" }, /it is removed/);
  const back = { kind: "join", member: memberOf("n2"), dataId: "d1" } as const;
  refused(back, /the data that it was removed with/);
  refused({ ...back, dataId: "d2", condition: "whole" }, /the data that it was removed with/);
  settle(membership);
  const { plan } = draft(membership, { ...back, dataId: "d2" });
  assert.equal(
    plan.moves.length,
    64,
    "with three nodes and N=3 it becomes an owner of every range",
  );
  assert.ok((plan.balance.after.n2?.tokens ?? 0) >= 21);
});

Deno.test("plans: the last owner of data cannot be removed", () => {
  const membership = new Membership(initialConfigOf(3), "n1");
  for (const node of ["n2", "n3"]) {
    membership.merge(draft(membership, { kind: "remove", node }, { quorum: 1 }).change);
  }
  membership.merge(draft(membership, { kind: "join", member: memberOf("x") }).change);
  assert.throws(
    () => draft(membership, { kind: "remove", node: "n1" }, { quorum: 1 }),
    /last owner of the data in 64 ranges/,
  );
});

Deno.test("membership: if all members leave at once, one remains", () => {
  for (const partitioning of PARTITIONINGS) {
    const initialConfig = initialConfigOf(2, partitioning);
    const changes = ["n1", "n2"].map((node) =>
      draft(new Membership(initialConfig, "n1"), { kind: "leave", node }, { quorum: 1 }).change
    );
    const membership = new Membership(initialConfig, "n1");
    for (const change of changes) membership.merge(change);
    settle(membership);
    assert.ok(membership.plannedTokens().length > 0);
    assert.ok(membership.ring.primaries(0).length > 0);
    assert.equal(membership.isSound, true, "nobody is left to put anything right");
  }
});

Deno.test("membership: if some members leave and all others are removed at once, the leaving ones own everything", () => {
  for (const partitioning of PARTITIONINGS) {
    const initialConfig = initialConfigOf(3, partitioning);
    const acts: MembershipAct[] = [
      { kind: "remove", node: "n1" },
      { kind: "leave", node: "n2" },
      { kind: "leave", node: "n3" },
    ];
    const membership = new Membership(initialConfig, "n1");
    for (const act of acts) {
      membership.merge(draft(new Membership(initialConfig, "n1"), act).change);
    }
    assert.deepEqual(membership.staying(), []);
    settle(membership);
    const { ring } = membership;
    for (let range = 0; range < ring.rangeCount; range++) {
      const owners = ring.primaries(range);
      assert.ok(owners.length > 0 && !owners.includes("n1"), `${partitioning}: ${owners}`);
    }
  }
});

Deno.test("membership: a new data directory of an initial member does not fix its URL", () => {
  const initialConfig = initialConfigOf(3);
  const before = new Membership(initialConfig, "n1");
  const known = before.entry("n2");
  assert.ok(known !== undefined && before.isAsInitial("n2"));
  const entry = {
    ...known,
    member: { ...known.member, dataId: "d2" },
    version: 2,
    asInitial: true,
  } as const;
  before.merge({ members: [entry], tokens: [], registers: [] });
  // The node restarts at another URL, which that start's initial configuration names.
  const moved = initialConfig.members.map((member) => ({ ...member, url: `${member.url}:81` }));
  const after = new Membership({ ...initialConfig, members: moved }, "n1", before.document());
  assert.deepEqual(after.entry("n2")?.member, {
    ...memberOf("n2"),
    url: "http://n2:81",
    dataId: "d2",
  });
  assert.ok(after.isAsInitial("n2"));
  assert.equal(after.version, before.version, "both have the same membership");
  assert.equal(after.merge(before.state()), false, "merging changes nothing");
});

Deno.test("membership: ranges, tokens and registers follow the members, not the changes there were", () => {
  for (const partitioning of PARTITIONINGS) {
    const initialConfig = initialConfigOf(5, partitioning);
    const membership = new Membership(initialConfig, "n1");
    const before = membership.ring.rangeCount;
    const known: MembershipState[] = [];
    // Each newcomer stays while the next one joins, so the ranges get many different histories.
    for (let i = 0; i < 40; i++) {
      const change = (act: MembershipAct) => {
        membership.merge(draft(membership, act).change);
        settle(membership);
        join(membership);
        known.push(membership.state());
      };
      change({ kind: "join", member: memberOf(`x${i}`) });
      change({ kind: "leave", node: i === 0 ? "n2" : `x${i - 1}` });
      assert.equal(membership.ring.rangeCount, before, `${partitioning}, after ${i + 1} rounds`);
    }
    const { registers, tokens } = membership.state();
    assert.ok(registers.length <= before && tokens.length <= before);
    // A node that hears of all these changes late, and in reverse order, ends with the same view.
    const late = new Membership(initialConfig, "n3");
    for (const state of [...known].reverse()) late.merge(state);
    for (const state of known) assert.equal(late.merge(state), false, "nothing old is news");
    assert.equal(late.version, membership.version);
    assert.equal(late.ring.version, membership.ring.version);
    assert.equal(late.ring.grid, membership.ring.grid);
  }
});

Deno.test("membership: all parts of a range are joined together, and no part by itself", () => {
  const membership = new Membership(initialConfigOf(5, "random-tokens"), "n1");
  const { start, end } = membership.ring.range(0);
  const owners = membership.ring.primaries(0);
  const cuts = ["fffe", "ffff"].map((digits) => start.replace(/^(.{8}).{4}/, `$1${digits}`));
  const registers = [start, ...cuts].map((from, i) => (
    { start: from, end: cuts[i] ?? end, owners, epoch: 2 + i }
  ));
  membership.merge({ members: [], tokens: [], registers });
  assert.deepEqual(joinableGroups(membership.ring), [[0, 1, 2]]);
  membership.ring.isBoundary = () => assert.fail("a ring is searched only once");
  assert.deepEqual(joinableGroups(membership.ring), [[0, 1, 2]]);
});

Deno.test("membership: joined ranges with different slots are numbered anew", () => {
  const membership = new Membership(initialConfigOf(5, "random-tokens"), "n1");
  const [range = 0] = Array.from({ length: membership.ring.rangeCount }, (_, i) => i);
  const { start, end } = membership.ring.range(range);
  const owners = membership.ring.primaries(range);
  const middle = start.replace(/^(.{8}).{4}/, "$1ffff");
  const registers = [
    { start, end: middle, owners, epoch: 4 },
    { start: middle, end, owners, epoch: 7, slots: [2, 0, 1] },
  ];
  membership.merge({ members: [], tokens: [], registers });
  assert.deepEqual(joinableGroups(membership.ring), [[range, range + 1]]);
  const [joined] = joiningRegisters(
    membership.ring,
    [range, range + 1],
    (part) => part === range ? 5 : 8,
  );
  assert.deepEqual(joined, { start, end, owners, epoch: 8, slots: [1024, 1025, 1026] });
  join(membership);
  assert.deepEqual(membership.ring.register(range), joined);
  assert.deepEqual(joinableGroups(membership.ring), []);
  membership.merge({
    members: [],
    tokens: [],
    registers: [{ start, end: middle, owners, epoch: 9 }],
  });
  join(membership);
  assert.deepEqual(membership.ring.slots(range), [2048, 2049, 2050], "no slot is used again");
});

Deno.test("plans: the memory of former members has a limit, and their ids can be used again", () => {
  const membership = new Membership(initialConfigOf(5), "n1");
  const former = Array.from({ length: FORMER_MEMBERS_MAX }, (_, i) => ({
    member: memberOf(`x${i}`),
    memberStatus: "left" as const,
    version: 3,
  }));
  membership.merge({ members: former, tokens: [], registers: [] });
  const join = (id: string) => draft(membership, { kind: "join", member: memberOf(id) });
  assert.throws(() => join("new"), /1000 former members.*give it the id of one, such as 'x999'/);
  assert.equal(join("x7").change.members[0]?.version, 4);
  const removedData = Array.from({ length: REMOVALS_MAX }, (_, i) => `d${i}`);
  const removed = { member: memberOf("x7"), memberStatus: "removed" as const, version: 40 };
  membership.merge({ members: [{ ...removed, removedData }], tokens: [], registers: [] });
  assert.throws(() => join("x7"), /removed 16 times.*give it another id/);
});

Deno.test("membership: a fence holds at once, and is saved when the changes under way have ended", () => {
  const membership = new Membership(initialConfigOf(4), "n1");
  const [mark, other, third] = [0, 2, 3].map((range) => {
    const { start, end } = membership.ring.range(range);
    return { start, end, epoch: 1, mark: "fenced" } as const;
  }) as [LocalMark, LocalMark, LocalMark];
  const saved = () => membership.document().marks;
  membership.fence(mark);
  assert.ok(membership.isFenced(0));
  assert.deepEqual(saved(), []);
  membership.mark(mark);
  assert.deepEqual(saved(), [mark]);
  membership.fence(other);
  membership.fence(third);
  assert.deepEqual([0, 1, 2, 3].map((range) => membership.isFenced(range)), [
    true,
    false,
    true,
    true,
  ]);
  assert.deepEqual(saved(), [mark], "each waits for itself");
  membership.mark(third);
  assert.deepEqual(saved(), [mark, third]);
});

Deno.test("membership: a fence is saved although one of a larger range there still waits", () => {
  const membership = new Membership(initialConfigOf(4), "n1");
  const { start, end } = membership.ring.range(1);
  const { end: farther } = membership.ring.range(2);
  const larger = { start, end: farther, epoch: 1, mark: "fenced" } as const;
  const smaller = { ...larger, end };
  const saved = () => membership.document().marks;
  membership.fence(larger);
  membership.fence(smaller);
  membership.mark(smaller);
  assert.deepEqual(saved(), [smaller]);
  membership.fence(larger);
  assert.deepEqual(saved(), [smaller], "it may have been promised");
  membership.mark(larger);
  assert.deepEqual(saved().map((mark) => mark.start), [start, end]);
});
