/**
 * Experiments that run in the page, where there is no dashboard to run them. Answers questions as the
 * dashboard's API does, so that the forms are the same.
 */
import { signal } from "@preact/signals";
import type { Answer } from "../../../contract/ask_api.ts";
import type { ReportView, RunOutlook } from "../../../contract/run_api.ts";
import { type Calls, connect, type Connection } from "../../../lib/worker_calls.ts";
import type { RunRequest, RunStarter } from "../runs_api.ts";
import type { PageRun, RunServer, RunSetting } from "./server.ts";

export class PageRuns implements RunStarter {
  readonly run = signal<PageRun | null>(null);
  readonly report = signal<ReportView | null>(null);
  #worker: Connection<RunServer> | null = null;

  /** The worker is started by the first question: its script is large. */
  constructor(private readonly newWorker: () => Worker, private readonly setting: RunSetting) {}

  outlook(request: RunRequest): Promise<Answer<RunOutlook>> {
    return this.#ask((calls) => calls.outlook(request)).catch(failureAnswer);
  }

  /** Resolves when the run begins or is refused. */
  start(request: RunRequest): Promise<Answer<null>> {
    const { promise, resolve } = Promise.withResolvers<Answer<null>>();
    const onOutlook = (answer: Answer<RunOutlook>): void => {
      if (answer.ok) this.report.value = null;
      resolve(answer.ok ? { ...answer, value: null } : answer);
    };
    const onRun = (run: PageRun): void => void (this.run.value = run);
    const onReport = (report: ReportView): void => void (this.report.value = report);
    this.#ask((calls) => calls.run(request, this.setting, onOutlook, onRun, onReport))
      .catch((error) => resolve(failureAnswer(error)));
    return promise;
  }

  stop(): void {
    if (this.#worker !== null) this.#ask((calls) => calls.stop()).catch(() => {});
  }

  /** A file of the report; null if there is none with that name. */
  file(name: string): Promise<string | null> {
    return this.#ask((calls) => calls.file(name)).catch(() => null);
  }

  /** A failure ends the worker and its run. The next question starts a new worker. */
  async #ask<T>(call: (calls: Calls<RunServer>) => Promise<T>): Promise<T> {
    const worker = this.#worker ??= connect<RunServer>(this.newWorker());
    try {
      return await call(worker.calls);
    } catch (error) {
      worker.close(error);
      if (this.#worker === worker) this.#worker = null;
      const run = this.run.peek();
      if (run?.state === "running") {
        this.run.value = { ...run, state: "failed", failure: (error as Error).message };
      }
      throw error;
    }
  }
}

function failureAnswer({ message: detail }: Error): Answer<never> {
  const title = "The script that runs experiments has failed";
  return { ok: false, node: null, problem: { type: "about:blank", title, status: 0, detail } };
}
