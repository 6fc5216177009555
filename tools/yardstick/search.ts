/** One measurement: consecutive seeds of the fuzzer, until one shows a bug or the budget is used. */
import type { Mistake } from "./proofs.ts";
import type { Simulate } from "./planting.ts";

/** Room for a busy machine, beyond the budget. A run that takes longer hangs. */
const SLOWDOWN_MAX = 4;
const RUN_MS_MIN = 30_000;

export interface Search {
  /** The last seed that was run. */
  readonly seed: number;
  /** Of the runs with the bug. Loading, and the runs that they are compared with, do not count. */
  readonly cpuSeconds: number;
  /** The checker that found the bug within the budget; null if none did. */
  readonly checker: string | null;
  /** The seed hung or ended the process. No checker has reported that, so the bug is missed. */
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
    const outcome = await simulate({ seed }, bug, limitMs);
    if (outcome === null) return { seed, cpuSeconds, checker: null, hangs: true };
    cpuSeconds += outcome.cpuSeconds;
    if (cpuSeconds > budgetSeconds) return { seed, cpuSeconds, checker: null, hangs: false };
    if (outcome.checkers.length === 0) continue;
    const baseline = await simulate({ seed }, bug.baseline ?? null, limitMs);
    if (baseline === null) return { seed, cpuSeconds, checker: null, hangs: true };
    const checker = outcome.checkers.find((name) => !baseline.checkers.includes(name));
    if (checker !== undefined) return { seed, cpuSeconds, checker, hangs: false };
  }
}
