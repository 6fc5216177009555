/**
 * Runs an experiment on workers. A worker's task is a whole point, or one run of a question's point.
 * The runs of a point are added up in their own order, so the result is the same with any number of workers.
 */
import { type Calls, connect, WorkerFailure } from "../worker_calls.ts";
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

/** The result of one run on a worker. Only the experiment knows the form of `data`. */
interface RunResult {
  readonly data: unknown;
  readonly durationMs: number;
}

/** A signal that is never aborted. A task is stopped by terminating its worker instead. */
const NEVER_ABORTED = new AbortController().signal;

/** The object that runs inside a worker, and carries out the tasks that the main thread sends. */
export class PointsWorker {
  private plan: RunPlan | null = null;
  private prepared: Prepared | null = null;
  private first = Promise.withResolvers<unknown>();

  constructor(private readonly prepare: (plan: RunPlan) => Prepared) {}

  start(plan: RunPlan): void {
    this.plan = plan;
  }

  /**
   * Runs a whole point. If the point's runs are passed as `measured`, it only combines their
   * results.
   */
  point(index: number, onProgress: OnProgress, measured?: unknown[]): Promise<PointResult> {
    const { prepared, seed } = this.started();
    return runPoint(prepared, index, seed, NEVER_ABORTED, onProgress, measured && { measured });
  }

  /**
   * Makes one run of a point. If that run needs the data of the point's first run, it calls
   * `askFirst` and waits until `giveFirst` delivers the data.
   */
  async run(
    index: number,
    run: number,
    onProgress: OnProgress,
    askFirst: () => void,
  ): Promise<RunResult> {
    const { prepared, seed } = this.started();
    const startedMs = performance.now();
    let waitedMs = 0;
    const context = contextFor(prepared, index, seed, NEVER_ABORTED, onProgress);
    const data = await prepared.experiment.runs?.measure(index, run, context, async () => {
      const askedMs = performance.now();
      askFirst();
      const first = await this.first.promise;
      waitedMs = performance.now() - askedMs;
      return first;
    });
    return { data, durationMs: performance.now() - startedMs - waitedMs };
  }

  giveFirst(data: unknown): void {
    this.first.resolve(data);
    this.first = Promise.withResolvers();
  }

  private started(): { prepared: Prepared; seed: string } {
    if (this.plan === null) throw new Error("the first call to a worker must be its start");
    this.prepared ??= this.prepare(this.plan);
    return { prepared: this.prepared, seed: this.plan.seed };
  }
}

type PointCalls = Calls<PointsWorker>;

interface WorkerOptions extends RunOptions {
  readonly newWorker: () => Worker;
  /** The most workers to start, usually the number of cores. */
  readonly workers: number;
}

/**
 * Starts workers, runs the remaining points on them with {@link runPoints}, and closes the workers.
 */
export async function runOnWorkers(
  grid: Pick<Prepared, "pointCount" | "runCount">,
  plan: RunPlan,
  { newWorker, workers, ...options }: WorkerOptions,
): Promise<void> {
  const tasks = pointsLeft(grid.pointCount, options).length * grid.runCount;
  const started = Array.from(
    { length: Math.min(workers, tasks) },
    () => connect<PointsWorker>(newWorker(), options.signal),
  );
  // If a worker does not start, its first task fails and says why.
  for (const { calls } of started) calls.start(plan).catch(() => {});
  const pool = new WorkerPool(started.map(({ calls }) => calls));
  const runner: PointRunner = (index, onProgress) =>
    grid.runCount > 1
      ? spreadRuns(pool, index, grid.runCount, onProgress)
      : pool.lend(index, (worker) => worker.point(index, onProgress));
  try {
    await runPoints(grid, started.map(() => runner), options);
  } finally {
    for (const worker of started) worker.close();
  }
}

/**
 * Spreads the runs of one point over the pool's workers. Runs begin in order, so the first run is
 * in progress or done when a later one asks for its data. The worker that finishes last combines
 * the runs at once, so that this point is saved before other points begin.
 */
async function spreadRuns(
  pool: WorkerPool,
  index: number,
  count: number,
  onProgress: OnProgress,
): Promise<PointResult> {
  const shares = new Array<number>(count).fill(0);
  const measured: unknown[] = [];
  let left = count;
  let runsMs = 0;
  let first: Promise<RunResult> | undefined;
  const measure = async (worker: PointCalls, run: number): Promise<PointResult | null> => {
    const onShare: OnProgress = (share) => {
      shares[run] = share;
      onProgress(shares.reduce((sum, each) => sum + each) / count);
    };
    const asked = new Promise<RunResult>((resolve, reject) => {
      const askFirst = (): void => {
        first?.then(({ data }) => worker.giveFirst(data)).catch(reject);
      };
      worker.run(index, run, onShare, askFirst).then(resolve, reject);
    });
    first ??= asked;
    const { data, durationMs } = await asked;
    measured[run] = data;
    runsMs += durationMs;
    left--;
    if (left === 0) return await worker.point(index, onProgress, measured);
    onShare(1);
    return null;
  };
  const ends = await Promise.all(
    shares.map((_, run) => pool.lend(index, (each) => measure(each, run))),
  );
  const point = ends.find((end) => end !== null) as PointResult;
  return { ...point, durationMs: point.durationMs + runsMs };
}

/**
 * Lends idle workers to tasks, first come, first served. If a task fails, all waiting tasks are
 * rejected too.
 */
class WorkerPool {
  private readonly idle: PointCalls[];
  private readonly waiting: PromiseWithResolvers<PointCalls>[] = [];

  constructor(workers: readonly PointCalls[]) {
    this.idle = [...workers];
  }

  /** Calls `use` with the next idle worker. If that fails, the error names the point `index`. */
  async lend<T>(index: number, use: (worker: PointCalls) => Promise<T>): Promise<T> {
    const turn = Promise.withResolvers<PointCalls>();
    this.waiting.push(turn);
    this.serve();
    const worker = await turn.promise;
    try {
      const result = await use(worker);
      this.idle.push(worker);
      this.serve();
      return result;
    } catch (error) {
      const failure = failureOf(index, detailOf(error));
      for (const { reject } of this.waiting.splice(0)) reject(failure);
      throw failure;
    }
  }

  private serve(): void {
    if (this.idle.length > 0) this.waiting.shift()?.resolve(this.idle.pop() as PointCalls);
  }
}

/**
 * Returns the text of an error. An error that a task has thrown includes its stack from inside the
 * worker. A failure of the worker itself has no useful stack.
 */
function detailOf(error: unknown): string {
  if (error instanceof WorkerFailure) return error.message;
  return error instanceof Error ? error.stack ?? error.message : `${error}`;
}
