/** The form that runs an experiment: its values, their errors, and what the run would do. */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import type { Engine } from "../../lib/experiments/experiment.ts";
import {
  errorsByField,
  type FieldDeclaration,
  type FieldValues,
} from "../../contract/forms/fields.ts";
import { fieldsOf, settingsOf } from "../../contract/forms/run_fields.ts";
import type { Answer } from "../../contract/ask_api.ts";
import type { ExperimentView } from "../../contract/run_api.ts";
import { type KnownAnswer, RunQuestion } from "./run_question.ts";
import type { RunRequest, RunStarter } from "./runs_api.ts";

/** What the form shows first. */
export interface RunFormStart extends KnownAnswer {
  readonly engine: Engine;
  readonly seed: string;
  /** By field. */
  readonly values: FieldValues;
}

export class RunFormModel extends RunQuestion {
  readonly fields: readonly FieldDeclaration[];
  readonly engine;
  readonly seed;
  readonly values;
  readonly errors: ReadonlySignal<FieldValues>;
  readonly request: ReadonlySignal<RunRequest>;

  constructor(readonly experiment: ExperimentView, start: RunFormStart, api: RunStarter) {
    super(start, api);
    this.fields = fieldsOf(experiment);
    this.engine = signal(start.engine);
    this.seed = signal(start.seed);
    this.values = signal(start.values);
    this.errors = computed(() => errorsByField(this.problem.value));
    this.request = computed(() => ({
      experiment: experiment.name,
      engine: this.engine.value,
      seed: this.seed.value,
      set: settingsOf(this.fields, this.values.value),
    }));
  }

  change(name: string, value: string): void {
    this.values.value = { ...this.values.value, [name]: value };
  }

  protected override ask<T>(
    question: (request: RunRequest) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    return question(this.request.peek());
  }
}
