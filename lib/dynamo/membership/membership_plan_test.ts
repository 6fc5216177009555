// @ts-nocheck -- a plain `deno test` checks types, and these tests have no annotations.
/** Tests the shares and moves that a plan reports, and which nodes get the partitions. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import { Ring } from "../ring/ring.ts";
import { PARTITIONINGS } from "../ring/ring_state.ts";
import { type ClusterConfig, clusterConfig } from "../types/config.ts";
import type { Member } from "../types/ids.ts";
import type { MembershipAct } from "../types/membership_plan.ts";
import { Membership } from "./membership.ts";
import { amendment, draftOf, sharesOf } from "./membership_plan.ts";

const memberOf = (id: string) => ({ id, url: `http://${id}`, weight: 1 });

/** Returns a member with one of two weights, in one of three zones. */
const memberInZone = (i: number) => ({
  ...memberOf(`n${i + 1}`),
  weight: 1 + i % 2,
  zone: `zone-${i % 3}`,
});

function cluster(nodes: number, given: Partial<ClusterConfig>): Membership {
  return clusterOf(Array.from({ length: nodes }, (_, i) => memberOf(`n${i + 1}`)), given);
}

function clusterOf(members: readonly Member[], given: Partial<ClusterConfig>): Membership {
  const config = clusterConfig({ n: 3, tokensPerNode: 8, ...given });
  const ring = makeInitialRing(members, config, SeededRandom.from(1));
  return new Membership({ config, members, ring }, "n1");
}

function draft(membership: Membership, act: MembershipAct, dataId?: string) {
  const around = {
    membership,
    n: 3,
    tokensPerNode: 8,
    quorum: 1,
    isUp: () => act.kind === "leave",
  };
  const others = { isRecovering: () => false, dataIdOf: () => dataId };
  return draftOf(act, "plan", { ...around, ...others });
}

/** Returns how many tokens the node holds, and how many ranges it owns. */
function countsOf(ring: Ring, id: string): readonly [tokens: number, ranges: number] {
  const ranges = Array.from({ length: ring.rangeCount }, (_, range) => ring.primaries(range));
  return [
    ring.state.tokens.filter(({ owner }) => owner === id).length,
    ranges.filter((owners) => owners.includes(id)).length,
  ];
}

/** Returns the fraction of the ring that the node owns. */
function shareOf(ring: Ring, id: string): number {
  return [...ring.ranges].filter((range) => ring.primaries(range).includes(id))
    .reduce((sum, range) => sum + ring.shareOf(range), 0);
}

Deno.test("plan: the moves and the balance that it shows are what comes about", () => {
  const acts: readonly MembershipAct[] = [
    { kind: "join", member: memberInZone(7) },
    { kind: "leave", node: "n2" },
    { kind: "remove", node: "n2" },
    { kind: "replace", node: "n2", member: memberInZone(7) },
  ];
  const assertClose = (one: number | undefined, other: number, message: string) =>
    assert.ok(Math.abs((one ?? NaN) - other) < 1e-9, `${message}: ${one} and ${other}`);
  for (
    const [partitioning, act] of PARTITIONINGS.flatMap((each) =>
      acts.map((act) => [each, act] as const)
    )
  ) {
    const members = Array.from({ length: 6 }, (_, i) => memberInZone(i));
    const membership = clusterOf(members, { partitioning, partitions: 32 });
    const before = membership.ring;
    const { plan: { moves, balance }, change } = draft(membership, act);
    assert.equal(change.tokens.length > 0, partitioning === "equal-partitions");
    membership.merge(change);
    while (membership.ring.steps.length > 0) {
      const { ring } = membership;
      const registers = ring.steps.map((step) => ring.registerAfter(step));
      membership.merge({ members: [], tokens: [], registers });
    }
    const after = membership.ring;
    for (const [ring, shown] of [[before, balance.before], [after, balance.after]] as const) {
      assert.deepEqual(Object.keys(shown).toSorted(), ring.state.members.map(({ id }) => id));
      for (const [id, { tokens, share }] of Object.entries(shown)) {
        assert.equal(tokens, countsOf(ring, id)[0]);
        assertClose(share, shareOf(ring, id), `${partitioning}, ${act.kind}: ${id}`);
      }
    }
    for (const id of [...members, memberInZone(7)].map((member) => member.id)) {
      const moved = (end: "from" | "to") =>
        moves.filter((move) => move[end] === id).reduce((sum, { share }) => sum + share, 0);
      assertClose(moved("to") - moved("from"), shareOf(after, id) - shareOf(before, id), id);
    }
  }
});

