import assert from "node:assert/strict";
import { CHECKERS } from "../checkers/mod.ts";
import { runScenario } from "../run.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { swarmRun, swarmScenario } from "../scenario/swarm.ts";
import type { Mutant } from "./mutant.ts";
import { mutantNamed, MUTANTS } from "./mutants.ts";

/**
 * The name under which a run reports exceptions. No checker has this name: the run itself reports
 * them.
 */
const EXCEPTIONS = "no-exceptions";

/** Returns the scenario in which to look for the mutant's bug with this seed. */
function scenarioFor(mutant: Mutant, seed: number): Scenario {
  const limits = { mode: "dvv", readFanout: "all", style: "scattered", ...mutant.limits } as const;
  return mutant.scenario?.(seed) ?? swarmRun(seed, limits, { hook: mutant.createHook() }).scenario;
}

/**
 * For each mutant, a seed that is known to catch it and is tried first. If that seed stops catching
 * it, the search only takes longer.
 */
const LIKELY_SEEDS: Readonly<Record<string, number>> = {
  "reused-dot": 50,
  "new-version-only": 103,
  "quorum-ignored": 23,
  "late-means-absent": 23,
  "delete-reads-one": 39,
  "budget-starves-quorum": 58,
  "doubt-forgotten": 40,
  "empty-disks-agree": 2,
  "copy-goes-with-hint": 6,
  "listing-without-tombstones": 239,
  "eras-pass-a-loss": 25,
  "forward-carried-out-twice": 150,
  "forward-retried": 19,
  "incarnation-forgotten": 13,
  "left-with-ranges": 22,
  "missing-disks-uncounted": 25,
  "removed-data-forgotten": 131,
  "snapshots-uncompared": 9,
  "stand-ins-promoted": 39,
  "removed-disk-ages": 3,
  "fence-lifted": 14,
  "reaped-at-once": 36,
  "restore-waits-for-most": 6,
  "restore-repeats-its-era": 8,
  "ranges-inherited": 9,
  "hedges-unlimited": 3,
  "half-filled-is-new": 5,
  "watch-outlives-failed-store": 137,
};

/**
 * Returns the scenario of a seed in which the checker catches the mutant, or undefined if no seed
 * does.
 */
function scenarioThatCatches(mutant: Mutant): Scenario | undefined {
  const isLikely = (seed: number) => Number(seed === LIKELY_SEEDS[mutant.name]);
  const seeds = Array.from({ length: mutant.seeds }, (_, i) => i + 1);
  for (const seed of seeds.toSorted((a, b) => isLikely(b) - isLikely(a))) {
    const scenario = scenarioFor(mutant, seed);
    const { violations } = runScenario(scenario, { hook: mutant.createHook() });
    const found = violations.find((violation) => violation.checker === mutant.caughtBy);
    if (found === undefined) continue;
    if (mutant.invariant !== undefined) {
      const stopped = found.message.includes(`InvariantError: ${mutant.invariant}`);
      assert.ok(
        stopped,
        `seed ${seed} of '${mutant.name}' is stopped by another assert: ${found.message}`,
      );
    }
    return scenario;
  }
  return undefined;
}

for (const mutant of MUTANTS) {
  const by = mutant.invariant === undefined
    ? mutant.caughtBy
    : `the assert that ${mutant.invariant}`;
  Deno.test(`mutant ${mutant.name} is caught by ${by} within ${mutant.seeds} seeds`, () => {
    const scenario = scenarioThatCatches(mutant);
    assert.ok(scenario, `no seed from 1 to ${mutant.seeds} shows '${mutant.name}'`);
    assert.deepEqual(
      runScenario(scenario).violations,
      [],
      `seed ${scenario.seed} also fails without the mutant`,
    );
  });
}

Deno.test("every mutant has a unique name, a story, and an existing checker", () => {
  assert.equal(new Set(MUTANTS.map((mutant) => mutant.name)).size, MUTANTS.length);
  for (const mutant of MUTANTS) {
    const isStopped = mutant.invariant !== undefined && mutant.caughtBy === EXCEPTIONS;
    assert.ok(isStopped || CHECKERS.some(({ name }) => name === mutant.caughtBy), mutant.name);
    assert.ok(mutant.story.length > 40 && mutant.about.length > 20, mutant.name);
    assert.equal(mutantNamed(mutant.name), mutant);
  }
  assert.equal(mutantNamed("no such mutant"), undefined);
});

Deno.test("negative control: lww loses acknowledged writes, and the checker reports it", () => {
  let found = 0;
  for (let seed = 1; seed <= 10; seed++) {
    const { checks, ok } = runScenario(swarmScenario(seed, { mode: "lww", kinds: [] }));
    const lost = checks.find((check) => check.name === "no-lost-write");
    assert.equal(lost?.asserted, false, "in lww mode a loss is reported, not asserted");
    assert.equal(ok, true);
    found += lost?.found ?? 0;
  }
  assert.ok(found > 0, "lww with concurrent writers must lose acknowledged writes");
});
