/**
 * One run of a scenario, from the first request to the results of the checkers. It can be executed
 * step by step, cloned at any time, or executed at once.
 */
import type { Replica } from "../dynamo/replica.ts";
import { versioning } from "../dynamo/versions/versions.ts";
import { Budget, type BudgetCounts } from "./budget/budget.ts";
import { News } from "./budget/news.ts";
import { Causality } from "./checkers/causality.ts";
import {
  type Checker,
  CHECKERS,
  type CheckResult,
  type Evidence,
  type HoleMet,
  runCheckers,
  type Violation,
} from "./checkers/mod.ts";
import { whyUnproven } from "./checkers/unproven.ts";
import { verdictOn } from "./cluster_view.ts";
import { isInGroup } from "../faults/fault_traits.ts";
import type { FaultKind } from "../faults/faults.ts";
import { formerMembersIn } from "./former_members.ts";
import {
  hintsHeld,
  type Holding,
  holdingsOf,
  longPasts,
  orphanedReplicas,
  rangesCut,
  tombstonesLeft,
  wrongCounts,
  wrongTrees,
} from "./healing.ts";
import { type SometimesCounts, sometimesOf } from "./report/sometimes.ts";
import { RunDriver } from "./run_driver.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { operationsOf } from "./scenario/script.ts";
import { hasTimeFor, mustReap } from "./unfinished.ts";
import { SteadyWatch } from "./steady/watch.ts";
import { compactor } from "./workload/compact_operation.ts";
import { type OperationCounts, operationCountsOf } from "./workload/operation_counts.ts";
import { worldOf } from "./world/cluster.ts";
import { copyFields } from "../copy_fields.ts";
import type { FaultHook } from "./world/fault_hook.ts";
import { activeReplicasOf, runningOf } from "./world/running.ts";
import type { NetworkCounters } from "../faults/network.ts";
import { Simulation } from "./world/simulation.ts";
import type { Tracer } from "./world/tracer.ts";
import { withOccurrences } from "../faults/recurrence.ts";
import { withTargets } from "../faults/targets.ts";

export interface RunOptions {
  /**
   * True (the default) to copy messages and records as JSON would. This does not change the trace
   * hash.
   */
  readonly json?: boolean;
  /**
   * True for a run that only measures figures: it keeps no trace hash and no samples for the
   * checkers, and its history is compact.
   */
  readonly isLean?: boolean;
  readonly hook?: FaultHook;
  readonly tracer?: Tracer;
}

export interface RunResult extends OperationCounts {
  readonly name: string;
  readonly seed: number;
  /** True if no asserted checker found a violation, and the run proves something. */
  readonly ok: boolean;
  /** The reason why the run proves nothing, for example that no write succeeded; otherwise null. */
  readonly unproven: string | null;
  readonly checks: readonly CheckResult[];
  /** The first violations of each asserted checker. */
  readonly violations: readonly Violation[];
  /** The number of acknowledged writes that are lost because faults destroyed W of their copies. */
  readonly excused: number;
  readonly holes: readonly HoleMet[];
  readonly budget: BudgetCounts;
  readonly virtualMs: number;
  /** The total number of steps of all replicas. */
  readonly events: number;
  readonly messages: Readonly<NetworkCounters>;
  /** How many faults of each kind took effect. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  readonly sometimes: SometimesCounts;
  /** The events that the scenario's `order` names, but that never happened. */
  readonly missingEvents: readonly string[];
  readonly traceHash: string;
}

/**
 * The number of steps between two samples of the requests in flight and of the cluster's health.
 * One more sample is taken at the end.
 */
const SAMPLE_EVERY = 256;
/**
 * A node is in an endless loop if the run takes more than this many steps, for each of its
 * operations and ranges, without time passing.
 */
const SPIN_STEPS = 1_000;
const VERDICTS_MAX = 1_000;