Deno.test("plan: the balance has the partitions, ranges and share of every member", () => {
  const membership = cluster(4, { partitions: 4 });
  const { plan, change } = draft(membership, { kind: "join", member: memberOf("n5") });
  const ids = ["n1", "n2", "n3", "n4"];
  assert.deepEqual(Object.keys(plan.balance.before).toSorted(), ids);
  assert.deepEqual(plan.balance.after["n5"], { tokens: 0, ranges: 0, share: 0 });
  for (const id of ids) {
    const { tokens, ranges, share } = plan.balance.before[id] ?? {};
    assert.deepEqual([tokens, ranges], countsOf(membership.ring, id), id);
    assert.equal(share, (ranges ?? 0) / 4);
  }
  assert.equal(change.members[0]?.tokens, undefined, "partitions are no tokens of its own");
});

Deno.test("plan: while there are fewer nodes than N, a newcomer becomes an owner in nobody's place", () => {
  const { plan } = draft(cluster(2, { partitions: 4 }), { kind: "join", member: memberOf("n3") });
  assert.deepEqual(
    plan.moves.map(({ range, from, to, share }) => [range, from, to, share]),
    [0, 1, 2, 3].map((range) => [range, null, "n3", 0.25]),
  );
  const back = draft(cluster(3, { partitions: 4 }), { kind: "leave", node: "n3" }).plan;
  assert.deepEqual(
    back.moves.map(({ range, from, to }) => [range, from, to]),
    [0, 1, 2, 3].map((range) => [range, "n3", null]),
  );
});

Deno.test("plan: the same ring and act give the same plan, at every time and on every member", () => {
  const member = { id: "x", url: "http://x", weight: 1 };
  for (const partitioning of ["equal-partitions", "random-tokens"] as const) {
    for (const act of [{ kind: "join", member }, { kind: "leave", node: "n2" }] as const) {
      const [one, other] = [1, 2].map(() => cluster(8, { partitioning, partitions: 64 }));
      const first = draft(one, act);
      assert.ok(first.plan.moves.length > 0);
      assert.deepEqual(draft(one, act), first);
      assert.deepEqual(draft(other, act), first);
    }
  }
});

Deno.test("plan: nodes that join without knowing of each other each get a share", () => {
  for (const founders of [3, 4, 6, 9]) {
    const membership = cluster(founders, { partitions: 128 });
    const ids = ["x", "y", "z"];
    const changes = ids.map((id) =>
      draft(membership, { kind: "join", member: { id, url: `http://${id}`, weight: 1 } }).change
    );
    for (const change of changes) membership.merge(change);
    const { ring } = membership;
    for (const id of ids) {
      const replicas = [...ring.ranges].filter((range) => ring.planned(range).includes(id)).length;
      assert.ok(replicas >= 0.6 * 3 * 128 / (founders + 3), `${id} has ${replicas}`);
    }
  }
});

Deno.test("plan: a node is replaced by one that is no member yet", () => {
  const membership = cluster(4, {});
  const replace = (id: string) =>
    draft(membership, { kind: "replace", node: "n2", member: memberOf(id) });
  assert.throws(() => replace("n3"), /Cannot let 'n3' join as a node with this id is a member/);
  const { change } = replace("n9");
  assert.deepEqual(change.members.map(({ member, memberStatus }) => [member.id, memberStatus]), [
    ["n2", "removed"],
    ["n9", "member"],
  ]);
  const tokens = membership.plannedTokens().filter(({ owner }) => owner === "n2");
  assert.deepEqual(change.tokens, tokens.map((token) => ({ ...token, owner: "n9", epoch: 2 })));
  assert.throws(
    () => draft(membership, { kind: "remove", node: "x" }),
    /Cannot remove 'x' as it is/,
  );
  assert.throws(() => draft(membership, { kind: "leave", node: "x" }), /Cannot let 'x' leave as/);
});

