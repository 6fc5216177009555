/**
 * Collects the results of fuzzing: the outcome of one seed, as JSON that a worker can send, and the
 * summary of many seeds.
 */
import type { FaultKind } from "../../faults/faults.ts";
import type { BudgetCounts } from "../budget/budget.ts";
import type { Violation } from "../checkers/mod.ts";
import { RACE_OF_GUARD } from "../races/races.ts";
import { noSometimes, SOMETIMES_NAMES, type SometimesCounts } from "../report/sometimes.ts";
import type { Run } from "../run.ts";
import type { OutcomeCounts } from "../workload/operation_counts.ts";
import { isSteady, type SwarmLimits, swarmRun } from "./swarm.ts";

/**
 * The situations that a few hundred seeds should reach. A guard that has a race is not among them,
 * because it may need an order of events that no seed draws.
 */
const EXPECTED = SOMETIMES_NAMES.filter((name) =>
  !RACE_OF_GUARD.keys().some((guard) => name === `guard ${guard}`)
);

/** The outcome of the run of one seed. Plain JSON. */
export interface SeedOutcome extends Omit<FuzzSummary, "seeds" | "never" | "failures"> {
  readonly seed: number;
  readonly mode: string;
  readonly violations: readonly Violation[];
}

export interface FuzzSummary {
  readonly seeds: number;
  /** How many of the seeds were steady. */
  readonly steadySeeds: number;
  /**
   * For each checker, the number of steady seeds and of other seeds in which it had something to
   * examine. A checker that hardly ever does proves little.
   */
  readonly examined: Readonly<Record<"steady" | "other", Readonly<Record<string, number>>>>;
  readonly operations: OutcomeCounts;
  readonly events: number;
  readonly virtualUs: number;
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  readonly sometimes: SometimesCounts;
  /** The {@link EXPECTED} situations that occurred with none of these seeds. */
  readonly never: readonly string[];
  /**
   * For each mode and checker, the number of runs with findings that the run's weaker settings
   * allow.
   */
  readonly reported: Readonly<Partial<Record<string, number>>>;
  readonly excused: number;
  readonly budget: BudgetCounts;
  /** The number of runs that met each known hole. */
  readonly holes: Readonly<Partial<Record<string, number>>>;
  readonly failures: readonly {
    readonly seed: number;
    readonly violations: readonly Violation[];
  }[];
}

/** Draws the scenario of a seed, runs it, and returns the outcome. */
export function fuzzSeed(seed: number, limits: SwarmLimits = {}): SeedOutcome {
  return finishSeed(swarmRun(seed, limits), isSteady(seed, limits));
}

export function finishSeed(run: Run, steady = false): SeedOutcome {
  const result = run.finish();
  const { seed, config: { mode } } = run.scenario;
  const reported = result.checks.filter((check) => !check.asserted && check.found > 0)
    .map((check) => [`${mode}: ${check.name}`, 1] as const);
  const { ok, failed, indeterminate } = result.operations;
  const examined = Object.fromEntries(
    result.checks.map(({ name, examined }) => [name, examined > 0 ? 1 : 0]),
  );
  return {
    seed,
    mode,
    steadySeeds: steady ? 1 : 0,
    examined: steady ? { steady: examined, other: {} } : { steady: {}, other: examined },
    operations: { ok, failed, indeterminate },
    events: result.events,
    virtualUs: Math.round(result.virtualMs * 1_000),
    faults: result.faults,
    sometimes: result.sometimes,
    violations: result.violations,
    reported: Object.fromEntries(reported),
    excused: result.excused,
    budget: result.budget,
    holes: Object.fromEntries(result.holes.map(({ hole }) => [hole, 1])),
  };
}

export function emptySummary(): FuzzSummary {
  return {
    seeds: 0,
    steadySeeds: 0,
    examined: { steady: {}, other: {} },
    operations: { ok: 0, failed: 0, indeterminate: 0 },
    events: 0,
    virtualUs: 0,
    faults: {},
    sometimes: noSometimes(),
    never: EXPECTED,
    reported: {},
    excused: 0,
    budget: { within: 0, beyond: 0, excusedReads: 0, excusedWrites: 0 },
    holes: {},
    failures: [],
  };
}

/** Returns the summary with the outcome of one more seed added. */
export function addOutcome(summary: FuzzSummary, outcome: SeedOutcome): FuzzSummary {
  const { seed, violations } = outcome;
  const failures = violations.length === 0 ? [] : [{ seed, violations }];
  return addSummaries(summary, { ...outcome, seeds: 1, never: [], failures });
}

/** Combines the summaries of two sets of seeds that do not overlap. */
export function addSummaries(a: FuzzSummary, b: FuzzSummary): FuzzSummary {
  const sometimes = added(a.sometimes, b.sometimes);
  return {
    seeds: a.seeds + b.seeds,
    steadySeeds: a.steadySeeds + b.steadySeeds,
    examined: {
      steady: added(a.examined.steady, b.examined.steady),
      other: added(a.examined.other, b.examined.other),
    },
    operations: added(a.operations, b.operations),
    events: a.events + b.events,
    virtualUs: a.virtualUs + b.virtualUs,
    faults: added(a.faults, b.faults),
    sometimes,
    never: EXPECTED.filter((name) => sometimes[name] === 0),
    reported: added(a.reported, b.reported),
    excused: a.excused + b.excused,
    budget: added(a.budget, b.budget),
    holes: added(a.holes, b.holes),
    failures: b.failures.length === 0
      ? a.failures
      : [...a.failures, ...b.failures].sort((one, other) => one.seed - other.seed),
  };
}

function added<Counts extends object>(a: Counts, b: Counts): Counts {
  const sum = { ...a } as Record<string, number>;
  for (const [name, count] of Object.entries(b)) sum[name] = (sum[name] ?? 0) + count;
  return sum as Counts;
}