export class Run {
  readonly simulation: Simulation;
  /** Judges the background work during the run; null in a lean run. */
  private readonly watch: SteadyWatch | null;
  private requestsInFlightPeak = 0;
  private sinceSample = 0;
  /**
   * Detects endless loops. `mark` is the time plus the number of operations, and `steps` is the
   * step count when `mark` last grew.
   */
  private progress = { mark: 0, steps: 0 };
  /** The message of the error that ended the run early, or null if there was none. */
  exception: string | null = null;

  private constructor(
    readonly scenario: Scenario,
    private readonly options: RunOptions,
    simulation?: Simulation,
  ) {
    this.simulation = simulation ?? new Simulation({
      ...worldOf(scenario),
      json: options.json ?? true,
      driver: new RunDriver(scenario),
      ...(options.hook === undefined ? {} : { hook: options.hook }),
    });
    this.watch = options.isLean ? null : new SteadyWatch(scenario);
    if (options.tracer !== undefined) this.simulation.tracer = options.tracer;
    if (!options.isLean) return;
    this.simulation.hash = null;
    const { history } = this.driver;
    if (scenario.workload.kind === "mix") history.compact ??= compactor(history.values);
  }

  /** Sets up the scenario without executing a step. */
  static start(scenario: Scenario, options: RunOptions = {}): Run {
    return new Run(withTargets(scenario), options);
  }

  get driver(): RunDriver {
    return this.simulation.driver as RunDriver;
  }

  /**
   * The scenario as it has run so far: each past occurrence of a recurring fault is listed as a
   * separate fault.
   */
  get scenarioSoFar(): Scenario {
    const { phase, healedAt } = this.driver;
    return withOccurrences(
      this.scenario,
      (phase === "safety" ? this.simulation.now : healedAt) / 1_000,
    );
  }

  get isDone(): boolean {
    return this.exception !== null || this.driver.phase === "done";
  }

  /** The number of operations that have begun, for a progress bar. */
  get operationsBegun(): number {
    return this.driver.history.size;
  }

  /** Executes the next event. An exception ends the run and counts as a violation. */
  step(): void {
    try {
      if (!this.simulation.step()) {
        throw new Error("the event queue is empty before the end of the run");
      }
      const { watch, simulation } = this;
      if (watch !== null && simulation.now >= watch.nextAt) watch.look(simulation, this.driver);
    } catch (error) {
      this.exception = error instanceof Error ? `${error.name}: ${error.message}` : `${error}`;
    }
    if (++this.sinceSample >= SAMPLE_EVERY || this.isDone) this.sample();
  }

  /** Executes at most `steps` steps. Returns true if the run is done. */
  advance(steps: number): boolean {
    for (let left = steps; left > 0 && !this.isDone; left--) this.step();
    return this.isDone;
  }

  /** Executes all remaining steps, and checks the run. */
  finish(): RunResult {
    while (!this.isDone) this.step();
    return this.result();
  }

  /**
   * Returns an independent copy of the run, without the tracer. The copy reaches the same trace
   * hash.
   */
  clone(): Run {
    return this.copyWith(this.scenario, this.simulation.clone());
  }

  /** Returns a cheap copy of the run that shares unchanged machines: see `Simulation.fork`. */
  fork(): Run {
    return this.copyWith(this.scenario, this.simulation.fork());
  }

  private copyWith(scenario: Scenario, simulation: Simulation): Run {
    const { tracer: _tracer, ...options } = this.options;
    const copy = new Run(scenario, options, simulation);
    return copyFields<Run>(this, copy, ["scenario", "options", "simulation"]);
  }

  /**
   * Returns a copy of the run that continues with another scenario. The two scenarios may differ
   * only in faults and listed operations, and only after the present moment. The copy reaches the
   * same trace hash as a run of the other scenario from its beginning.
   */
  continuedWith(other: Scenario): Run {
    const scenario = withTargets(other);
    const driver = this.driver.clone();
    const simulation = this.simulation.clone(driver);
    const { now } = simulation;
    driver.continueWith(scenario, now);
    simulation.dropActs();
    simulation.scheduleActs({ faults: scenario.faults, operations: operationsOf(scenario) }, now);
    return this.copyWith(scenario, simulation);
  }

