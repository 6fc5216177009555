/** Tests which of two entries wins, and that the order of merging does not change the view. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import { clusterConfig } from "../types/config.ts";
import type { MemberStatus } from "../types/ids.ts";
import { Membership } from "./membership.ts";
import type { MembershipState } from "./membership_state.ts";

const config = clusterConfig({ n: 2, partitions: 8 });
const members = ["n1", "n2", "n3"].map((id) => ({ id, url: `http://${id}`, weight: 1, zone: "z" }));
const ring = makeInitialRing(members, config, SeededRandom.from(1));
const fresh = () => new Membership({ config, members, ring }, "n1");

/** Merges the states forwards and backwards, and checks that both orders give the same view. */
function merged(...states: readonly Partial<MembershipState>[]): Membership {
  const none = { members: [], tokens: [], registers: [] };
  const [one, other] = [states, states.toReversed()].map((order) => {
    const membership = fresh();
    for (const state of order) membership.merge({ ...none, ...state });
    return membership;
  }) as [Membership, Membership];
  assert.deepEqual(one.state(), other.state());
  assert.equal(one.version, other.version);
  return one;
}

const entry = (memberStatus: MemberStatus, version: number, url = "http://n2") => ({
  members: [{ member: { ...members[1] as typeof members[number], url }, memberStatus, version }],
});

Deno.test("entries: the later version wins, then the later status, then one of the two", () => {
  assert.equal(merged(entry("leaving", 2), entry("member", 3)).memberStatus("n2"), "member");
  assert.equal(merged(entry("leaving", 2), entry("member", 2)).memberStatus("n2"), "leaving");
  assert.equal(merged(entry("left", 2), entry("removed", 2)).memberStatus("n2"), "removed");
  const both = merged(entry("member", 2, "http://a"), entry("member", 2, "http://b"));
  assert.equal(both.entry("n2")?.member.url, "http://a");
  assert.equal(
    fresh().merge({ ...entry("member", 1, "http://a"), tokens: [], registers: [] }),
    true,
  );
});

Deno.test("entries: a removal wins over later versions that do not know of it", () => {
  const after = (removedData: readonly string[], ...given: Parameters<typeof entry>) => {
    const { members: [made] } = entry(...given);
    return { members: [{ ...made as NonNullable<typeof made>, removedData }] };
  };
  const removed = after(["d1"], "removed", 2);
  // The removed node was cut off, and has meanwhile registered `epochsFrom` and a new directory.
  assert.equal(
    merged(removed, entry("member", 2), entry("member", 3)).memberStatus("n2"),
    "removed",
  );
  const again = after(["d1"], "member", 3);
  assert.equal(merged(removed, entry("member", 4), again).memberStatus("n2"), "member");
  const twice = after(["d1", "d2"], "removed", 4);
  assert.equal(merged(removed, again, twice, entry("left", 5)).memberStatus("n2"), "removed");
});

Deno.test("entries: the first epoch that a node may begin never goes down, whichever entry wins", () => {
  const from = (epochsFrom: number, ...given: Parameters<typeof entry>) => {
    const { members: [made] } = entry(...given);
    return { members: [{ ...made as NonNullable<typeof made>, epochsFrom }] };
  };
  const both = merged(from(401, "member", 2), entry("leaving", 2)).entry("n2");
  assert.deepEqual([both?.memberStatus, both?.epochsFrom], ["leaving", 401]);
  const later = merged(from(801, "member", 2), from(401, "member", 3), entry("leaving", 4));
  assert.deepEqual([later.memberStatus("n2"), later.entry("n2")?.epochsFrom], ["leaving", 801]);
  const same = merged(from(401, "member", 2), from(801, "member", 2)).entry("n2");
  assert.equal(same?.epochsFrom, 801);
});

Deno.test("entries: of two planned owners of a partition the later one wins, then the first by id", () => {
  const index = ring.tokens.findIndex(({ owner }) => owner === "n3");
  const token = ring.tokens[index];
  const given = (owner: string, epoch: number) => ({
    tokens: [{ position: token?.position ?? "", owner, epoch }],
  });
  const [first = "", second = ""] = ["n1", "n2", "n3"].filter((id) => id !== token?.owner);
  const ownerOf = (membership: Membership) => membership.plannedTokens()[index]?.owner;
  assert.equal(ownerOf(merged(given(first, 2), given(second, 3))), second);
  const both = merged(given(second, 2), given(first, 2));
  assert.equal(ownerOf(both), first);
  assert.equal(both.merge({ members: [], registers: [], ...given(first, 2) }), false, "known");
  assert.equal(ownerOf(merged(given(first, 1))), token?.owner, "the initial owner has epoch 1");
  const elsewhere = { position: "f".repeat(32), owner: first, epoch: 9 };
  assert.deepEqual(merged({ tokens: [elsewhere] }).state().tokens, [], "no partition begins there");
});

Deno.test("entries: before any change nothing is filled, and members keep their zones", () => {
  const { start, end } = fresh().ring.range(0);
  assert.equal(fresh().isFilled({ start, end }), false);
  const changed = merged(entry("leaving", 2));
  assert.equal(changed.isFilled({ start, end }), false);
  assert.deepEqual(changed.ring.state.members.map(({ zone }) => zone), ["z", "z"]);
});

Deno.test("entries: the version names all that is known, and the digest leaves out the era", () => {
  const versions = [{}, { era: 1 }, { era: 2 }, entry("leaving", 2)].map((state) => {
    const { version, digest, isInitial } = merged(state);
    return { version, digest, isInitial };
  });
  assert.equal(new Set(versions.map(({ version }) => version)).size, 4);
  assert.equal(versions[0]?.version, "", "nothing has changed");
  assert.deepEqual(versions.map(({ digest }) => digest === ""), [true, true, true, false]);
  assert.deepEqual(versions.map(({ isInitial }) => isInitial), [true, true, true, false]);
});
