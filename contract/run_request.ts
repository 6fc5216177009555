/** What is asked for when a run is started, and the plan that is made from it. */
import { formatValue, type ParameterError, type ParameterValue } from "../lib/config/parameters.ts";
import { experimentNamed } from "../lib/experiments/catalogue/catalogue.ts";
import type { Engine } from "../lib/experiments/experiment.ts";
import { customExperiment } from "../lib/experiments/questions/custom_experiment.ts";
import type { RunPlan } from "../lib/experiments/run_plan.ts";

interface PlanRequest {
  /** A name of the catalogue, or an experiment as data. */
  readonly experiment: unknown;
  /** By default the experiment's first one. */
  readonly engine?: Engine | undefined;
  readonly seed: string | number;
  readonly set: Readonly<Record<string, ParameterValue>>;
}

/** Throws `ParameterError`. */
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

/** The errors by the names of the request's fields. */
export function fieldErrorsOf({ issues }: ParameterError) {
  return issues.map(({ parameter, message }) => ({ field: fieldOf(parameter), message }));
}

function fieldOf(parameter: string | null): string {
  if (parameter === null) return "";
  return /^(experiment|engine)\b/.test(parameter) ? parameter : `set.${parameter}`;
}