  /**
   * Returns the violations that these checkers find before the run is done. Violations that involve
   * a pending operation are left out. The checkers must not need the run's end state.
   */
  findingsSoFar(checkers: readonly Checker[]): Violation[] {
    const { exception, scenario, driver: { history } } = this;
    const results = exception === null
      ? runCheckers(scenario, this.evidence(false), checkers)
      : [this.exceptionCheck()];
    return results.filter((check) => check.asserted).flatMap((check) => check.violations)
      .filter(({ operations = [] }) =>
        operations.every((id) => history.get(id).outcome !== "pending")
      );
  }

  /** Runs the checkers, and returns the result. Throws if the run is not done. */
  result(checkers: readonly Checker[] = CHECKERS): RunResult {
    if (!this.isDone) throw new Error("Cannot check a run that is not done");
    const { scenario, simulation } = this;
    const evidence = this.evidence();
    const budget = new Budget(evidence);
    const checks = [this.exceptionCheck(), ...runCheckers(scenario, evidence, checkers, budget)];
    const violations = checks.filter((check) => check.asserted)
      .flatMap((check) => check.violations);
    const counts = operationCountsOf(this.driver.history);
    const unproven = whyUnproven(counts.operations.byKind);
    return {
      name: scenario.name,
      seed: scenario.seed,
      ok: violations.length === 0 && unproven === null,
      unproven,
      ...counts,
      checks,
      violations,
      excused: checks.reduce((sum, each) => sum + (each.asserted ? each.excused : 0), 0),
      holes: checks.flatMap(({ asserted, holes = [] }) => asserted ? holes : []),
      budget: budget.counts(
        checks.flatMap((each) => each.asserted ? each.excusedOperations ?? [] : []),
      ),
      virtualMs: simulation.now / 1_000,
      events: simulation.steps,
      messages: { ...simulation.messageCounters },
      faults: simulation.faults.tally.counts(simulation.router.network.effectiveRules),
      sometimes: sometimesOf(this, checks),
      missingEvents: simulation.ordered?.order.missing ?? [],
      traceHash: simulation.traceHash,
    };
  }

  /**
   * Collects the evidence for checkers and explanations. With `isOver` it includes the end state.
   * Some fields are getters, because they are expensive in a large cluster and serve only one
   * checker. Read those before the run continues.
   */
  evidence(isOver = this.exception === null): Evidence {
    const { simulation, driver, requestsInFlightPeak } = this;
    const scenario = this.scenarioSoFar;
    const { history, record } = driver;
    const causality = new Causality(history);
    const up = runningOf(simulation.machines);
    const isReaped = isOver && mustReap(scenario);
    const { antiEntropyIntervalMs: treesMs } = scenario.config;
    const hasTrees = isOver && treesMs > 0;
    const members = activeReplicasOf(up);
    return {
      scenario,
      history,
      record,
      news: new News(record.faults.entries, scenario),
      causality,
      watch: this.watch,
      writes: causality.byKey,
      final: isOver ? finalHoldings(simulation, driver) : new Map(),
      holdingsAtHealing: driver.holdingsAtHealing,
      healedAt: driver.phase === "safety" ? Infinity : driver.healedAt,
      divergentKeys: driver.rounds.divergent,
      converged: driver.rounds.convergedAt !== null || !isOver,
      rules: this.options.hook?.rules?.(simulation.initialConfig) ??
        versioning(scenario.config.mode),
      rings: members.map(({ ring }) => ring),
      members: members.length,
      memberData: memberData(members[0]),
      notRemoved: simulation.machines.filter(({ id }) => !members[0]?.membership.isGone(id))
        .map(({ index }) => index),
      get orphanedReplicas() {
        return isOver ? orphanedReplicas(simulation) : [];
      },
      get stats() {
        return isOver ? up.map(({ id, replica }) => ({ node: id, stats: replica.stats() })) : [];
      },
      requestsInFlightPeak,
      handoffsPeak: Math.max(...simulation.machines.map((machine) => machine.handoffsPeak)),
      boots: simulation.machines.reduce((sum, machine) => sum + machine.boot, 0),
      tombstonesLeft: isReaped ? tombstonesLeft(simulation, driver.keys) : null,
      longPasts: isReaped ? longPasts(simulation, driver.keys) : null,
      hintsLeft: isOver ? hintsHeld(simulation) : [],
      unsettled: isOver ? driver.rounds.workLeft(simulation, this.scenario) : [],
      rangesCut: isOver ? rangesCut(simulation) : 0,
      get wrongTrees() {
        return hasTrees ? wrongTrees(simulation, (id) => hasTimeFor(treesMs, scenario, id)) : [];
      },
      get wrongCounts() {
        return isOver ? wrongCounts(simulation) : [];
      },
      get formerMembers() {
        return isOver && !wasClockSetBack(scenario) ? members.flatMap(formerMembersIn) : [];
      },
      actorsRenewed: simulation.machines.reduce((sum, { disk }) => sum + disk.actorsRenewed, 0),
      nodes: simulation.machines.map((machine) => machine.id),
      rerun: (other, tracer) => {
        const run = Run.start(other, { json: false, tracer });
        while (!run.isDone && run.driver.phase === "safety") run.step();
        return run.driver.history;
      },
    };
  }

