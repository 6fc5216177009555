/**
 * Describes an experiment of the catalogue as plain data, for `experiment list --json`, the API and
 * the web forms.
 */
import type { Engine, Experiment } from "../experiment.ts";
import type { ParameterInput } from "../../config/parameter_input.ts";
import { formatValue } from "../../config/parameters.ts";

export interface ExperimentDescription {
  readonly name: string;
  readonly title: string;
  readonly question: string;
  readonly reproduces: string;
  readonly engines: readonly Engine[];
  readonly parameters: readonly {
    readonly name: string;
    /** The default value, as the text that `--set` and the forms accept. */
    readonly default: string;
    readonly about: string;
    readonly allowed: string;
    readonly input: ParameterInput;
  }[];
}

export function describeExperiment(experiment: Experiment): ExperimentDescription {
  const { name, title, question, reproduces, engines, parameters } = experiment;
  return {
    name,
    title,
    question,
    reproduces,
    engines,
    parameters: Object.entries(parameters).map(([name, parameter]) => ({
      name,
      default: formatValue(parameter.default),
      about: parameter.about,
      allowed: parameter.allowed,
      input: parameter.input,
    })),
  };
}
