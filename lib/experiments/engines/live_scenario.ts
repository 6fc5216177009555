/**
 * The outcome of a scenario's run, in the form that the simulated and the live engine share.
 * `cluster/experiments` has the code that runs a scenario on real processes.
 */
import type { HoldFault } from "../../faults/faults.ts";
import type { CheckResult } from "../../simulation/checkers/mod.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { History } from "../../simulation/workload/history.ts";
import { disabledRepair } from "../figures/recovery_timer.ts";
import { NOT_TIMED, type Timing } from "../figures/timing.ts";
import type { WorkReading } from "../figures/work.ts";

/** The record of a finished run. It has the same form for simulated and live runs. */
export interface ScenarioOutcome {
  readonly scenario: Scenario;
  readonly history: History;
  /**
   * The results of the checkers. Empty if the run stopped at the end of its load, without healing.
   */
  readonly checks: readonly CheckResult[];
  /** The time at which the load ended and all faults were lifted. */
  readonly healedAtUs: number;
  /**
   * Readings of the nodes' work counters, oldest first. The last one was taken when the copies had
   * converged, or when the engine stopped waiting for that.
   */
  readonly work: readonly WorkReading[];
  /** The time behind the figure `convergeMs`. `recovery` is the time behind `recoverMs`. */
  readonly convergence: Timing;
  readonly recovery: Timing;
  /**
   * The `hold` faults that actually delayed a call or a disk access. Absent for live runs, which do
   * not support holds.
   */
  readonly effectiveHolds?: readonly HoldFault[];
}

/**
 * How far to take a run. `load` stops when the load ends. `losses` also heals the cluster and
 * checks for lost writes. `all` also measures the traffic and the duration of the repair.
 */
export type Extent = "load" | "losses" | "all";

/** Returns the share of the load that is done, from 0 to 1, for a progress bar. */
export function shareDone({ workload, durationMs }: Scenario, history: History): number {
  const total = workload.kind === "mix" ? workload.operations : workload.operations.length;
  const nowMs = (history.operations.at(-1)?.startedAt ?? 0) / 1_000;
  const timed = "forMs" in workload ? (nowMs - history.measuredFrom / 1_000) / workload.forMs : 0;
  return Math.min(1, Math.max(history.measured / total, nowMs / durationMs, timed) || 0);
}

/**
 * Decides how long to keep waiting, after the load, for the replicas to become equal without the
 * help of reads.
 */
export class RepairWait {
  private last = { atMs: -Infinity, differing: Infinity };

  constructor(private readonly scenario: Scenario) {}

  /**
   * Returns the reason to stop waiting, or null if the wait should go on. `atMs` is the time since
   * the load ended. `isUnderWay` returns true while ranges or copies are still being moved.
   */
  reasonToStop(
    atMs: number,
    hasHints: boolean,
    countDiffering: () => number,
    isUnderWay: () => boolean,
  ): Timing | null {
    const { config, convergeWithinMs } = this.scenario;
    const lacking = disabledRepair(config, hasHints ? "hints" : "gap");
    if (atMs >= convergeWithinMs) return lacking ?? NOT_TIMED.late;
    if (config.antiEntropyIntervalMs > 0 || (hasHints && config.hintedHandoff)) return null;
    // No background repair is on, so only work that is already in progress, such as the refill of a
    // disk, can still change a replica. Check every two timeouts whether there is any.
    if (atMs < this.last.atMs + 2 * config.timeoutMs) return null;
    const earlier = this.last.differing;
    this.last = { atMs, differing: countDiffering() };
    if (this.last.differing < earlier || isUnderWay()) return null;
    return lacking ?? NOT_TIMED.unrepaired;
  }
}

interface ScenarioContext {
  readonly signal: AbortSignal;
  /**
   * Reports the share of the scenario that is done, from 0 to 1, and optionally the current
   * activity in words.
   */
  readonly onProgress: (share: number, activity?: string) => void;
}

/**
 * Runs a scenario on real processes. Rejects if the signal is aborted, or if the scenario has a
 * fault that real processes do not support.
 */
export type ScenarioRunner = (
  scenario: Scenario,
  context: ScenarioContext,
  extent: Extent,
) => Promise<ScenarioOutcome>;
