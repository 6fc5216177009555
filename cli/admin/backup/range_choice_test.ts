import { deepEqual, equal, match } from "node:assert/strict";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { mayHaveReapedSince, RangeChoice } from "./range_choice.ts";

/**
 * Four keys in ring order. `A`, `B` and `C` each start a range, and that of `C` wraps around to
 * include `WRAPPED`.
 */
const [WRAPPED, A, B, C] = [..."abcd"].sort((a, b) => positionOf(a) < positionOf(b) ? -1 : 1);
const OWNERS = { [A]: ["n1", "n2"], [B]: ["n2", "n3"], [C]: ["n3", "n4"] };
const LACKS_C = { neverComplete: [positionOf(C)] };
const LOSS = { n1: { doubtful: [positionOf(B)] }, n3: LACKS_C, n4: LACKS_C };

function chosen(recoveries, isOutdated = false) {
  const ranges = Object.entries(OWNERS)
    .map(([key, primaries]) => ({ start: positionOf(key), share: 1 / 3, primaries }));
  const members = new Map(["n1", "n2", "n3", "n4"].map((id) => {
    const recovery = { status: "settled", ...recoveries[id] };
    const report = { ready: true, memberStatus: "member", peers: {}, recovery };
    return [id, recoveries[id] === null ? null : report];
  }));
  const choice = new RangeChoice({ ranges, members }, {}, isOutdated);
  const keys = [WRAPPED, A, B, C].filter((key) => choice.takes(key));
  return { keys, ...choice.counts, notes: choice.notes.join(" ") };
}

Deno.test("--only-lost: it takes the ranges that are lost or in doubt", () => {
  const { keys, skipped, undecidedRanges } = chosen(LOSS);
  deepEqual([keys, skipped, undecidedRanges], [[WRAPPED, B, C], 1, 0]);
  deepEqual(chosen({}).keys, []);
  match(chosen({}).notes, /No range is lost or in doubt/);
});

Deno.test("--only-lost: a file from before a reaping fills only the lost ranges", () => {
  const { keys, skipped, skippedInDoubt, notes } = chosen(LOSS, true);
  deepEqual([keys, skipped, skippedInDoubt], [[WRAPPED, C], 2, 1]);
  match(notes, /1 key of ranges in doubt/);
  const since = (head, ...eras) =>
    mayHaveReapedSince(head, eras.map((reapingEra) => ({ clusterId: "c", reapingEra })));
  deepEqual([since({ reapingEra: 5 }, 0, 6), since({ reapingEra: 5 }, 0, 7)], [false, true]);
  deepEqual([since({}, 0), since({ reapingEra: 5 }, 5, undefined)], [true, true]);
  equal(since({ reapingEra: 5, clusterId: "other" }, 5), true);
});

Deno.test("--only-lost: it tells of ranges that cannot be judged yet", () => {
  equal(chosen({ n1: null }).undecidedRanges, 0);
  const { undecidedRanges, notes } = chosen({ n1: null, n2: { status: "recovering" } });
  equal(undecidedRanges, 1);
  match(notes, /^Skipped 4 keys\. The import is incomplete/);
});

Deno.test("--only-lost: a possible loss has no ranges, so it says how to import the keys", () => {
  const possible = { n1: { missing: [{ id: "n1", dataId: "a" }, { id: "n4", dataId: "b" }] } };
  deepEqual(chosen(possible).keys, []);
  match(chosen(possible).notes, /writes of any key\. Import this file without --only-lost/);
  match(chosen(possible, true).notes, /writes of any key\. If keys are missing, choose them/);
});
