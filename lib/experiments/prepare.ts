/**
 * Finds the experiment that a run's plan refers to: either one of the catalogue, or a user's own,
 * whose definition is part of the plan.
 */
import { experimentNamed, prepare } from "./catalogue/catalogue.ts";
import type { Experiment, Prepared } from "./experiment.ts";
import { customExperiment } from "./questions/custom_experiment.ts";
import type { RunPlan } from "./run_plan.ts";

/**
 * Returns the experiment of a plan. Throws `ParameterError` if its name is unknown or its
 * definition is invalid.
 */
export function experimentOf(
  { experiment, definition }: Pick<RunPlan, "experiment" | "definition">,
): Experiment {
  return definition === undefined
    ? experimentNamed(experiment)
    : customExperiment(JSON.parse(definition));
}

/** Parses the parameters of a run. Throws `ParameterError`. */
export function preparePlan(
  { experiment, definition, engine, given }: Omit<RunPlan, "seed" | "engine"> & {
    readonly engine?: RunPlan["engine"] | undefined;
  },
): Prepared {
  if (definition === undefined) return prepare(experiment, engine, given);
  const own = customExperiment(JSON.parse(definition));
  return { ...own.prepare(engine ?? own.engines[0] ?? "simulated", given), definition };
}
