/** Runs the fuzzer on a small fixed set of seeds. `deno task fuzz` runs more seeds. */
import assert from "node:assert/strict";
import { FAULT_KINDS } from "../../faults/fault_table.ts";
import { CHECKERS } from "../checkers/mod.ts";
import { SOMETIMES_NAMES } from "../report/sometimes.ts";
import { addOutcome, emptySummary, fuzzSeed, type FuzzSummary } from "./fuzz.ts";
import { isSteady } from "./swarm.ts";

const SEEDS = 280;
const STEADY_SEEDS = 12;

/**
 * For each checker, the least percentage of the other seeds and of the steady seeds in which it
 * must examine something. A floor is 0 where that kind of seed is not meant for the checker. If a
 * share falls below its floor, mend the generator or the checker, and leave the floor.
 */
const FLOORS: Record<string, [other: number, steady: number]> = {
  "no-lost-write": [90, 100],
  "exact-siblings": [90, 100],
  "convergence": [100, 100],
  "quorum-reads": [75, 10],
  "ownership": [100, 100],
  "deleted-stays-deleted": [75, 75],
  "tombstones-go": [20, 65],
  "reaped-when-due": [25, 65],
  "bounds": [100, 100],
  "unique-dots": [90, 100],
  "honest-replies": [100, 100],
  "answers-in-time": [90, 100],
  "always-writeable": [8, 90],
  "durable-before-told": [90, 100],
  "removed-stay-out": [90, 100],
  "one-owner-list": [35, 15],
  "fences-hold": [35, 15],
  "distinct-copies": [25, 15],
  "blind-deletes": [50, 10],
  "calm-suspicions": [10, 90],
  "true-trees": [90, 100],
  "kept-copies": [70, 90],
  "honest-absence": [90, 100],
  "honest-health": [55, 50],
  "overload-ends": [1, 0],
  "snapshots-hold": [3, 0],
  "listed-keys": [25, 0],
  "repair-in-time": [0, 90],
  "scrub-in-time": [0, 30],
  "reaping-in-time": [0, 50],
  "handoff-in-time": [0, 15],
  "moves-in-time": [0, 20],
  "witnessed-in-time": [0, 90],
  "outages-noticed": [0, 25],
  "steady-state": [0, 90],
};

function belowFloor({ examined, seeds }: FuzzSummary, group: "other" | "steady"): string[] {
  return Object.entries(FLOORS).flatMap(([name, [other, steady]]) => {
    const share = 100 * (examined[group][name] ?? 0) / seeds;
    const floor = group === "other" ? other : steady;
    return share < floor ? [`${name}: ${share.toFixed(1)}% is below ${floor}%`] : [];
  });
}

Deno.test("every checker has a floor above 0 for some kind of seed", () => {
  const names = Object.keys(FLOORS).filter((name) => FLOORS[name]!.some((floor) => floor > 0));
  assert.deepEqual(names.toSorted(), CHECKERS.map(({ name }) => name).toSorted());
});

Deno.test(`steady seeds 1 to ${STEADY_SEEDS}: no violations, and each checker examines its share`, () => {
  let summary = emptySummary();
  for (let seed = 1; seed <= STEADY_SEEDS; seed++) {
    const outcome = fuzzSeed(seed, { style: "steady" });
    assert.ok(outcome.virtualUs >= 300e6, `seed ${seed} is shorter than five minutes`);
    summary = addOutcome(summary, outcome);
  }
  assert.deepEqual(summary.failures, []);
  assert.deepEqual(belowFloor(summary, "steady"), []);
});

// `races_long_test.ts` shows that the guards which have a race are needed.
Deno.test(`other seeds up to ${SEEDS}: no violations, every situation occurs, every guard without a race is needed, and each checker examines its share`, () => {
  let summary = emptySummary();
  for (let seed = 1; seed <= SEEDS; seed++) {
    if (!isSteady(seed, {})) summary = addOutcome(summary, fuzzSeed(seed));
  }
  assert.deepEqual(summary.failures, []);
  assert.equal(summary.seeds, SEEDS - 5);
  assert.deepEqual(belowFloor(summary, "other"), []);
  assert.deepEqual(summary.never, [], "these situations never occurred");
  assert.deepEqual(FAULT_KINDS.filter((kind) => summary.faults[kind] === undefined), []);
  assert.equal(SOMETIMES_NAMES.length, Object.keys(summary.sometimes).length);
  const { ok, failed, indeterminate } = summary.operations;
  assert.ok(ok > 10 * SEEDS && failed > SEEDS && indeterminate > SEEDS);
});

Deno.test("scattered faults lose no write, as they destroy fewer than W copies", () => {
  for (let seed = 1; seed <= 30; seed++) {
    const { excused, violations } = fuzzSeed(seed, { style: "scattered" });
    assert.deepEqual([excused, violations], [0, []], `seed ${seed}`);
  }
});

Deno.test("with churn, nearly every seed changes the members, and none has a violation", () => {
  const outcomes = Array.from({ length: 20 }, (_, seed) => fuzzSeed(seed, { churn: true }));
  assert.deepEqual(outcomes.flatMap(({ violations }) => violations), []);
  const changed = outcomes.filter(({ faults }) => faults.join ?? faults.leave ?? faults.remove);
  assert.ok(changed.length >= 14, `${changed.length}`);
});
