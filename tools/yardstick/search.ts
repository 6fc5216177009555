/**
 * Measures the fuzzer on one bug: runs consecutive seeds until one exposes the bug or the CPU
 * budget is used up.
 */
import type { Mistake } from "./proofs.ts";
import type { Simulate } from "./planting.ts";

/**
 * A run may take this many times the budget in wall-clock time, plus `RUN_MS_MIN`, to allow for a
 * busy machine. A run that takes longer counts as hanging.
 */
const SLOWDOWN_MAX = 4;
const RUN_MS_MIN = 30_000;

export interface Search {
  /** The last seed that was run. */
  readonly seed: number;
  /**
   * The CPU time of the runs with the bug, in seconds. Start-up and the baseline runs are not
   * counted.
   */
  readonly cpuSeconds: number;
  /** The checker that found the bug within the budget; null if none did. */
  readonly checker: string | null;
  /**
   * True if the last seed hung or crashed the process. No checker reported that, so the bug counts
   * as missed.
   */
  readonly hangs: boolean;
}

export async function search(
  simulate: Simulate,
  bug: Mistake,
  firstSeed: number,
  budgetSeconds: number,
): Promise<Search> {
  const limitMs = RUN_MS_MIN + SLOWDOWN_MAX * budgetSeconds * 1_000;
  let cpuSeconds = 0;
  for (let seed = firstSeed;; seed++) {
    const subject = bug.scenarioOf === undefined ? { seed } : { scenario: bug.scenarioOf(seed) };
    const outcome = await simulate(subject, bug, limitMs);
    if (outcome === null) return { seed, cpuSeconds, checker: null, hangs: true };
    cpuSeconds += outcome.cpuSeconds;
    if (cpuSeconds > budgetSeconds) return { seed, cpuSeconds, checker: null, hangs: false };
    if (outcome.checkers.length === 0) continue;
    const baseline = await simulate(subject, bug.baseline ?? null, limitMs);
    if (baseline === null) return { seed, cpuSeconds, checker: null, hangs: true };
    const checker = outcome.checkers.find((name) => !baseline.checkers.includes(name));
    if (checker !== undefined) return { seed, cpuSeconds, checker, hangs: false };
  }
}
