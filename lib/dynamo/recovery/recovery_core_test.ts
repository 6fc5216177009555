/** For which ranges a recovering disk is complete, and which peers it waits for. */
import assert from "node:assert/strict";
import { dealtRing } from "../../../tests/dealt_ring.ts";
import { Ring } from "../ring/ring.ts";
import { RecoveryCore } from "./recovery_core.ts";

const IDS = ["n1", "n2", "n3", "n4", "n5"];
const BOOT = { self: "n1", dataId: "d1", incarnation: 1, bootNumber: 0, writes: 0 };
const none = () => false;

function ownRanges(over: Ring): number[] {
  return Array.from({ length: over.rangeCount }, (_, range) => range)
    .filter((range) => over.primaries(range).includes("n1"));
}

function replaced(over: Ring): RecoveryCore {
  const recovery = new RecoveryCore("n1", BOOT);
  recovery.begin("replaced", over, none);
  recovery.onReport("membership");
  return recovery;
}

function goesUnanswered(recovery: RecoveryCore): void {
  recovery.onRound({ kind: "begin", endsAt: 1 });
  recovery.onRound({ kind: "end-unanswered" });
}

/** The ring with one range's owners changed. */
function withOwners(over: Ring, range: number, owners: readonly string[]): Ring {
  const segments = Array.from({ length: over.rangeCount }, (_, each) => ({
    start: over.range(each).start,
    owners: each === range ? owners : over.primaries(each),
    epoch: each === range ? 2 : 1,
  }));
  return new Ring({ ...over.state, segments }, 3);
}

Deno.test("recovery: a range is complete only after it was merged from every other owner", () => {
  const over = dealtRing(IDS);
  const recovery = replaced(over);
  for (const range of ownRanges(over)) {
    const { start } = over.range(range);
    const others = over.primaries(range).filter((id) => id !== "n1");
    for (const owner of others) {
      assert.equal(recovery.isComplete(start), false);
      recovery.onMerged(start, owner);
    }
    assert.equal(recovery.isComplete(start), true);
  }
  assert.deepEqual([recovery.isOver, recovery.waitingFor()], [true, []]);
});

Deno.test("recovery: no range is complete before a peer has sent the membership", () => {
  const over = dealtRing(IDS);
  const recovery = new RecoveryCore("n1", BOOT);
  recovery.begin("replaced", over, none);
  for (const [start, owners] of recovery.entries()) {
    for (const owner of owners) recovery.onMerged(start, owner);
    assert.equal(recovery.isComplete(start), false);
  }
  assert.equal(recovery.isOver, false);
});

Deno.test("recovery: no range is complete after a restart until a peer confirms it; a first start needs none", () => {
  const [start = ""] = ownRanges(dealtRing(IDS)).map((range) => dealtRing(IDS).range(range).start);
  const previous = { incarnation: 1, bootNumber: 4 };
  const again = new RecoveryCore("n1", { ...BOOT, condition: "whole", previous });
  assert.deepEqual([again.isOver, again.isComplete(start)], [false, false]);
  again.advance("confirmed");
  assert.deepEqual([again.isOver, again.isComplete(start)], [true, true]);
  assert.ok(new RecoveryCore("n1", BOOT).isComplete(start));
  assert.ok(
    new RecoveryCore("n1", { ...BOOT, previous }).isComplete(start),
    "it was not a member before",
  );
});

Deno.test("recovery: a range whose merge failed comes after the others, and the failed owner last", () => {
  const over = dealtRing(IDS);
  const recovery = replaced(over);
  const [first, second] = recovery.entries();
  const [start = "", [one = "", other = ""] = []] = first ?? [];
  recovery.onFailed(start, one);
  assert.equal(recovery.entries()[0]?.[0], second?.[0]);
  assert.deepEqual(recovery.entries().at(-1), [start, [other, one]]);
});

Deno.test("recovery: it does not wait for removed owners", () => {
  const over = dealtRing(IDS);
  const recovery = new RecoveryCore("n1", BOOT);
  recovery.begin("replaced", over, (id) => id === "n2");
  assert.ok(!recovery.waitingFor().includes("n2"));
  recovery.onRing(over, over, none, (id) => id === "n3", none);
  assert.deepEqual(recovery.waitingFor(), ["n4", "n5"]);
});

Deno.test("recovery: a range with a new owner is merged again from all current owners", () => {
  const over = dealtRing(IDS);
  const recovery = replaced(over);
  const [range = 0] = ownRanges(over);
  const { start } = over.range(range);
  const [one = "", other = ""] = over.primaries(range).filter((id) => id !== "n1");
  const successor = IDS.find((id) => !over.primaries(range).includes(id)) as string;
  recovery.onMerged(start, one);
  const after = withOwners(over, range, ["n1", one, successor]);
  recovery.onRing(over, after, none, none, none);
  const waiting = new Map(recovery.entries()).get(start);
  assert.deepEqual(
    waiting,
    [one, successor].toSorted(),
    `${one} may have received data from ${other} since`,
  );
});

