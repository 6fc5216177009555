/**
 * Runs the simulation that tests the advice of `/choose`. It starts automatically unless it would
 * take long.
 */
import { batch, signal } from "@preact/signals";
import type { Problem } from "../../contract/api.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import { type RunOutlook, UNASKED_MS_MAX } from "../../contract/run_api.ts";
import type { PageRuns } from "../experiments/page_runs/session.ts";
import type { RunRequest } from "../experiments/runs_api.ts";

export class ChoiceSimulation {
  readonly outlook = signal<RunOutlook | null>(null);
  readonly problem = signal<Problem | null>(null);
  /**
   * The page's runs, once they simulate the current question. Null while they belong to an earlier
   * one.
   */
  readonly started = signal<PageRuns | null>(null);
  #request: RunRequest | null = null;

  constructor(private readonly runs: PageRuns | null) {}

  forget(): void {
    this.#request = null;
    this.runs?.stop();
    batch(() => {
      this.started.value = null;
      this.problem.value = null;
      this.outlook.value = null;
    });
  }

  async ask(set: FieldValues): Promise<void> {
    const request: RunRequest = { experiment: "choose", set };
    this.#request = request;
    const answer = await this.runs?.outlook(request);
    if (answer === undefined || request !== this.#request) return;
    if (answer.ok && answer.value.estimateMs <= UNASKED_MS_MAX.simulated) await this.start();
    if (request !== this.#request) return;
    if (answer.ok) this.outlook.value = answer.value;
    else this.problem.value = answer.problem;
  }

  async start(): Promise<void> {
    const request = this.#request;
    const runs = this.runs;
    if (request === null || runs === null) return;
    const answer = await runs.start(request);
    if (request !== this.#request) return;
    this.problem.value = answer.ok ? null : answer.problem;
    this.started.value = answer.ok ? runs : null;
  }
}
