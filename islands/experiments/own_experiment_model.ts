/** The text that describes an experiment, what is wrong with it, and what it would do. */
import { computed, signal } from "@preact/signals";
import { definitionWarnings } from "../../lib/experiments/custom/definition.ts";
import { ParameterError } from "../../lib/experiments/parameters.ts";
import { ScenarioError } from "../../lib/simulation/scenario/fields.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import type { Answer } from "../../contract/ask_api.ts";
import { type KnownAnswer, RunQuestion } from "./run_question.ts";
import type { RunRequest, RunStarter } from "./runs_api.ts";

export interface OwnExperimentStart extends KnownAnswer {
  readonly text: string;
}

export class OwnExperimentModel extends RunQuestion {
  readonly text;
  /** The settings without effect. Invalid text has none: it gets a problem instead. */
  readonly warnings;

  constructor(start: OwnExperimentStart, api: RunStarter) {
    super(start, api);
    this.text = signal(start.text);
    this.warnings = computed(() => {
      try {
        return definitionWarnings(parseJsonText(this.text.value, "the text"));
      } catch (error) {
        if (error instanceof ScenarioError || error instanceof ParameterError) return [];
        throw error;
      }
    });
  }

  protected override ask<T>(
    question: (request: RunRequest) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    let experiment: unknown;
    try {
      experiment = parseJsonText(this.text.peek(), "the text");
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      const problem = { type: "about:blank", title: "This is not JSON", status: 400 };
      return Promise.resolve({
        ok: false,
        node: null,
        problem: { ...problem, detail: error.message },
      });
    }
    return question({ experiment });
  }
}
