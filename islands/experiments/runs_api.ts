/** A client of the API of experiments and their runs. */
import type { Engine } from "../../lib/experiments/experiment.ts";
import { type Answer, askApi, type Fetch, jsonInit } from "../../contract/ask_api.ts";
import type { ReportView, RunOutlook, RunView } from "../../contract/run_api.ts";
import type { Result } from "../../lib/experiments/report/result.ts";

const FOLLOW_MS = 500;

export interface RunRequest {
  /** A name of the catalogue, or an experiment as data. */
  readonly experiment: unknown;
  readonly engine?: Engine;
  readonly seed?: string;
  readonly set?: Readonly<Record<string, string>>;
}

/** Who can say what a run would do, and start it. */
export interface RunStarter {
  outlook(request: RunRequest): Promise<Answer<RunOutlook>>;
  /** Null for a run that has no page of its own. */
  start(request: RunRequest): Promise<Answer<RunView | null>>;
}

export class RunsApi implements RunStarter {
  constructor(private readonly fetchFrom: Fetch = (url, init) => fetch(url, init)) {}

  list(): Promise<Answer<{ readonly runs: readonly RunView[] }>> {
    return this.#ask("");
  }

  /** What the run would do. */
  outlook(request: RunRequest): Promise<Answer<RunOutlook>> {
    return this.#ask("?plan=true", jsonInit("POST", request));
  }

  start(request: RunRequest): Promise<Answer<RunView>> {
    return this.#ask("", jsonInit("POST", request));
  }

  find(id: string): Promise<Answer<RunView>> {
    return this.#ask(`/${id}`);
  }

  /** The run's states until it has ended, or until the dashboard does not tell. */
  async *follow(id: string): AsyncGenerator<Answer<RunView>> {
    for (;;) {
      const answer = await this.find(id);
      yield answer;
      if (!answer.ok || answer.value.links.stop === undefined) return;
      await new Promise((resolve) => setTimeout(resolve, FOLLOW_MS));
    }
  }

  result(id: string): Promise<Answer<Result>> {
    return this.#ask(`/${id}/files/result.json`);
  }

  stop(id: string): Promise<Answer<RunView>> {
    return this.#ask(`/${id}/stop`, { method: "POST" });
  }

  resume(id: string): Promise<Answer<RunView>> {
    return this.#ask(`/${id}/resume`, { method: "POST" });
  }

  report(id: string): Promise<Answer<ReportView>> {
    return this.#ask(`/${id}/report`);
  }

  #ask<T>(path: string, init?: RequestInit): Promise<Answer<T>> {
    return askApi(this.fetchFrom, `/api/runs${path}`, init);
  }
}
