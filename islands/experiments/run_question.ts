/** What a run would do, and its start: the part that all forms for runs share. */
import { batch, signal } from "@preact/signals";
import type { Problem } from "../../contract/api.ts";
import type { Answer } from "../../contract/ask_api.ts";
import type { RunOutlook, RunView } from "../../contract/run_api.ts";
import type { RunRequest, RunStarter } from "./runs_api.ts";

/** What the server has found out before the form is shown. */
export interface KnownAnswer {
  readonly outlook: RunOutlook | null;
  readonly problem: Problem | null;
}

export abstract class RunQuestion {
  readonly outlook;
  readonly problem;
  readonly busy = signal(false);
  #asked = 0;

  constructor({ outlook, problem }: KnownAnswer, private readonly api: RunStarter) {
    this.outlook = signal(outlook);
    this.problem = signal(problem);
  }

  /** Passes the run that the form describes to `question`, or answers with what is wrong with it. */
  protected abstract ask<T>(
    question: (request: RunRequest) => Promise<Answer<T>>,
  ): Promise<Answer<T>>;

  /** Asks the server what the run would do. Only the answer to the latest question counts. */
  async check(): Promise<void> {
    const asked = ++this.#asked;
    const answer = await this.ask((request) => this.api.outlook(request));
    if (asked !== this.#asked || this.busy.peek()) return;
    batch(() => {
      this.outlook.value = answer.ok ? answer.value : null;
      this.problem.value = answer.ok ? null : answer.problem;
    });
  }

  /** Starts the run. Returns it if it has a page of its own; null also if it was refused. */
  async start(): Promise<RunView | null> {
    if (this.busy.value) return null;
    this.busy.value = true;
    const answer = await this.ask((request) => this.api.start(request));
    const run = answer.ok ? answer.value : null;
    batch(() => {
      // Until that page is there, the form cannot be sent again.
      this.busy.value = run !== null;
      this.problem.value = answer.ok ? null : answer.problem;
    });
    return run;
  }
}
