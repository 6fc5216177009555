/** A scope: a small cluster, a few requests, and what may go wrong in it. */
import type { Fault } from "../../faults/faults.ts";
import type { ScenarioInput } from "../scenario/scenario.ts";

export interface Scope {
  readonly name: string;
  /** What it explores, in one line. */
  readonly about: string;
  /** An ordered run. Its requests and faults come in the default order at their times. */
  readonly scenario: ScenarioInput;
  /** Deviations begin at this time, ms: before it the run only prepares the state. */
  readonly fromMs: number;
  /** Each of these may begin at any moment. */
  readonly faults: readonly Fault[];
  /** Whether calls and their answers may also arrive twice. */
  readonly duplicates?: boolean;
  /** Whether other random numbers are tried. With gossip there are too many. */
  readonly draws?: boolean;
  /** Explores on until the replicas are equal, and applies every checker then. */
  readonly heals?: boolean;
}
