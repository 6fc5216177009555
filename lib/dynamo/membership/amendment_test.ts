/** Tests how the tokens are repaired after two concurrent membership changes. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import type { Partitioning } from "../ring/ring_state.ts";
import { clusterConfig } from "../types/config.ts";
import type { MembershipAct } from "../types/membership_plan.ts";
import { Membership } from "./membership.ts";
import { ActError, amendment, draftOf } from "./membership_plan.ts";

const IDS = ["n1", "n2", "n3", "n4", "n5"];
const memberOf = (id: string) => ({ id, url: `http://${id}`, weight: 1, dataId: `d-${id}` });

function cluster(
  partitioning: Partitioning,
  tokensPerNode = 4,
  partitions = 16,
): () => Membership {
  const config = clusterConfig({
    n: 2,
    r: 1,
    w: 1,
    partitions,
    tokensPerNode,
    partitioning,
  });
  const members = IDS.map(memberOf);
  const ring = makeInitialRing(members, config, SeededRandom.from(1));
  return () => new Membership({ config, members, ring }, "n1");
}

function planned(membership: Membership, act: MembershipAct) {
  const around = {
    membership,
    n: 2,
    tokensPerNode: 4,
    quorum: 1,
    isUp: () => act.kind === "leave",
    isRecovering: () => false,
    dataIdOf: () => undefined,
  };
  return draftOf(act, "p", around).change;
}

Deno.test("amendment: partitions that were given to a leaving node go to others, and no other moves", () => {
  const begin = cluster("equal-partitions");
  const merged = begin();
  assert.equal(merged.isSound, true);
  for (const node of ["n2", "n3", "n4"]) merged.merge(planned(begin(), { kind: "leave", node }));
  const stray = merged.orphans().map(({ position }) => position);
  assert.ok(stray.length > 0);
  assert.equal(merged.isSound, false);

  const change = amendment(merged, 4);
  assert.deepEqual(change.tokens.map(({ position }) => position).toSorted(), stray.toSorted());
  assert.deepEqual([change.members, change.registers], [[], []]);
  merged.merge(change);
  assert.deepEqual([merged.isSound, merged.orphans()], [true, []]);
  const held = merged.plannedTokens().filter(({ owner }) => owner === "n1").length;
  assert.equal(held, 8, "both remaining nodes have half of them");
});

Deno.test("amendment: a member whose partitions all went to others gets some", () => {
  const begin = cluster("equal-partitions");
  const merged = begin();
  const taken = begin().plannedTokens().filter(({ owner }) => owner === "n2")
    .map((token) => ({ ...token, owner: "n3", epoch: 2 }));
  merged.merge({ members: [], tokens: taken, registers: [] });
  assert.equal(merged.isSound, false);
  const change = amendment(merged, 4);
  assert.ok(change.tokens.length >= 3 && change.tokens.every(({ owner }) => owner === "n2"));
  merged.merge(change);
  assert.equal(merged.isSound, true);
});

Deno.test("amendment: while one member stays, all tokens are its own or wait for it", () => {
  for (const partitioning of ["equal-partitions", "random-tokens"] as const) {
    const begin = cluster(partitioning, 1);
    const merged = begin();
    for (const node of ["n1", "n2"]) merged.merge(planned(begin(), { kind: "remove", node }));
    for (const node of ["n3", "n4"]) merged.merge(planned(begin(), { kind: "leave", node }));
    const tokens = merged.plannedTokens();
    if (partitioning === "random-tokens") {
      assert.deepEqual(tokens.map(({ owner }) => owner), ["n5"]);
    } else {
      for (const token of merged.state().tokens) assert.ok(tokens.includes(token));
      const change = amendment(merged, 1);
      assert.ok(change.tokens.every(({ owner }) => owner === "n5"));
    }
  }
});

Deno.test("amendment: the last node that leaves has the whole ring, also if it had joined later", () => {
  const merged = cluster("random-tokens")();
  merged.merge(planned(merged, { kind: "join", member: memberOf("x") }));
  const changes = IDS.map((node) => planned(merged, { kind: "remove", node }));
  for (const change of [...changes, planned(merged, { kind: "leave", node: "x" })]) {
    merged.merge(change);
  }
  assert.deepEqual(new Set(merged.plannedTokens().map(({ owner }) => owner)), new Set(["x"]));
});

Deno.test("amendment: a single partition of a node that has left goes to another one", () => {
  const merged = cluster("equal-partitions")();
  merged.merge(planned(merged, { kind: "leave", node: "n2" }));
  const [token] = merged.plannedTokens();
  assert.ok(token !== undefined);
  merged.merge({ members: [], tokens: [{ ...token, owner: "n2", epoch: 9 }], registers: [] });
  const change = amendment(merged, 4);
  assert.deepEqual(change.tokens.map(({ position, epoch }) => [position, epoch]), [
    [token.position, 10],
  ]);
});

Deno.test("amendment: where there are as many partitions as members, each gets one", () => {
  const merged = cluster("equal-partitions", 4, 5)();
  const taken = merged.plannedTokens().filter(({ owner }) => owner === "n2")
    .map((token) => ({ ...token, owner: "n3", epoch: 2 }));
  merged.merge({ members: [], tokens: taken, registers: [] });
  assert.equal(merged.isSound, false);
});

Deno.test("amendment: what was planned for a member that has moved since is outdated", () => {
  const merged = cluster("equal-partitions")();
  const { planVersion } = merged;
  const entry = merged.entry("n2");
  assert.ok(entry !== undefined);
  const member = { ...entry.member, dataId: "d9" };
  merged.merge({ members: [{ ...entry, member, version: 2 }], tokens: [], registers: [] });
  assert.notEqual(merged.planVersion, planVersion);
});

for (const partitioning of ["random-tokens", "random-tokens-equal-partitions"] as const) {
  /** Returns a view in which only x stays. x has replaced a leaving node, which had no tokens. */
  const withTokenlessMember = () => {
    const begin = cluster(partitioning);
    const merged = begin();
    merged.merge(planned(merged, { kind: "leave", node: "n5" }));
    merged.merge(planned(merged, { kind: "replace", node: "n5", member: memberOf("x") }));
    for (const node of IDS.slice(0, 4)) merged.merge(planned(begin(), { kind: "leave", node }));
    return merged;
  };

  Deno.test(`amendment: the only member that stays gets tokens, under ${partitioning}`, () => {
    const merged = withTokenlessMember();
    merged.merge(amendment(merged, 4));
    assert.equal(merged.isSound, true);
    assert.deepEqual(merged.plannedTokens().map(({ owner }) => owner), ["x", "x", "x", "x"]);
  });

  Deno.test(`amendment: a plan that would leave no token waits for it, under ${partitioning}`, () => {
    const merged = withTokenlessMember();
    const remove = { kind: "remove", node: "n1" } as const;
    assert.throws(() => planned(merged, remove), ActError);
    merged.merge(amendment(merged, 4));
    assert.equal(planned(merged, remove).members[0]?.memberStatus, "removed");
  });
}
