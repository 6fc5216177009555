/** What both engines tell of a scenario's run. `cluster/experiments` runs it on real processes. */
import type { HoldFault } from "../../faults/faults.ts";
import type { CheckResult } from "../../simulation/checkers/mod.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { History } from "../../simulation/workload/history.ts";
import { lackingSetting } from "../figures/recovery_timer.ts";
import { NOT_TIMED, type Timing } from "../figures/timing.ts";
import type { WorkReading } from "../figures/work.ts";

/** A run that has ended: the same of a simulated and of a live one. */
export interface ScenarioOutcome {
  readonly scenario: Scenario;
  readonly history: History;
  /** Empty if the run has ended with its load. */
  readonly checks: readonly CheckResult[];
  /** When the load and the faults ended. */
  readonly healedAtUs: number;
  /** In the order of time. The last is from the end of `convergeMs`, or from where it was given up. */
  readonly work: readonly WorkReading[];
  /** The figures `convergeMs` and `recoverMs`. */
  readonly convergence: Timing;
  readonly recovery: Timing;
  /** The holds that have kept something back. Only the simulator has them. */
  readonly holdsFelt?: readonly HoldFault[];
}

/**
 * How much of a run is wanted: the `load` alone; also the healing, which tells the `losses`; or `all`
 * figures, with the traffic and the time of the repair.
 */
export type Extent = "load" | "losses" | "all";

/** The share of the load that is done, for progress. */
export function shareDone({ workload, durationMs }: Scenario, history: History): number {
  const total = workload.kind === "mix" ? workload.operations : workload.operations.length;
  const nowMs = (history.operations.at(-1)?.startedAt ?? 0) / 1_000;
  return Math.min(1, Math.max(history.measured / total, nowMs / durationMs) || 0);
}

/** Decides how long after the load the replicas may take to become equal without any reads. */
export class RepairWait {
  private last = { atMs: -Infinity, differing: Infinity };

  constructor(private readonly scenario: Scenario) {}

  /** Null while the wait goes on. `isUnderWay` tells whether ranges or copies are still moving. */
  whyOver(
    atMs: number,
    hasHints: boolean,
    countDiffering: () => number,
    isUnderWay: () => boolean,
  ): Timing | null {
    const { config, convergeWithinMs } = this.scenario;
    const lacking = lackingSetting(config, hasHints ? "hints" : "gap");
    if (atMs >= convergeWithinMs) return lacking ?? NOT_TIMED.late;
    if (config.antiEntropyIntervalMs > 0 || (hasHints && config.hintedHandoff)) return null;
    // Only what is under way can change a replica, such as the refill of a disk.
    if (atMs < this.last.atMs + 2 * config.timeoutMs) return null;
    const earlier = this.last.differing;
    this.last = { atMs, differing: countDiffering() };
    if (this.last.differing < earlier || isUnderWay()) return null;
    return lacking ?? NOT_TIMED.unrepaired;
  }
}

interface ScenarioContext {
  readonly signal: AbortSignal;
  /** How much of the scenario is done, 0 … 1, and what is going on. */
  readonly onProgress: (share: number, activity?: string) => void;
}

/** Rejects when the signal is aborted, or when a fault is not possible on real processes. */
export type ScenarioRunner = (
  scenario: Scenario,
  context: ScenarioContext,
  extent: Extent,
) => Promise<ScenarioOutcome>;
