/**
 * A mutant is a correct node with one rule missing or wrong. It shows that a checker or an assert
 * can detect the bug.
 */
import type { Scenario } from "../scenario/scenario.ts";
import type { SwarmLimits } from "../scenario/swarm.ts";
import type { FaultHook } from "../world/fault_hook.ts";

export interface Mutant {
  readonly name: string;
  /** The bug, in one line. */
  readonly about: string;
  /** The harm that this bug or a similar one did in a real system, or else the harm it would do. */
  readonly story: string;
  /** The name of the checker that must report the bug. */
  readonly caughtBy: string;
  /**
   * The invariant whose assert must stop the node. Present only if the assert fires before a
   * checker can see the bug's effects.
   */
  readonly invariant?: string;
  /** The number of seeds to try: one of the seeds from 1 to this number must expose the bug. */
  readonly seeds: number;
  /** Builds a scenario that exposes the bug. If absent, random scenarios are used. */
  readonly scenario?: (seed: number) => Scenario;
  /** Restricts the random scenarios, for a bug that needs certain faults. */
  readonly limits?: SwarmLimits;
  /** Returns a new hook that puts the bug into a simulation. */
  readonly createHook: () => FaultHook;
}