  private exceptionCheck(): CheckResult {
    const name = "no-exceptions";
    const { exception } = this;
    const violations = exception === null ? [] : [{
      checker: name,
      message: `at ${this.simulation.now} µs: ${exception}`,
    }];
    return {
      name,
      about: "no step throws",
      asserted: true,
      examined: this.simulation.steps,
      found: violations.length,
      violations,
      excused: 0,
      excuses: [],
    };
  }

  private sample(): void {
    this.sinceSample = 0;
    const { simulation: { now, steps, machines, ring }, driver: { history } } = this;
    if (now + history.size > this.progress.mark) {
      this.progress = { mark: now + history.size, steps };
    }
    if (steps - this.progress.steps > SPIN_STEPS * (history.size + ring.rangeCount)) {
      this.exception ??= "a node spins: events follow each other, and no time passes";
    }
    if (this.options.isLean) return;
    const { verdicts, copiesDestroyed, eraPeak } = this.driver.record;
    // No verdicts are sampled until a copy is destroyed, because until then the disks can
    // contradict none.
    if (copiesDestroyed > 0 && verdicts.length < VERDICTS_MAX && this.exception === null) {
      const verdict = verdictOn(this.simulation, verdicts.length, eraPeak);
      if (verdict !== null) verdicts.push(verdict);
    }
    for (const { replica } of machines) {
      if (replica === null) continue;
      this.requestsInFlightPeak = Math.max(
        this.requestsInFlightPeak,
        replica.requestsInFlight,
      );
    }
  }
}

/** Runs a scenario to its end and checks it. */
export function runScenario(scenario: Scenario, options: RunOptions = {}): RunResult {
  return Run.start(scenario, options).finish();
}

const SET_BACK_MS_MAX = 1_000;

/**
 * True if a clock was set back by more than `SET_BACK_MS_MAX`, by a jump or at either end of a
 * skew. Timeouts then come late, and state that waits for them may still be there when the run is
 * over.
 */
function wasClockSetBack({ faults }: Scenario): boolean {
  return faults.some((fault) =>
    isInGroup(fault, "clock") &&
    ("forMs" in fault ? Math.abs(fault.byMs) : -fault.byMs) > SET_BACK_MS_MAX
  );
}

function finalHoldings(
  simulation: Simulation,
  driver: RunDriver,
): Map<string, readonly Holding[]> {
  return new Map([...driver.keys].map((key) => [key, holdingsOf(simulation, key)]));
}

function memberData(replica: Replica | undefined): Evidence["memberData"] {
  return (replica?.membership.entries() ?? []).flatMap(({ member: { id, dataId }, memberStatus }) =>
    dataId !== undefined && memberStatus === "member" ? [{ node: id, dataId }] : []
  );
}
