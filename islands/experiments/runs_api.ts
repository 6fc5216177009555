/** The page's client for the dashboard's API of experiment runs. */
import type { Engine } from "../../lib/experiments/experiment.ts";
import { type ApiResult, askApi, type Fetch, jsonInit } from "../../contract/ask_api.ts";
import type { ReportView, RunOutlook, RunView } from "../../contract/run_api.ts";
import type { Result } from "../../lib/experiments/report/result.ts";

const FOLLOW_MS = 500;

export interface RunRequest {
  /** The name of an experiment in the catalogue, or the JSON definition of a user's experiment. */
  readonly experiment: unknown;
  readonly engine?: Engine;
  readonly seed?: string;
  readonly set?: Readonly<Record<string, string>>;
}

/** Previews and starts runs. Both the dashboard's API and the in-browser runner implement this. */
export interface RunStarter {
  outlook(request: RunRequest): Promise<ApiResult<RunOutlook>>;
  /** Starts a run. The value is null for a run in the browser, which has no page of its own. */
  start(request: RunRequest): Promise<ApiResult<RunView | null>>;
}

export class RunsApi implements RunStarter {
  constructor(private readonly fetchFrom: Fetch = (url, init) => fetch(url, init)) {}

  list(): Promise<ApiResult<{ readonly runs: readonly RunView[] }>> {
    return this.#ask("");
  }

  /** Asks for a preview of the run, without starting it. */
  outlook(request: RunRequest): Promise<ApiResult<RunOutlook>> {
    return this.#ask("?plan=true", jsonInit("POST", request));
  }

  start(request: RunRequest): Promise<ApiResult<RunView>> {
    return this.#ask("", jsonInit("POST", request));
  }

  find(id: string): Promise<ApiResult<RunView>> {
    return this.#ask(`/${id}`);
  }

  /** Polls a run, and yields each answer until the run has ended or a request fails. */
  async *follow(id: string): AsyncGenerator<ApiResult<RunView>> {
    for (;;) {
      const answer = await this.find(id);
      yield answer;
      if (!answer.ok || answer.value.links.stop === undefined) return;
      await new Promise((resolve) => setTimeout(resolve, FOLLOW_MS));
    }
  }

  result(id: string): Promise<ApiResult<Result>> {
    return this.#ask(`/${id}/files/result.json`);
  }

  stop(id: string): Promise<ApiResult<RunView>> {
    return this.#ask(`/${id}/stop`, { method: "POST" });
  }

  resume(id: string): Promise<ApiResult<RunView>> {
    return this.#ask(`/${id}/resume`, { method: "POST" });
  }

  report(id: string): Promise<ApiResult<ReportView>> {
    return this.#ask(`/${id}/report`);
  }

  #ask<T>(path: string, init?: RequestInit): Promise<ApiResult<T>> {
    return askApi(this.fetchFrom, `/api/runs${path}`, init);
  }
}
