import assert from "node:assert/strict";
import * as fc from "fast-check";
import { isWithin, Ownership, registersOf, requireSuccession } from "./ownership.ts";
import { boundaryOf } from "./position.ts";
import type { RangeRegister, Segment } from "./ring_state.ts";

const PARTS = 8;
const at = (part: number) => boundaryOf(part % PARTS, PARTS);
const initial = (): Segment[] =>
  [0, 2, 5].map((part) => ({ start: at(part), owners: ["a", "b"], epoch: 1 }));

const registers: fc.Arbitrary<RangeRegister> = fc.record({
  start: fc.nat(PARTS - 1).map(at),
  end: fc.nat(PARTS - 1).map(at),
  owners: fc.constantFrom(["a", "b"], ["a", "c"], ["b", "d"], ["c", "d"]),
  epoch: fc.integer({ min: 1, max: 4 }),
});

/** Describes the owners and epoch at each eighth of the ring, wherever the segments are cut. */
function pointwise(ownership: Ownership): string[] {
  return Array.from({ length: PARTS }, (_, part) => {
    const { list } = ownership;
    const segment = list.findLast(({ start }) => start <= at(part)) ?? list.at(-1) as Segment;
    return `${segment.owners}@${segment.epoch}`;
  });
}

Deno.test("ownership: merging is independent of order and repetition", async () => {
  await fc.assert(fc.property(fc.array(registers, { maxLength: 8 }), fc.nat(), (news, turn) => {
    const one = new Ownership(initial(), "a");
    const other = new Ownership(initial(), "b");
    for (const each of news) one.merge(each);
    const shift = news.length === 0 ? 0 : turn % news.length;
    for (const each of [...news.slice(shift), ...news.slice(0, shift), ...news]) other.merge(each);
    assert.deepEqual(pointwise(one), pointwise(other));
    // A third node reaches the same view from the registers that the first node would send.
    const third = new Ownership(initial(), "c");
    for (const each of registersOf(one.ranges())) third.merge(each);
    assert.deepEqual(
      pointwise(third).filter((point) => !point.endsWith("@1")),
      pointwise(one).filter((point) => !point.endsWith("@1")),
    );
  }));
});

Deno.test("ownership: at every point the highest epoch wins, then the lower owner ids", async () => {
  await fc.assert(fc.property(fc.array(registers, { maxLength: 8 }), (news) => {
    const ownership = new Ownership(initial(), "a");
    for (const each of news) ownership.merge(each);
    pointwise(ownership).forEach((found, part) => {
      const said = [
        { owners: ["a", "b"], epoch: 1 },
        ...news.filter(({ start, end }) => isWithin(at(part), start, end)),
      ];
      const epoch = Math.max(...said.map((each) => each.epoch));
      const owners = said.filter((each) => each.epoch === epoch)
        .map((each) => each.owners.join()).toSorted()[0];
      assert.equal(found, `${owners}@${epoch}`);
    });
  }));
});

Deno.test("ownership: a fence holds only for its epoch, also after a split", () => {
  const ownership = new Ownership(initial(), "a");
  ownership.mark({ start: at(2), end: at(5), epoch: 1, mark: "fenced" });
  ownership.split(at(3));
  const fenced = () =>
    ownership.list.filter((segment) => segment.fenced === true).map(({ start }) => start);
  assert.deepEqual(fenced(), [at(2), at(3)]);
  ownership.merge({ start: at(2), end: at(3), owners: ["b", "c"], epoch: 2 });
  assert.deepEqual(fenced(), [at(3)]);
  ownership.mark({ start: at(5), end: at(0), epoch: 7, mark: "fenced" });
  assert.deepEqual(fenced(), [at(3)], "a mark of another epoch is ignored");
});

Deno.test("ownership: a range is filled only as long as the node owns it", () => {
  const ownership = new Ownership(initial(), "c");
  const place = { start: at(2), end: at(5) };
  ownership.mark({ ...place, epoch: 1, mark: "filled" });
  ownership.merge({ ...place, owners: ["a", "c"], epoch: 2 });
  assert.equal(ownership.list[1]?.filled, true);
  ownership.merge({ ...place, owners: ["c", "d"], epoch: 4 });
  assert.equal(ownership.list[1]?.filled, true, "it may learn of later changes first");
  ownership.merge({ ...place, owners: ["a", "d"], epoch: 5 });
  ownership.merge({ ...place, owners: ["a", "c"], epoch: 6 });
  assert.equal(ownership.list[1]?.filled, undefined);
});

