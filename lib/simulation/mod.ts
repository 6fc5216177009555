/**
 * The package's export `dynamo-simulator/simulation`, with `runScenario`. Its types are released,
 * so they must stay compatible.
 */
import type { Fault } from "../faults/faults.ts";
import { type RunResult, runScenario as run } from "./run.ts";
import { parseScenario, type ScenarioInput } from "./scenario/scenario.ts";

/**
 * The fields of faults that users may omit because they have a default. `operations` belongs to
 * `disk-failing`.
 */
type OptionalFaultField = "how" | "torn" | "operations";
type FaultInput<F> = F extends Fault
  ? Omit<F, OptionalFaultField> & Partial<Pick<F, Extract<keyof F, OptionalFaultField>>>
  : never;

/** A fault that repeats every `everyMs`. Its time and its node are optional. */
type RecurringFault<F> = F extends unknown
  ? Omit<F, "atMs" | "node"> & Partial<F> & { readonly everyMs: number }
  : never;

/** A fault that hits all nodes of a zone. */
type ZoneFault<F> = F extends { readonly node: string }
  ? Omit<F, "node"> & { readonly zone: string }
  : never;

/** The content of a scenario file (docs/scenarios.md). Every field is optional. */
export interface Scenario extends Omit<ScenarioInput, "faults"> {
  readonly faults?: readonly FaultInput<Fault>[];
}

/**
 * A scenario whose faults may recur, or name a zone. It is a separate type so that every fault of a
 * {@link Scenario} keeps a required time and node.
 */
interface RecurringScenario extends Omit<Scenario, "faults"> {
  readonly faults?: readonly (
    | FaultInput<Fault>
    | RecurringFault<FaultInput<Fault>>
    | ZoneFault<FaultInput<Fault>>
  )[];
}

export interface ScenarioResult {
  /** True if no guarantee was violated and the run proves something. */
  readonly ok: boolean;
  /** The reason why the run proves nothing, for example that no write succeeded; otherwise null. */
  readonly unproven: string | null;
  /** The first few violations of each guarantee that holds under the scenario's settings. */
  readonly violations: readonly { readonly checker: string; readonly message: string }[];
  /**
   * The result of every checker. If a checker is not `asserted`, the scenario's settings allow its
   * findings, and they are only counted.
   */
  readonly checks: readonly {
    readonly name: string;
    readonly asserted: boolean;
    readonly examined: number;
    readonly found: number;
    /** A remark on the counts, such as how many deletes without a context missed a value. */
    readonly note?: string;
  }[];
  /** The number of acknowledged writes that are lost because faults destroyed W of their copies. */
  readonly excused: number;
  /** The first few excused losses of writes, each with the faults that excuse it. */
  readonly excuses: readonly { readonly checker: string; readonly message: string }[];
  /**
   * The rules that broke because of a known hole (docs/guarantees.md). These are not violations.
   */
  readonly holes: readonly {
    readonly hole: string;
    readonly checker: string;
    readonly message: string;
  }[];
  /**
   * The numbers of successful operations within and beyond the fault budget, and of the reads and
   * writes that were excused.
   */
  readonly budget?: Readonly<
    Record<"within" | "beyond" | "excusedReads" | "excusedWrites", number>
  >;
  /** The number of the clients' operations, in total and by outcome. */
  readonly operations: Readonly<Record<"total" | "ok" | "failed" | "indeterminate", number>>;
  readonly virtualMs: number;
  /**
   * A hash of the run's events. The same scenario and release give the same hash on every machine.
   */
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
