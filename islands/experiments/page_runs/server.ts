/**
 * The worker's side of runs in a page: what the dashboard does for experiments, without its store and
 * without real processes. It starts further workers, which compute the points.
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
import type { Answer } from "../../../contract/ask_api.ts";
import { reportView } from "../../../contract/report_views.ts";
import type { ReportView, RunOutlook, RunShare } from "../../../contract/run_api.ts";
import { fieldErrorsOf, planOf } from "../../../contract/run_request.ts";
import type { RunRequest } from "../runs_api.ts";

/** Drawing the plots takes time from the points. */
const REPORT_EVERY_MS = 1_000;

/** A run in the page: there is at most one, and a new one takes its place. */
export interface PageRun {
  readonly state: "running" | "stopped" | "done" | "failed";
  readonly progress: RunShare;
  /** Why it failed; null if it did not. */
  readonly failure: string | null;
  /** Repeats the run on the command line. */
  readonly command: string;
}

/** What the worker must know before it can start a run. */
export interface RunSetting {
  /** The address of the script that computes points. */
  readonly points: string;
  /** Of this program. */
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

  outlook(request: RunRequest): Answer<RunOutlook> {
    return outlookOf(request);
  }

  stop(): void {
    this.started?.stop.abort();
  }

  /** Gives the outlook first. If the request is not refused, runs it in place of the present run. */
  async run(
    request: RunRequest,
    { points: script, version }: RunSetting,
    onOutlook: (answer: Answer<RunOutlook>) => void,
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
    const tell = (change: Partial<PageRun>) => {
      run = { ...run, ...change };
      // Another run may have taken its place.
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
        onProgress: (progress) => tell({ progress }),
      });
    } catch (error) {
      if (!(error instanceof PointFailure)) throw error;
      failure = error.message;
    }
    this.report(started, onReport);
    const isComplete = started.points.length === prepared.pointCount;
    tell({ state: failure !== null ? "failed" : isComplete ? "done" : "stopped", failure });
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

function outlookOf(request: RunRequest): Answer<RunOutlook> {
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

/** One core is left for the page. */
function workersFor({ pointCount, runCount }: Prepared): number {
  return Math.min(pointCount * runCount, Math.max(1, navigator.hardwareConcurrency - 1));
}

/** Null before the first point. */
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
