/** `runScenario` of `dynamo-simulator/simulation`. Its types are a promise to users. */
import type { Fault } from "../faults/faults.ts";
import { type RunResult, runScenario as run } from "./run.ts";
import { parseScenario, type ScenarioInput } from "./scenario/scenario.ts";

/** The fields of faults that have a default. `operations` is that of `disk-failing`. */
type OptionalFaultField = "how" | "torn" | "operations";
type FaultInput<F> = F extends Fault
  ? Omit<F, OptionalFaultField> & Partial<Pick<F, Extract<keyof F, OptionalFaultField>>>
  : never;

/** A fault that recurs needs neither a time nor a node. */
type RecurringFault<F> = F extends unknown
  ? Omit<F, "atMs" | "node"> & Partial<F> & { readonly everyMs: number }
  : never;

/** The content of a scenario file (docs/scenarios.md). Every field is optional. */
export interface Scenario extends Omit<ScenarioInput, "faults"> {
  readonly faults?: readonly FaultInput<Fault>[];
}

/** A scenario whose faults may recur. Readers of a {@link Scenario} can rely on each fault's time. */
interface RecurringScenario extends Omit<Scenario, "faults"> {
  readonly faults?: readonly (FaultInput<Fault> | RecurringFault<FaultInput<Fault>>)[];
}

export interface ScenarioResult {
  /** True if no guarantee was violated and the run proves something. */
  readonly ok: boolean;
  /** Why the run proves nothing, as when no write succeeded; otherwise null. */
  readonly unproven: string | null;
  /** The first violations of each guarantee that the scenario's settings give. */
  readonly violations: readonly { readonly checker: string; readonly message: string }[];
  /** Every checker. One that is not `asserted` only counts what the settings allow. */
  readonly checks: readonly {
    readonly name: string;
    readonly asserted: boolean;
    readonly examined: number;
    readonly found: number;
    /** What the counts do not say, such as how many deletes a partition has undone. */
    readonly note?: string;
  }[];
  /** How many acknowledged writes are lost because faults destroyed W of their copies. */
  readonly excused: number;
  /** The first of these writes, each with the faults that excuse its loss. */
  readonly excuses: readonly { readonly checker: string; readonly message: string }[];
  /** Rules that were broken through a known hole (docs/guarantees.md). They are no violations. */
  readonly holes: readonly {
    readonly hole: string;
    readonly checker: string;
    readonly message: string;
  }[];
  /** Successful operations within and beyond the fault budget, and the reads and writes that were excused. */
  readonly budget?: Readonly<
    Record<"within" | "beyond" | "excusedReads" | "excusedWrites", number>
  >;
  /** The clients' operations, by outcome. */
  readonly operations: Readonly<Record<"total" | "ok" | "failed" | "indeterminate", number>>;
  readonly virtualMs: number;
  /** The same for the same scenario and release, on every machine. */
  readonly traceHash: string;
}

/**
 * Runs a scenario to its end in virtual time, and checks it. A violation is part of the result. An
 * invalid scenario throws an error that names the field, its value and what is allowed.
 */
export function runScenario(scenario: RecurringScenario): ScenarioResult {
  return publicResultOf(run(parseScenario(scenario)));
}

export function publicResultOf(result: RunResult): ScenarioResult {
  const { ok, unproven, excused, holes, budget, virtualMs, traceHash } = result;
  const { byKind: _byKind, ...operations } = result.operations;
  const violations = result.violations.map(({ checker, message }) => ({ checker, message }));
  const checks = result.checks
    .map(({ name, asserted, examined, found, note }) => ({
      name,
      asserted,
      examined,
      found,
      ...note !== undefined && { note },
    }));
  const excuses = result.checks.flatMap((check) => check.asserted ? check.excuses : [])
    .map(({ checker, message }) => ({ checker, message }));
  return {
    ok,
    unproven,
    violations,
    checks,
    excused,
    excuses,
    holes,
    budget,
    operations,
    virtualMs,
    traceHash,
  };
}
