import type { Engine } from "./experiment.ts";

/**
 * Everything that determines the results of a run: the experiment, the engine, the seed and the
 * parameters.
 */
export interface RunPlan {
  readonly experiment: string;
  readonly engine: Engine;
  readonly seed: string;
  /** The parameters that the user has set, as unparsed text. */
  readonly given: Readonly<Record<string, string>>;
  /** The JSON text of a user's own experiment. Absent for an experiment of the catalogue. */
  readonly definition?: string | undefined;
}
