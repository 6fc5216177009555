/**
 * The worker that runs experiments in the browser. It does the dashboard's job, but without storage
 * and without real processes. It starts further workers, which compute the points.
 */
import { estimateMs } from "../../../lib/experiments/estimate.ts";
import type { Prepared } from "../../../lib/experiments/experiment.ts";
import { ParameterError } from "../../../lib/config/parameters.ts";
import { experimentOf, preparePlan } from "../../../lib/experiments/prepare.ts";
import { fileText } from "../../../lib/experiments/report/report_files.ts";
import {
  commandOf,
  type PointResult,
  type Result,
  resultOf,
} from "../../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../../lib/experiments/run_plan.ts";
import { PointFailure } from "../../../lib/experiments/runner.ts";
import { runOnWorkers } from "../../../lib/experiments/workers.ts";
import type { ApiResult } from "../../../contract/ask_api.ts";
import { reportView } from "../../../contract/report_views.ts";
import type { ReportView, RunOutlook, RunShare } from "../../../contract/run_api.ts";
import { fieldErrorsOf, planOf } from "../../../contract/run_request.ts";
import type { RunRequest } from "../runs_api.ts";

/**
 * The least time between two interim reports, because drawing their plots takes CPU time from the
 * run.
 */
const REPORT_EVERY_MS = 1_000;

/** The state of a run in the browser. There is at most one run, and a new one replaces it. */
export interface PageRun {
  readonly state: "running" | "stopped" | "done" | "failed";
  readonly progress: RunShare;
  /** Why the run failed, or null if it did not fail. */
  readonly failure: string | null;
  /** The shell command that repeats the run. */
  readonly command: string;
}

/** The settings that the worker needs from the page before it can start a run. */
export interface RunSetting {
  /** The URL of the worker script that computes points. */
  readonly points: string;
  /** The version of Dynamo Simulator, which reports record. */
  readonly version: string;
}

interface Started {
  readonly plan: RunPlan;
  readonly prepared: Prepared;
  readonly points: PointResult[];
  readonly startedAt: string;
  readonly version: string;
  readonly stop: AbortController;
}

export class RunServer {
  private started: Started | null = null;

  constructor(private readonly newWorker: (script: string) => Worker) {}

  outlook(request: RunRequest): ApiResult<RunOutlook> {
    return outlookOf(request);
  }

  stop(): void {
    this.started?.stop.abort();
  }

  /**
   * Passes the request's preview to `onOutlook`. If the request is valid, runs it in place of the
   * current run.
   */
  async run(
    request: RunRequest,
    { points: script, version }: RunSetting,
    onOutlook: (answer: ApiResult<RunOutlook>) => void,
    onRun: (run: PageRun) => void,
    onReport: (report: ReportView) => void,
  ): Promise<void> {
    const answer = outlookOf(request);
    onOutlook(answer);
    if (!answer.ok) return;
    this.stop();
    const plan = planFor(request);
    const prepared = preparePlan(plan);
    const started: Started = {
      plan,
      prepared,
      points: [],
      startedAt: new Date().toISOString(),
      version,
      stop: new AbortController(),
    };
    this.started = started;
    let run: PageRun = {
      state: "running",
      progress: { done: 0, total: prepared.pointCount, leftMs: null },
      failure: null,
      command: commandOf(plan),
    };
    const update = (change: Partial<PageRun>) => {
      run = { ...run, ...change };
      // A run that has been replaced by a newer one reports nothing more.
      if (this.started === started) onRun(run);
    };
    let reportedMs = performance.now();
    let failure: string | null = null;
    try {
      await runOnWorkers(prepared, plan, {
        seed: plan.seed,
        signal: started.stop.signal,
        newWorker: () => this.newWorker(script),
        workers: workersFor(prepared),
        onPoint: (point) => {
          started.points.push(point);
          if (performance.now() - reportedMs < REPORT_EVERY_MS) return;
          this.report(started, onReport);
          reportedMs = performance.now();
        },
        onProgress: (progress) => update({ progress }),
      });
    } catch (error) {
      if (!(error instanceof PointFailure)) throw error;
      failure = error.message;
    }
    this.report(started, onReport);
    const isComplete = started.points.length === prepared.pointCount;
    if (failure !== null) update({ state: "failed", failure });
    else update({ state: isComplete ? "done" : "stopped", failure });
  }

  private report(started: Started, onReport: (report: ReportView) => void): void {
    if (this.started !== started) return;
    const result = resultSoFar(started);
    if (result === null) return;
    const report = reportView({ experiment: started.prepared.experiment, result });
    onReport(report);
  }

  file(name: string): string | null {
    const { started } = this;
    if (started === null) return null;
    const result = resultSoFar(started);
    return result === null ? null : fileText(name, experimentOf(started.plan), result);
  }
}

function planFor({ experiment, engine, seed = "1", set = {} }: RunRequest): RunPlan {
  return planOf({ experiment, engine, seed, set });
}

function outlookOf(request: RunRequest): ApiResult<RunOutlook> {
  try {
    const plan = planFor(request);
    const prepared = preparePlan(plan);
    return {
      ok: true,
      status: 200,
      node: null,
      value: {
        points: prepared.pointCount,
        estimateMs: Math.round(estimateMs(prepared, workersFor(prepared))),
        command: commandOf(plan),
        workbench: prepared.experiment.asQuestion?.(prepared.parameters, plan.seed),
      },
    };
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    return {
      ok: false,
      node: null,
      problem: {
        type: "about:blank",
        title: "The experiment cannot run so",
        status: 400,
        detail: error.message,
        errors: fieldErrorsOf(error),
      },
    };
  }
}

/**
 * Returns how many workers to start: at most one for each task, leaving one core free for the page.
 */
function workersFor({ pointCount, runCount }: Prepared): number {
  return Math.min(pointCount * runCount, Math.max(1, navigator.hardwareConcurrency - 1));
}

/** Returns the result of the points that are done, or null if none is. */
function resultSoFar({ plan, prepared, points, startedAt, version }: Started): Result | null {
  if (points.length === 0) return null;
  return resultOf(prepared, points, {
    seed: plan.seed,
    startedAt,
    environment: {
      version,
      runtime: navigator.userAgent,
      os: "browser",
      cores: navigator.hardwareConcurrency,
      command: commandOf(plan),
      shard: null,
    },
  });
}
