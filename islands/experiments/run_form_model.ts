/**
 * The state of the form that runs an experiment: its values, their errors, and a preview of the
 * run.
 */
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

/** The result of the server's check of the form's initial values. */
export interface KnownAnswer {
  readonly outlook: RunOutlook | null;
  readonly problem: Problem | null;
}

/** The form's initial state, as the server rendered it. */
export interface RunFormStart extends KnownAnswer {
  readonly engine: Engine;
  readonly seed: string;
  /** The values of the parameters, by field name. */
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
  /** The request that was checked last, which `outlook` describes. */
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

  /**
   * Asks for a preview of the run. The answer is ignored if a newer check has begun meanwhile, or a
   * run is being started.
   */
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

  /**
   * Starts the run and returns it. Returns null if the run was refused, or has no page of its own.
   */
  async start(): Promise<RunView | null> {
    if (this.busy.value) return null;
    this.busy.value = true;
    const answer = await this.api.start(this.request.peek());
    const run = answer.ok ? answer.value : null;
    batch(() => {
      // The form stays busy until the run's page has loaded, so that it cannot be submitted twice.
      this.busy.value = run !== null;
      this.problem.value = answer.ok ? null : answer.problem;
    });
    return run;
  }
}
