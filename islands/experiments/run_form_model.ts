/** The form that runs an experiment: its values, their errors, and what the run would do. */
import { batch, computed, type ReadonlySignal, signal } from "@preact/signals";
import type { Engine } from "../../lib/experiments/experiment.ts";
import {
  errorsByField,
  type FieldDeclaration,
  type FieldValues,
} from "../../contract/forms/fields.ts";
import { fieldsOf, settingsOf } from "../../contract/forms/run_fields.ts";
import type { Problem } from "../../contract/api.ts";
import type { ExperimentView, RunOutlook, RunView } from "../../contract/run_api.ts";
import type { RunRequest, RunStarter } from "./runs_api.ts";

/** What the server has found out before the form is shown. */
export interface KnownAnswer {
  readonly outlook: RunOutlook | null;
  readonly problem: Problem | null;
}

/** What the form shows first. */
export interface RunFormStart extends KnownAnswer {
  readonly engine: Engine;
  readonly seed: string;
  /** By field. */
  readonly values: FieldValues;
}

export class RunFormModel {
  readonly fields: readonly FieldDeclaration[];
  readonly engine;
  readonly seed;
  readonly values;
  readonly errors: ReadonlySignal<FieldValues>;
  readonly request: ReadonlySignal<RunRequest>;
  readonly outlook;
  readonly problem;
  readonly busy = signal(false);
  /** The request that `outlook` is about. */
  readonly checked;
  #asked = 0;

  constructor(
    readonly experiment: ExperimentView,
    start: RunFormStart,
    private readonly api: RunStarter,
  ) {
    this.outlook = signal(start.outlook);
    this.problem = signal(start.problem);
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
    this.checked = signal(this.request.peek());
  }

  change(name: string, value: string): void {
    this.values.value = { ...this.values.value, [name]: value };
  }

  /** Asks the server what the run would do. Only the answer to the latest question counts. */
  async check(): Promise<void> {
    const asked = ++this.#asked;
    const request = this.request.peek();
    const answer = await this.api.outlook(request);
    if (asked !== this.#asked || this.busy.peek()) return;
    batch(() => {
      this.checked.value = request;
      this.outlook.value = answer.ok ? answer.value : null;
      this.problem.value = answer.ok ? null : answer.problem;
    });
  }

  /** Starts the run. Returns it if it has a page of its own; null also if it was refused. */
  async start(): Promise<RunView | null> {
    if (this.busy.value) return null;
    this.busy.value = true;
    const answer = await this.api.start(this.request.peek());
    const run = answer.ok ? answer.value : null;
    batch(() => {
      // Until that page is there, the form cannot be sent again.
      this.busy.value = run !== null;
      this.problem.value = answer.ok ? null : answer.problem;
    });
    return run;
  }
}
