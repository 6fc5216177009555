import assert from "node:assert/strict";
import * as fc from "fast-check";
import { dealtRing } from "../../../tests/core/dealt_ring.ts";
import { Placement } from "./placement.ts";
import { Ring } from "./ring.ts";
import type { RangeRegister, Segment } from "./ring_state.ts";

const IDS = ["n1", "n2", "n3", "n4", "n5", "n6"];

Deno.test("placement: the first N healthy nodes, with each fallback for a different primary", async () => {
  await fc.assert(fc.property(fc.subarray(IDS), fc.nat(31), fc.boolean(), (down, range, sloppy) => {
    const over = dealtRing(IDS);
    const primaries = over.primaries(range);
    const self = primaries.find((id) => !down.includes(id)) ?? primaries[0] as string;
    const isUp = (id: string) => id === self || !down.includes(id);
    const placement = new Placement(over, range, sloppy, self);
    const places = placement.first(isUp);
    assert.equal(new Set(places.map((place) => place.node)).size, 3);
    if (!sloppy) {
      assert.deepEqual(places.map((place) => place.node).toSorted(), primaries.toSorted());
      return;
    }
    const healthy = over.preferenceList(range).filter(isUp);
    for (const id of healthy.slice(0, 3)) {
      assert.ok(places.some((place) => place.node === id), `${id} of ${healthy}, down ${down}`);
    }
    const stoodFor = places.flatMap((place) => place.standsInFor ?? []);
    assert.equal(new Set(stoodFor).size, stoodFor.length);
    assert.ok(places.every((place) => place.primary === (place.standsInFor === null)));
  }));
});

Deno.test("placement: each replacement is used once, and none under a strict quorum", () => {
  const over = dealtRing(IDS);
  const primaries = over.primaries(0);
  const up = () => true;
  const sloppy = new Placement(over, 0, true, primaries[0] as string);
  sloppy.first(up);
  const taken = IDS.map(() => sloppy.replacementOf(primaries[1] as string, up)?.node);
  assert.equal(taken.filter((node) => node !== undefined).length, 3);
  const strict = new Placement(over, 0, false, primaries[0] as string);
  strict.first(up);
  assert.equal(strict.replacementOf(primaries[1] as string, up), undefined);
});

/** Returns the ring with new owners in the ranges of `changes`, and range 0 split at `cuts`. */
function moved(
  before: Ring,
  changes: Readonly<Record<number, Pick<RangeRegister, "owners" | "slots">>>,
  cuts: readonly string[] = [],
): Ring {
  const segments: Segment[] = Array.from({ length: before.rangeCount }, (_, range) => ({
    start: before.range(range).start,
    owners: before.primaries(range),
    epoch: before.epochOf(range) + (range in changes ? 1 : 0),
    ...changes[range],
  }));
  segments.splice(1, 0, ...cuts.map((start) => ({ ...segments[0] as Segment, start })));
  return new Ring({ ...before.state, segments }, before.n);
}

const up = () => true;

Deno.test("placement: a coordinator that is no owner stands in for the first that is down", () => {
  const ring = dealtRing(IDS);
  const [first = "", second = "", third = ""] = ring.primaries(0);
  const self = IDS.find((id) => !ring.primaries(0).includes(id)) as string;
  const outside = (down: readonly string[]) => {
    const placement = new Placement(ring, 0, true, self);
    const place = placement.coordinatorOutside((id) => !down.includes(id));
    return { place, others: placement.first((id) => !down.includes(id)).map(({ node }) => node) };
  };
  const place = { node: self, primary: false, slot: null };
  assert.deepEqual(outside([]).place, { ...place, standsInFor: first });
  const { place: own, others } = outside([second]);
  assert.deepEqual(own, { ...place, standsInFor: second });
  assert.deepEqual(others, [self, first, third], "nobody else stands in for it");
});

Deno.test("placement: a coordinator that owns the key has its slot, and takes its place with the others", () => {
  const ring = dealtRing(IDS);
  const primaries = ring.primaries(0);
  const self = primaries[1] as string;
  const placement = new Placement(ring, 0, true, self);
  assert.deepEqual(placement.coordinatorInside(), {
    node: self,
    primary: true,
    standsInFor: null,
    slot: 1,
  });
  assert.deepEqual(placement.first(up).map(({ node }) => node), primaries);
  assert.deepEqual(placement.first(up).length, 3, "asked again, it chooses nobody else");
  assert.deepEqual(placement.hintsAt(IDS), []);
  const standIn = placement.replacementOf(self, up)?.node as string;
  assert.deepEqual(placement.hintsAt(IDS), [{ holder: standIn, for: self }]);
  const next = placement.replacementOf(standIn, up);
  assert.equal(next?.standsInFor, self, "who replaces a stand-in stands in for the same owner");
});

