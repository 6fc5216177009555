/**
 * Runs an experiment on workers. A worker's task is a whole point, or one run of a question's point.
 * The runs of a point are added up in their own order, so the result is the same with any number of workers.
 */
import type { OnProgress, Prepared } from "./experiment.ts";
import type { PointResult } from "./report/result.ts";
import type { RunPlan } from "./run_plan.ts";
import {
  contextFor,
  failureOf,
  type PointRunner,
  pointsLeft,
  type RunOptions,
  runPoint,
  runPoints,
} from "./runner.ts";

/** What a worker has measured in one run. Only the experiment knows the form of `data`. */
interface RunResult {
  readonly data: unknown;
  readonly durationMs: number;
}

/** One run of a point, or the point itself, with its runs if they are `measured` already. */
type Task =
  | { readonly index: number; readonly run: number }
  | { readonly index: number; readonly measured?: readonly unknown[] };

/** The first message to a worker is the plan. `first` answers `needsFirst`. */
type ToWorker = { readonly start: RunPlan } | { readonly first: unknown } | Task;
type FromWorker =
  | { readonly share: number }
  | { readonly needsFirst: true }
  | { readonly result: PointResult | RunResult }
  | { readonly failure: string };

export interface WorkerScope {
  onmessage: ((event: MessageEvent) => void) | null;
  postMessage(message: FromWorker): void;
}

/** The worker's side. Call it with `self` and a function that finds the experiment. */
export function servePoints(scope: WorkerScope, prepare: (start: RunPlan) => Prepared): void {
  let prepared: Prepared | null = null;
  let seed = "";
  let onFirst = (_data: unknown): void => {};
  // A task is never stopped from within: the worker is terminated instead.
  const { signal } = new AbortController();
  const onProgress: OnProgress = (share) => scope.postMessage({ share });

  async function perform(task: Task): Promise<PointResult | RunResult> {
    if (prepared === null) throw new Error("the first message to a worker must be its start");
    const { index, ...given } = task;
    if (!("run" in given)) return await runPoint(prepared, index, seed, signal, onProgress, given);
    const startedMs = performance.now();
    let waitedMs = 0;
    const context = contextFor(prepared, index, seed, signal, onProgress);
    const data = await prepared.experiment.runs?.measure(index, given.run, context, async () => {
      const askedMs = performance.now();
      scope.postMessage({ needsFirst: true });
      const first = await new Promise((resolve) => onFirst = resolve);
      waitedMs = performance.now() - askedMs;
      return first;
    });
    return { data, durationMs: performance.now() - startedMs - waitedMs };
  }

  scope.onmessage = async ({ data }: MessageEvent<ToWorker>) => {
    if ("first" in data) return onFirst(data.first);
    if ("start" in data) {
      prepared = prepare(data.start);
      seed = data.start.seed;
      return;
    }
    try {
      scope.postMessage({ result: await perform(data) });
    } catch (error) {
      const failure = error instanceof Error ? error.stack ?? error.message : `${error}`;
      scope.postMessage({ failure });
    }
  };
}

interface WorkerOptions extends RunOptions {
  readonly newWorker: () => Worker;
  /** Cores to use. */
  readonly workers: number;
}

/** {@link runPoints} on workers that are started for this run. */
export async function runOnWorkers(
  grid: Pick<Prepared, "pointCount" | "runCount">,
  plan: RunPlan,
  { newWorker, workers, ...options }: WorkerOptions,
): Promise<void> {
  const tasks = pointsLeft(grid.pointCount, options).length * grid.runCount;
  const started = Array.from({ length: Math.min(workers, tasks) }, () => newWorker());
  for (const worker of started) worker.postMessage({ start: plan });
  const pool = new WorkerPool(started);
  const { signal } = options;
  const runner: PointRunner = (index, onProgress) =>
    grid.runCount > 1
      ? spreadRuns(pool, index, grid.runCount, { signal, onProgress })
      : pool.lend((worker) => ask(worker, { index }, { signal, onProgress }));
  try {
    await runPoints(grid, started.map(() => runner), options);
  } finally {
    for (const worker of started) worker.terminate();
  }
}

interface TaskContext {
  readonly signal: AbortSignal;
  readonly onProgress: OnProgress;
  /** The first run of the task's point. */
  readonly first?: Promise<RunResult> | undefined;
}

/**
 * Runs begin in their order, so the first is under way or done when another one asks for it. The worker
 * that ends the last run adds them up at once, so that the point is saved before others begin.
 */
async function spreadRuns(
  pool: WorkerPool,
  index: number,
  count: number,
  { signal, onProgress }: TaskContext,
): Promise<PointResult> {
  const shares = new Array<number>(count).fill(0);
  const measured: unknown[] = [];
  let [left, runsMs] = [count, 0];
  let first: Promise<RunResult> | undefined;
  const measure = async (worker: Worker, run: number): Promise<PointResult | null> => {
    const onShare: OnProgress = (share) => {
      shares[run] = share;
      onProgress(shares.reduce((sum, each) => sum + each) / count);
    };
    const asked = ask<RunResult>(worker, { index, run }, { signal, onProgress: onShare, first });
    first ??= asked;
    const { data, durationMs } = await asked;
    measured[run] = data;
    runsMs += durationMs;
    if (--left === 0) return await ask(worker, { index, measured }, { signal, onProgress });
    onShare(1);
    return null;
  };
  const ends = await Promise.all(shares.map((_, run) => pool.lend((each) => measure(each, run))));
  const point = ends.find((end) => end !== null) as PointResult;
  return { ...point, durationMs: point.durationMs + runsMs };
}

/** Lends workers in the order of the requests. A failure also ends the requests that wait. */
class WorkerPool {
  private readonly idle: Worker[];
  private readonly waiting: PromiseWithResolvers<Worker>[] = [];

  constructor(workers: readonly Worker[]) {
    this.idle = [...workers];
  }

  async lend<T>(use: (worker: Worker) => Promise<T>): Promise<T> {
    const turn = Promise.withResolvers<Worker>();
    this.waiting.push(turn);
    this.serve();
    const worker = await turn.promise;
    try {
      const result = await use(worker);
      this.idle.push(worker);
      this.serve();
      return result;
    } catch (error) {
      for (const { reject } of this.waiting.splice(0)) reject(error);
      throw error;
    }
  }

  private serve(): void {
    if (this.idle.length > 0) this.waiting.shift()?.resolve(this.idle.pop() as Worker);
  }
}

function ask<Result extends PointResult | RunResult = PointResult>(
  worker: Worker,
  task: Task,
  { signal, onProgress, first }: TaskContext,
): Promise<Result> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  const onAbort = (): void => reject(signal.reason);
  signal.addEventListener("abort", onAbort);
  worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
    if ("share" in data) onProgress(data.share);
    else if ("result" in data) resolve(data.result as Result);
    else if ("failure" in data) reject(failureOf(task.index, data.failure));
    else first?.then((run) => worker.postMessage({ first: run.data }), reject);
  };
  worker.onerror = (event) => {
    event.preventDefault();
    reject(failureOf(task.index, event.message));
  };
  worker.postMessage(task);
  return promise.finally(() => signal.removeEventListener("abort", onAbort));
}
