/**
 * One run of a scenario, from the first request to the results of the checkers. It can be executed step
 * by step, cloned at any time, or executed at once.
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
  wrongTrees,
} from "./healing.ts";
import { type SometimesCounts, sometimesOf } from "./report/sometimes.ts";
import { RunDriver } from "./run_driver.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { operationsOf } from "./scenario/script.ts";
import { hasLostMember, hasTimeFor, mustReap } from "./unfinished.ts";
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

export interface RunOptions {
  /** Whether messages and records go through JSON (default). The trace hash is the same without it. */
  readonly json?: boolean;
  /** For figures alone: no trace hash, no samples for the checkers, and a compact history. */
  readonly isLean?: boolean;
  readonly hook?: FaultHook;
  readonly tracer?: Tracer;
}

export interface RunResult extends OperationCounts {
  readonly name: string;
  readonly seed: number;
  /** Whether no asserted checker found a violation, and the run shows something. */
  readonly ok: boolean;
  /** Why the run shows nothing; null if it does. */
  readonly unproven: string | null;
  readonly checks: readonly CheckResult[];
  /** The first violations of each asserted checker. */
  readonly violations: readonly Violation[];
  /** Acknowledged writes that are lost because faults destroyed W of their copies. */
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
  /** Events that the scenario's order names and that did not come. */
  readonly missingEvents: readonly string[];
  readonly traceHash: string;
}

/** The requests in flight and the cluster's health are sampled once in this many steps, and at the end. */
const SAMPLE_EVERY = 256;
/** No sound run takes so many steps in one instant, for each of its operations and ranges. */
const SPIN_STEPS = 1_000;
const VERDICTS_MAX = 1_000;

export class Run {
  readonly simulation: Simulation;
  private requestsInFlightPeak = 0;
  private sinceSample = 0;
  /** The time and the number of operations when either last changed, and the steps until then. */
  private progress = { mark: 0, steps: 0 };
  /** What has ended the run before its time, if anything. */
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
    if (options.tracer !== undefined) this.simulation.tracer = options.tracer;
    if (!options.isLean) return;
    this.simulation.hash = null;
    const { history } = this.driver;
    if (scenario.workload.kind === "mix") history.compact ??= compactor(history.values);
  }

  /** Sets up the scenario without executing a step. */
  static start(scenario: Scenario, options: RunOptions = {}): Run {
    return new Run(scenario, options);
  }

  get driver(): RunDriver {
    return this.simulation.driver as RunDriver;
  }

  /** The scenario, with each occurrence of its recurring faults until now as a fault of its own. */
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
    } catch (error) {
      this.exception = error instanceof Error ? `${error.name}: ${error.message}` : `${error}`;
    }
    if (++this.sinceSample >= SAMPLE_EVERY || this.isDone) this.sample();
  }

  /** Executes at most this many steps. Returns whether the run is done. */
  advance(steps: number): boolean {
    for (let left = steps; left > 0 && !this.isDone; left--) this.step();
    return this.isDone;
  }

  /** Executes all remaining steps, and checks the run. */
  finish(): RunResult {
    while (!this.isDone) this.step();
    return this.result();
  }

  /** An independent copy, without the tracer. It reaches the same trace hash. */
  clone(): Run {
    return this.copyWith(this.scenario, this.simulation.clone());
  }

  /** A cheap copy: see `Simulation.fork`. */
  fork(): Run {
    return this.copyWith(this.scenario, this.simulation.fork());
  }

  private copyWith(scenario: Scenario, simulation: Simulation): Run {
    const { tracer: _tracer, ...options } = this.options;
    const copy = new Run(scenario, options, simulation);
    return copyFields<Run>(this, copy, ["scenario", "options", "simulation"]);
  }

  /**
   * A copy that goes on with another scenario. Until now (inclusive) both must list the same acts,
   * and they may differ only in faults and in listed operations. The copy reaches the trace hash
   * that a run of the other scenario reaches from its beginning.
   */
  continuedWith(scenario: Scenario): Run {
    const driver = this.driver.clone();
    const simulation = this.simulation.clone(driver);
    const { now } = simulation;
    driver.continueWith(scenario, now);
    simulation.dropActs();
    simulation.scheduleActs({ faults: scenario.faults, operations: operationsOf(scenario) }, now);
    return this.copyWith(scenario, simulation);
  }

  /**
   * What these checkers find before the run is done, without operations that have not ended. They
   * must need no end state.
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

  /** The results of the checkers. The run must be done. */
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
        checks.flatMap((each) => each.asserted && each.excusedOperations || []),
      ),
      virtualMs: simulation.now / 1_000,
      events: simulation.steps,
      messages: { ...simulation.messageCounters },
      faults: simulation.faults.tally.counts(simulation.router.network.felt),
      sometimes: sometimesOf(this, checks),
      missingEvents: simulation.ordered?.order.missing ?? [],
      traceHash: simulation.traceHash,
    };
  }

  /**
   * What is known, for checkers and explanations. `isOver`: with the end state. The getters cost much in
   * a large cluster and serve one checker each, so read them before the run goes on.
   */
  evidence(isOver = this.exception === null): Evidence {
    const { simulation, driver, requestsInFlightPeak } = this;
    const scenario = this.scenarioSoFar;
    const { history, record } = driver;
    const causality = new Causality(history);
    const up = runningOf(simulation.machines);
    // Concurrent membership changes can leave a dead member that is neither restarted nor removed.
    const canSettle = isOver && !hasLostMember(simulation);
    const isReaped = isOver && mustReap(simulation, scenario);
    const { antiEntropyIntervalMs: treesMs } = scenario.config;
    const hasTrees = isOver && treesMs > 0;
    const members = activeReplicasOf(up);
    return {
      scenario,
      history,
      record,
      news: new News(record.faults.entries, scenario),
      causality,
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
      unsettled: canSettle ? driver.rounds.workLeft(simulation, this.scenario) : [],
      rangesCut: canSettle ? rangesCut(simulation) : 0,
      get wrongTrees() {
        return hasTrees ? wrongTrees(simulation, (id) => hasTimeFor(treesMs, scenario, id)) : [];
      },
      get formerMembers() {
        return canSettle && !wasClockSetBack(scenario) ? members.flatMap(formerMembersIn) : [];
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
    // Until a copy is destroyed, the disks can contradict no verdict.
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
 * Whether a clock was set back by more than a moment, at the beginning of a skew or at its end. Then
 * timeouts come late, and what waits for them may still be there when the run is over.
 */
function wasClockSetBack({ faults }: Scenario): boolean {
  return faults.some((fault) =>
    (fault.kind === "clock-jump" && -fault.byMs > SET_BACK_MS_MAX) ||
    (fault.kind === "clock-skew" && Math.abs(fault.byMs) > SET_BACK_MS_MAX)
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
