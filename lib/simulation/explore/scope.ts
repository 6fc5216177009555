/**
 * A *scope* is one subject of an exhaustive search: a small cluster, a few requests, and the faults
 * that may occur.
 */
import type { Fault } from "../../faults/faults.ts";
import type { ScenarioInput } from "../scenario/scenario.ts";

export interface Scope {
  readonly name: string;
  /** A one-line description of what the scope explores. */
  readonly about: string;
  /**
   * The scenario to explore, as an ordered run. Without deviations, its requests and faults happen
   * at their listed times.
   */
  readonly scenario: ScenarioInput;
  /**
   * The time from which the search tries deviations, in ms. Until then the run only prepares the
   * state.
   */
  readonly fromMs: number;
  /** The faults that the search may inject. From `fromMs` on, it tries each before every event. */
  readonly faults: readonly Fault[];
  /** True if the search also lets calls and their answers arrive twice. */
  readonly duplicates?: boolean;
  /**
   * True if the search also tries other values for the replicas' random draws. With gossip there
   * are too many draws for that.
   */
  readonly draws?: boolean;
  /**
   * True if each run continues until the replicas are equal, so that every checker can be applied.
   */
  readonly heals?: boolean;
}