Deno.test("recovery: a newly owned range is complete only if it was transferred with its data", () => {
  const over = dealtRing(IDS);
  const foreign = Array.from({ length: over.rangeCount }, (_, range) => range)
    .find((range) => !over.primaries(range).includes("n1")) as number;
  const { start } = over.range(foreign);
  const after = withOwners(over, foreign, ["n1", ...over.primaries(foreign).slice(1)]);
  for (const isFilled of [true, false]) {
    const recovery = new RecoveryCore("n1", BOOT);
    recovery.onRing(over, after, (part) => isFilled && part.start === start, none, none);
    assert.equal(recovery.isComplete(start), isFilled);
    assert.deepEqual([recovery.isOver, recovery.isFilling], [isFilled, !isFilled]);
  }
});

Deno.test("recovery: a joined range is complete only if all of its parts were", () => {
  const over = dealtRing(IDS);
  const [first = 0] = ownRanges(over).filter((range) => ownRanges(over).includes(range + 1));
  const owners = over.primaries(first);
  const [before, after] = [true, false].map((isCut) => {
    const segments = Array.from({ length: over.rangeCount }, (_, range) => ({
      start: over.range(range).start,
      owners: range === first + 1 ? owners : over.primaries(range),
      epoch: 2,
    })).filter((_, range) => isCut || range !== first + 1);
    return new Ring({ ...over.state, segments }, 3);
  }) as [Ring, Ring];
  const { start } = over.range(first);
  const others = owners.filter((id) => id !== "n1");
  const recovery = replaced(before);
  for (const owner of others) recovery.onMerged(start, owner);
  assert.ok(recovery.isComplete(start));
  recovery.onRing(before, after, none, none, none);
  assert.deepEqual(new Map(recovery.entries()).get(start), others, "the other part is missing");
  // What was copied of a part, under its earlier bounds, proves nothing for the whole.
  const foreign = new RecoveryCore("n1", BOOT);
  foreign.onRing(withOwners(before, first + 1, ["n2", "n3", "n4"]), after, none, none, none);
  assert.equal(foreign.isComplete(start), false, "a part became its own without its data");
});

Deno.test("recovery: what a node may do before its peers have spoken", () => {
  const over = dealtRing(IDS);
  const [start = ""] = ownRanges(over).map((range) => over.range(range).start);
  const view = (change: (recovery: RecoveryCore) => void) => {
    const previous = { incarnation: 1, bootNumber: 4 };
    const recovery = new RecoveryCore("n1", { ...BOOT, condition: "whole", previous });
    change(recovery);
    const { knowsItsRanges, isOver, isFilling } = recovery;
    return [knowsItsRanges, recovery.mayAnswerAlone(start), isOver, isFilling];
  };
  const replaces = (recovery: RecoveryCore) => recovery.begin("replaced", over, none);
  assert.deepEqual(view(() => {}), [false, false, false, false]);
  assert.deepEqual(view(goesUnanswered), [true, true, false, false]);
  assert.deepEqual(view((each) => each.advance("confirmed")), [true, false, true, false]);
  assert.deepEqual(view((each) => each.onReport("membership")), [true, false, false, false]);
  const lost = (recovery: RecoveryCore) => {
    replaces(recovery);
    goesUnanswered(recovery);
    recovery.advance("confirmed");
  };
  assert.deepEqual(view(lost), [false, false, false, true]);
  const ended = (recovery: RecoveryCore) => {
    replaces(recovery);
    for (const [start, owners] of recovery.entries()) {
      for (const owner of owners) recovery.onMerged(start, owner);
    }
    assert.deepEqual([recovery.rangesLeft, recovery.isFilling], [0, true]);
    recovery.advance("caught-up");
  };
  assert.deepEqual(view(ended), [true, false, true, false]);
});

Deno.test("recovery: an incomplete range that has not changed keeps what was copied", () => {
  const over = dealtRing(IDS);
  const recovery = replaced(over);
  const [start = "", [one = "", other = ""] = []] = recovery.entries()[0] ?? [];
  const left = recovery.rangesLeft;
  recovery.onMerged(start, one);
  recovery.onRing(over, over, none, none, none);
  assert.deepEqual(new Map(recovery.entries()).get(start), [other]);
  recovery.onRing(over, over, none, (id) => id === other, none);
  assert.equal(recovery.isComplete(start), true, "nobody else is left to copy from");
  assert.ok(recovery.rangesLeft < left);
  recovery.onFailed(start, one);
  assert.equal(recovery.isComplete(start), true);
});

Deno.test("recovery: the parts of a range that was cut keep what was copied of the whole", () => {
  const over = dealtRing(IDS);
  const recovery = replaced(over);
  const [range = 0] = ownRanges(over);
  const { start } = over.range(range);
  const [one = "", other = ""] = over.primaries(range).filter((id) => id !== "n1");
  recovery.onMerged(start, one);
  const middle = start.replace(/.$/, "1");
  const { segments = [], ...state } = withOwners(over, range, over.primaries(range)).state;
  const cut = segments.flatMap((each) =>
    each.start === start ? [each, { ...each, start: middle }] : [each]
  );
  recovery.onRing(over, new Ring({ ...state, segments: cut }, 3), none, none, none);
  const waiting = new Map(recovery.entries());
  assert.deepEqual([start, middle].map((part) => waiting.get(part)), [[other], [other]]);
});
