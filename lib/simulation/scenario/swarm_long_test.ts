/** Runs the fuzzer on a small fixed set of seeds. `deno task fuzz` runs more seeds. */
import assert from "node:assert/strict";
import { FAULT_KINDS } from "../../faults/fault_table.ts";
import { SOMETIMES_NAMES } from "../report/sometimes.ts";
import { addOutcome, emptySummary, fuzzSeed } from "./fuzz.ts";

const SEEDS = 280;

// `races_long_test.ts` shows that the guards which have a race are needed.
Deno.test(`seeds 1 to ${SEEDS}: no violations, every situation occurs, and every guard without a race is needed`, () => {
  let summary = emptySummary();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const outcome = fuzzSeed(seed);
    summary = addOutcome(summary, outcome);
  }
  assert.deepEqual(summary.failures, []);
  assert.equal(summary.seeds, SEEDS);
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
