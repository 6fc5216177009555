/** The state of a run's page: the run, and its report, which grows as points finish. */
import { signal } from "@preact/signals";
import type { ApiResult } from "../../contract/ask_api.ts";
import type { Problem } from "../../contract/api.ts";
import type { ReportView, RunState, RunView } from "../../contract/run_api.ts";
import type { RunsApi } from "./runs_api.ts";

export const isOpen = (state: RunState) => state === "queued" || state === "running";

export class RunModel {
  readonly run;
  readonly report;
  readonly problem = signal<Problem | null>(null);
  readonly busy = signal(false);
  #isLoading = false;
  #hasChanged = false;

  constructor(run: RunView, report: ReportView | null, private readonly api: RunsApi) {
    this.run = signal(run);
    this.report = signal(report);
  }

  /**
   * Stores the run's latest state, and reloads the report if points have finished or the state has
   * changed.
   */
  apply(run: RunView): void {
    const before = this.run.peek();
    this.run.value = run;
    const pointsNow = Math.floor(run.progress.done);
    if (pointsNow > (this.report.peek()?.points.done ?? 0) || before.state !== run.state) {
      void this.#load();
    }
  }

  refresh(): Promise<void> {
    return this.#act(() => this.api.find(this.run.peek().id));
  }

  stop(): Promise<void> {
    return this.#act(() => this.api.stop(this.run.peek().id));
  }

  resume(): Promise<void> {
    return this.#act(() => this.api.resume(this.run.peek().id));
  }

  async #act(act: () => Promise<ApiResult<RunView>>): Promise<void> {
    if (this.busy.peek()) return;
    this.busy.value = true;
    const answer = await act();
    this.busy.value = false;
    this.problem.value = answer.ok ? null : answer.problem;
    if (answer.ok) this.apply(answer.value);
  }

  /**
   * Fetches the report, one request at a time. A change during a request causes one more request.
   */
  async #load(): Promise<void> {
    this.#hasChanged = true;
    if (this.#isLoading) return;
    this.#isLoading = true;
    while (this.#hasChanged) {
      this.#hasChanged = false;
      const answer = await this.api.report(this.run.peek().id);
      if (answer.ok) this.report.value = answer.value;
    }
    this.#isLoading = false;
  }
}