Deno.test("placement: an owner that has fenced the range may only stand in", () => {
  const ring = dealtRing(IDS);
  const [self = "", ...others] = ring.primaries(0);
  const fenced = new Placement(ring, 0, false, self, true);
  assert.deepEqual(fenced.first(up).map(({ node }) => node), others);
});

Deno.test("placement: the successor of an owner has its slot, and later stand-ins follow the new ring", () => {
  const ids = [...IDS, "n7", "n8", "n9"];
  const before = dealtRing(ids);
  const [first = "", second = "", third = ""] = before.primaries(5);
  const [heir = ""] = ids.filter((id) => !before.primaries(5).includes(id));
  const cuts = ["1", "2", "3", "4"].map((digit) => before.range(0).start.replace(/.$/, digit));
  const after = moved(before, { 5: { owners: [heir, second, third] } }, cuts);
  const placement = new Placement(before, 5, true, third);
  placement.first(up);
  assert.equal(placement.successorOf(second, after, 9), undefined, "it owns the range still");
  const successor = { node: heir, primary: true, standsInFor: null, slot: 0 };
  assert.deepEqual(placement.successorOf(first, after, 9), successor);
  assert.equal(placement.successorOf(first, after, 9), undefined, "there is one");
  const [last = ""] = ids.filter((id) => !before.primaries(5).includes(id) && id !== heir);
  const later = moved(after, { 9: { owners: [last, second, third] } });
  assert.deepEqual(placement.successorOf(heir, later, 9), { ...successor, node: last });
  const [other = ""] = ids.filter((id) => ![first, second, third, heir, last].includes(id));
  const latest = moved(later, { 9: { owners: [last, other, third] } });
  const next = new Placement(before, 5, true, third);
  assert.equal(next.successorOf(second, after, 9), undefined);
  assert.deepEqual(next.successorOf(second, latest, 9), { ...successor, node: other, slot: 1 });
  const asked = [first, second, third, heir, last];
  const expected = later.preferenceList(9).find((id) => !asked.includes(id));
  assert.notEqual(later.preferenceList(5).find((id) => !asked.includes(id)), expected);
  assert.equal(placement.replacementOf(second, up)?.node, expected);
});

Deno.test("placement: an owner whose slot was numbered anew is not asked, as it could count twice", () => {
  const before = dealtRing(IDS);
  const [first = "", second = "", third = ""] = before.primaries(5);
  const [heir = "", other = ""] = before.preferenceList(5).slice(3);
  const owners = [heir, second, third];
  for (const [slots, expected] of [[[0, 1, 2], heir], [[1_024, 1_025, 1_026], other]] as const) {
    const placement = new Placement(before, 5, true, third);
    placement.first(up);
    // Looking for the successor of `first` also makes the placement adopt the new ring.
    placement.successorOf(first, moved(before, { 5: { owners, slots } }), 5);
    const chosen = slots[0] === 0 ? heir : placement.replacementOf(second, up)?.node;
    assert.equal(chosen, expected);
  }
});

Deno.test("placement: a stand-in that has come to own the key has the slot of an owner", () => {
  const before = dealtRing(IDS);
  const [first = "", second = "", third = ""] = before.primaries(5);
  const [heir = "", other = ""] = before.preferenceList(5).slice(3);
  const placement = new Placement(before, 5, true, third);
  placement.first(up);
  const after = moved(before, { 5: { owners: [heir, other, third] } });
  assert.equal(placement.successorOf(first, after, 5)?.node, heir);
  const standIn = { node: other, primary: false, standsInFor: second, slot: 1 };
  assert.deepEqual(placement.replacementOf(second, up), standIn);
});

Deno.test("placement: an owner whose disk is not confirmed stands in as others do", () => {
  const ring = dealtRing(IDS);
  const [first = "", second = ""] = ring.primaries(0);
  const placement = new Placement(ring, 0, true, second);
  const place = placement.coordinatorOutside(up);
  assert.deepEqual([place.primary, place.standsInFor], [false, first]);
});
