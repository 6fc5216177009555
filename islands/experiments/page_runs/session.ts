/**
 * The page's client of the worker that runs experiments on a static site. It has the same interface
 * as the dashboard's API, so that the same forms work with both.
 */
import { signal } from "@preact/signals";
import type { ApiResult } from "../../../contract/ask_api.ts";
import type { ReportView, RunOutlook } from "../../../contract/run_api.ts";
import { type Calls, connect, type Connection } from "../../../lib/worker_calls.ts";
import type { RunRequest, RunStarter } from "../runs_api.ts";
import type { PageRun, RunServer, RunSetting } from "./server.ts";

export class PageRuns implements RunStarter {
  readonly run = signal<PageRun | null>(null);
  readonly report = signal<ReportView | null>(null);
  #worker: Connection<RunServer> | null = null;

  /** The worker is started only on the first call, because its script is large. */
  constructor(private readonly newWorker: () => Worker, private readonly setting: RunSetting) {}

  outlook(request: RunRequest): Promise<ApiResult<RunOutlook>> {
    return this.#ask((calls) => calls.outlook(request)).catch(failureAnswer);
  }

  /** Starts a run. Resolves as soon as the run has begun or has been refused. */
  start(request: RunRequest): Promise<ApiResult<null>> {
    const { promise, resolve } = Promise.withResolvers<ApiResult<null>>();
    const onOutlook = (answer: ApiResult<RunOutlook>): void => {
      if (answer.ok) this.report.value = null;
      resolve(answer.ok ? { ...answer, value: null } : answer);
    };
    const onRun = (run: PageRun): void => {
      this.run.value = run;
    };
    const onReport = (report: ReportView): void => {
      this.report.value = report;
    };
    this.#ask((calls) => calls.run(request, this.setting, onOutlook, onRun, onReport))
      .catch((error) => resolve(failureAnswer(error)));
    return promise;
  }

  stop(): void {
    if (this.#worker !== null) this.#ask((calls) => calls.stop()).catch(() => {});
  }

  /**
   * Returns the content of one of the report's files, or null if there is no file with that name.
   */
  file(name: string): Promise<string | null> {
    return this.#ask((calls) => calls.file(name)).catch(() => null);
  }

  /**
   * Calls the worker. A failure ends the worker and its run, and the next call starts a new worker.
   */
  async #ask<T>(call: (calls: Calls<RunServer>) => Promise<T>): Promise<T> {
    this.#worker ??= connect<RunServer>(this.newWorker());
    const worker = this.#worker;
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

function failureAnswer({ message: detail }: Error): ApiResult<never> {
  const title = "The script that runs experiments has failed";
  return { ok: false, node: null, problem: { type: "about:blank", title, status: 0, detail } };
}
