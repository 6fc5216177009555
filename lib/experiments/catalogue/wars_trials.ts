/**
 * Runs Monte Carlo trials of the WARS model for one point of an experiment, block by block, and
 * reports the progress.
 */
import {
  BLOCK_TRIALS,
  requireModel,
  WarsEngine,
  type WarsModel,
  type WarsTally,
} from "../../wars/wars.ts";
import type { PointContext } from "../experiment.ts";

export const TRIALS_BOUNDS = { least: 1_000, most: 4_000_000_000 } as const;

/**
 * Returns a tolerance for comparing two estimates of one share: six times the largest possible
 * standard error. Chance hardly ever makes them differ by more.
 */
export function shareSlack(trials: number): number {
  return 3 / Math.sqrt(trials);
}

export function warsTrials(model: WarsModel, trials: number, context: PointContext): WarsTally {
  requireModel(model);
  const engine = new WarsEngine(model);
  const random = context.random.child("wars");
  const blocks = Math.ceil(trials / BLOCK_TRIALS);
  for (let block = 0; block < blocks; block++) {
    engine.runBlock(block, Math.min(BLOCK_TRIALS, trials - block * BLOCK_TRIALS), random);
    context.onProgress((block + 1) / blocks);
  }
  return engine.tally;
}