Deno.test("ownership: no register from a peer violates the rules of succession", async () => {
  const marks = fc.record({
    part: fc.constantFrom(0, 2, 5),
    epoch: fc.integer({ min: 1, max: 4 }),
  });
  const merges = fc.array(fc.tuple(registers, marks), { maxLength: 8 });
  await fc.assert(fc.property(merges, (all) => {
    const ownership = new Ownership(initial(), "a");
    for (const [register, { part, epoch }] of all) {
      const before = [...ownership.list];
      ownership.mark({ start: at(part), end: at(part + 1), epoch, mark: "fenced" });
      ownership.merge(register);
      requireSuccession(before, ownership.list);
    }
  }));
});

Deno.test("ownership: a fence lasts as long as its epoch, even if the owners change", () => {
  const ownership = new Ownership(initial(), "a");
  const range = { start: at(0), end: at(2) };
  ownership.mark({ ...range, epoch: 1, mark: "fenced" });
  assert.ok(
    ownership.merge({ ...range, owners: ["a", "a2"], epoch: 1 }),
    "the lower owner ids win",
  );
  assert.deepEqual(ownership.list[0]?.fenced, true);
  assert.ok(ownership.merge({ ...range, owners: ["c"], epoch: 2 }));
  assert.deepEqual(ownership.list[0]?.fenced, undefined);
});

Deno.test("ownership: the error names the violated rule of succession", () => {
  const [first, second, third] = initial() as [Segment, Segment, Segment];
  const all = [first, second, third];
  const throwsFor = (after: readonly Segment[], before = all) =>
    assert.throws.bind(null, () => requireSuccession(before, after));
  throwsFor([second, first, third])(/segments are sorted/);
  throwsFor([first, third], [first, { ...second, epoch: 2 }, third])(/epoch of a range never/);
  throwsFor(all, [{ ...first, epoch: 2 }, second, third])(/the epoch of a range never goes down/);
  throwsFor(all, [{ ...first, fenced: true }, second, third])(/only a higher epoch lifts a fence/);
  const last = { ...third, start: at(7) };
  const above = ({ epoch, ...segment }: Segment): Segment => ({ ...segment, epoch: epoch + 1 });
  throwsFor([{ ...last, start: at(1) }, second, third, above(last)], [second, third, above(last)])(
    /the epoch of a range never goes down/,
  );
  throwsFor([second, above(third), last], [above({ ...first, start: at(1) }), second, third])(
    /the epoch of a range never goes down/,
  );
  throwsFor([above(first), second], [above(first)])(/the epoch of a range never goes down/);
  requireSuccession(all, [first, { ...first, start: at(1) }, second, third]);
  requireSuccession([second, third], [{ ...third, start: at(1) }, second, third]);
});

Deno.test("ownership: a range starts only at a boundary, or where its register differs", () => {
  const ownership = new Ownership(initial(), "a");
  const starts = () => ownership.ranges().map(({ start }) => start);
  ownership.cutAt(new Set([at(0), at(2), at(5), at(6)]));
  assert.deepEqual(starts(), [at(0), at(2), at(5), at(6)]);
  ownership.merge({ start: at(3), end: at(4), owners: ["a", "c"], epoch: 2 });
  ownership.cutAt(new Set([at(2)]));
  ownership.tidy();
  assert.deepEqual(starts(), [at(2), at(3), at(4)], "the last one runs over the top of the circle");
  ownership.merge({ start: at(2), end: at(2), owners: ["a", "b"], epoch: 3 });
  ownership.tidy();
  assert.deepEqual(starts(), [at(2)]);
  assert.equal(ownership.merge({ start: at(3), end: at(4), owners: ["a", "c"], epoch: 2 }), false);
  ownership.tidy();
  assert.deepEqual(starts(), [at(2)], "an old register does not bring a boundary back");
});

Deno.test("ownership: an interval has its start and not its end, and equal ends are the circle", () => {
  const within = (from: number, to: number) =>
    [0, 1, 2, 3, 7].filter((part) => isWithin(at(part), at(from), at(to)));
  assert.deepEqual(within(1, 3), [1, 2]);
  assert.deepEqual(within(7, 2), [0, 1, 7]);
  assert.deepEqual(within(3, 3), [0, 1, 2, 3, 7]);
});