Deno.test("amendment: under random tokens a member without any draws its own", () => {
  const membership = cluster(4, { partitioning: "random-tokens" });
  const entry = membership.entry("n2");
  assert.ok(entry !== undefined);
  membership.merge({ members: [{ ...entry, version: 5, tokens: [] }], tokens: [], registers: [] });
  assert.equal(membership.isSound, false);
  const change = amendment(membership, 8);
  const [repaired, ...others] = change.members;
  assert.deepEqual([repaired?.member.id, repaired?.version, others], ["n2", 6, []]);
  assert.equal(repaired?.tokens?.length, 8);
  membership.merge(change);
  assert.equal(membership.isSound, true);
});

Deno.test("amendment: with fewer partitions than members, some rightly have none", () => {
  const membership = cluster(4, { partitions: 4 });
  membership.merge(draft(membership, { kind: "join", member: memberOf("n5") }).change);
  assert.equal(membership.isSound, true);
});

Deno.test("plan: a node that is leaving cannot leave or join, and can be removed if it dies", () => {
  const membership = cluster(4, {});
  const leave = { kind: "leave", node: "n2" } as const;
  membership.merge(draft(membership, leave).change);
  assert.throws(() => draft(membership, leave), /as it is leaving already; members are n1, n2, n3/);
  const join = { kind: "join", member: memberOf("n2") } as const;
  assert.throws(() => draft(membership, join), /as a node with this id is leaving already/);
  const { change } = draft(membership, { kind: "remove", node: "n2" });
  assert.equal(change.members[0]?.memberStatus, "removed");
  membership.merge(change);
  const again = { kind: "remove", node: "n2" } as const;
  assert.throws(() => draft(membership, again), /as it is removed; members are n1, n3, n4/);
});

Deno.test("plan: a removal names every data directory that the node was known with, once", () => {
  const removedData = (known: string | undefined, heard: string | undefined) => {
    const member = known === undefined ? memberOf("n2") : { ...memberOf("n2"), dataId: known };
    const membership = clusterOf([memberOf("n1"), member, memberOf("n3"), memberOf("n4")], {});
    const { change } = draft(membership, { kind: "remove", node: "n2" }, heard);
    return change.members[0]?.removedData;
  };
  assert.deepEqual(removedData("d1", "d1"), ["d1"]);
  assert.deepEqual(removedData("d1", "d2"), ["d1", "d2"]);
  assert.deepEqual(removedData("d1", undefined), ["d1"]);
  assert.deepEqual(removedData(undefined, undefined), ["unknown"]);
});

Deno.test("plan: a removal that names no new directory wins over later changes of the node", () => {
  const membership = clusterOf(["n1", "n2", "n3", "n4"].map((id) => memberOf(id)), {});
  for (const time of ["first", "second"]) {
    const known = membership.entry("n2");
    assert.ok(known !== undefined);
    membership.merge(draft(membership, { kind: "remove", node: "n2" }).change);
    const unaware = { ...known, version: known.version + 2 };
    membership.merge({ members: [unaware], tokens: [], registers: [] });
    assert.equal(membership.memberStatus("n2"), "removed", `the ${time} removal`);
    membership.merge(draft(membership, { kind: "join", member: memberOf("n2") }).change);
    assert.equal(membership.memberStatus("n2"), "member", "a join that knows of the removal wins");
  }
});

Deno.test("plan: a member has its share even if every object has a property of that name", () => {
  const { ring } = clusterOf(["n1", "n2", "constructor"].map(memberOf), {});
  assert.deepEqual(Object.values(sharesOf(ring)).map(({ share }) => share), [1, 1, 1]);
});
