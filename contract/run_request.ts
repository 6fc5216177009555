/** Turns a request to start a run into the run's plan. */
import { formatValue, type ParameterError, type ParameterValue } from "../lib/config/parameters.ts";
import { experimentNamed } from "../lib/experiments/catalogue/catalogue.ts";
import type { Engine } from "../lib/experiments/experiment.ts";
import { customExperiment } from "../lib/experiments/questions/custom_experiment.ts";
import type { RunPlan } from "../lib/experiments/run_plan.ts";

interface PlanRequest {
  /** The name of an experiment in the catalogue, or the JSON definition of a user's experiment. */
  readonly experiment: unknown;
  /** The engine to run on. The default is the experiment's first engine. */
  readonly engine?: Engine | undefined;
  readonly seed: string | number;
  readonly set: Readonly<Record<string, ParameterValue>>;
}

/**
 * Returns the plan for a request. Throws `ParameterError` if the experiment is unknown or invalid.
 */
export function planOf({ experiment: asked, engine, seed, set }: PlanRequest): RunPlan {
  const isNamed = typeof asked === "string";
  const experiment = isNamed ? experimentNamed(asked) : customExperiment(asked);
  return {
    experiment: experiment.name,
    ...(isNamed ? {} : { definition: JSON.stringify(asked) }),
    engine: engine ?? experiment.engines[0] as Engine,
    seed: `${seed}`,
    given: Object.fromEntries(
      Object.entries(set).map(([name, value]) => [name, formatValue(value)]),
    ),
  };
}

/**
 * Returns the issues of a `ParameterError`, each with the name of the request's field that it
 * concerns.
 */
export function fieldErrorsOf({ issues }: ParameterError) {
  return issues.map(({ parameter, message }) => ({ field: fieldOf(parameter), message }));
}

function fieldOf(parameter: string | null): string {
  if (parameter === null) return "";
  return /^(experiment|engine)\b/.test(parameter) ? parameter : `set.${parameter}`;
}