Deno.test("ownership: the marks as they are saved, and the segments of an interval", () => {
  const ownership = new Ownership(initial().slice(1), "a");
  ownership.split(at(0));
  const starts = (segments: readonly Segment[]) => segments.map(({ start }) => start);
  assert.deepEqual(starts(ownership.list), [at(0), at(2), at(5)]);
  ownership.split(at(7));
  ownership.split(at(7));
  assert.deepEqual(starts(ownership.list), [at(0), at(2), at(5), at(7)]);

  ownership.mark({ start: at(2), end: at(5), epoch: 1, mark: "filled" });
  ownership.mark({ start: at(2), end: at(5), epoch: 1, mark: "fenced" });
  ownership.mark({ start: at(7), end: at(0), epoch: 1, mark: "fenced" });
  const place = { start: at(2), end: at(5), epoch: 1 };
  assert.deepEqual(ownership.marks(), [
    { ...place, mark: "fenced" },
    { ...place, mark: "filled" },
    { start: at(7), end: at(0), epoch: 1, mark: "fenced" },
  ]);

  const inside = (from: number, to: number) =>
    starts(ownership.segmentsIn({ start: at(from), end: at(to) }));
  assert.deepEqual(inside(3, 6), [at(2), at(5)]);
  assert.deepEqual(inside(2, 5), [at(2)]);
  assert.deepEqual(inside(6, 1), [at(5), at(0), at(7)]);
});

Deno.test("ownership: a register that has not changed is the same object, and the first ones are not sent", () => {
  const ranges = initial().map((segment, i) => i === 2 ? { ...segment, epoch: 3 } : segment);
  const [register, ...others] = registersOf(ranges);
  assert.deepEqual(register, { start: at(5), end: at(0), owners: ["a", "b"], epoch: 3 });
  assert.deepEqual(others, []);
  assert.equal(registersOf(ranges)[0], register);
  assert.deepEqual(registersOf(ranges.slice(1))[0], { ...register, end: at(2) });
});

Deno.test("ownership: of registers that differ only in their slots, the lower slots win everywhere", () => {
  const range = { start: at(0), end: at(2), owners: ["a", "b"], epoch: 2 };
  const slotted = (slots?: readonly number[]) => slots === undefined ? range : { ...range, slots };
  const after = (...slots: (readonly number[] | undefined)[]) => {
    const ownership = new Ownership(initial(), "a");
    const news = slots.map((each) => ownership.merge(slotted(each)));
    return [ownership.list[0]?.slots, news];
  };
  assert.deepEqual(after([1, 0], [1, 2]), [[1, 0], [true, false]]);
  assert.deepEqual(after([1, 2], [1, 0]), [[1, 0], [true, true]]);
  assert.deepEqual(after([1, 0], undefined), [undefined, [true, true]]);
  assert.deepEqual(after(undefined, [1, 0]), [undefined, [true, false]]);
  assert.deepEqual(after([1, 0], [1, 0]), [[1, 0], [true, false]], "the same again is no news");
});

Deno.test("ownership: that a range was filled is forgotten once the node owns it", () => {
  for (const [self, filled] of [["a", undefined], ["c", true]] as const) {
    const ownership = new Ownership(initial(), self);
    ownership.cutAt(new Set([at(0), at(2), at(5)]));
    ownership.mark({ start: at(2), end: at(5), epoch: 1, mark: "filled" });
    ownership.tidy();
    assert.equal(ownership.list[1]?.filled, filled, self);
    const [first, second] = ownership.ranges();
    assert.equal(first, ownership.list[0], "what has no marks is the same object");
    assert.deepEqual(second, { start: at(2), owners: ["a", "b"], epoch: 1 });
  }
});

Deno.test("ownership: two ranges become one where nothing separates them", () => {
  const ownership = new Ownership(initial().slice(0, 2), "a");
  ownership.cutAt(new Set([at(2)]));
  assert.deepEqual(ownership.ranges().map(({ start }) => start), [at(2)]);
});

Deno.test("ownership: a part of a range can be marked, also over the top of the circle", () => {
  const ownership = new Ownership(initial().slice(1), "a");
  const marked = [{ start: at(3), end: at(4) }, { start: at(7), end: at(1) }];
  for (const place of marked) ownership.mark({ ...place, epoch: 1, mark: "fenced" });
  assert.deepEqual(ownership.marks().map(({ start, end }) => ({ start, end })), marked);
});
