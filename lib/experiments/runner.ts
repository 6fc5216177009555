/**
 * Runs the points of an experiment. The result of a point depends neither on where it runs (`workers.ts`)
 * nor on other points.
 */
import { SeededRandom } from "../random/seeded.ts";
import type { OnProgress, PointContext, Prepared } from "./experiment.ts";
import type { PointResult } from "./report/result.ts";

/**
 * One of `n` parts of an experiment's grid, for spreading a run over machines. `i` counts from 1.
 */
export interface Shard {
  readonly i: number;
  readonly n: number;
}

export const SHARDS_MAX = 100_000;

/**
 * The error for a point that failed, for example because the experiment has a bug or a cluster did
 * not start.
 */
export class PointFailure extends Error {
  override name = "PointFailure";
}

export function failureOf(index: number, cause: Error | string): PointFailure {
  if (cause instanceof PointFailure) return cause;
  const why = cause instanceof Error ? cause.message : cause;
  return new PointFailure(`point ${index} failed: ${why}`, { cause });
}

export interface RunOptions {
  readonly seed: string;
  readonly shard?: Shard;
  /** The indexes of the points that an earlier run has completed. They are skipped. */
  readonly done?: ReadonlySet<number>;
  readonly signal: AbortSignal;
  /**
   * Called with each completed point. Save it at once, so that nothing is lost when the run stops.
   */
  readonly onPoint: (point: PointResult) => void;
  readonly onProgress?: (progress: RunProgress) => void;
}

export interface RunProgress {
  readonly done: number;
  readonly total: number;
  /**
   * The remaining time, estimated from the speed so far. Null until some progress has been made.
   */
  readonly leftMs: number | null;
  /** A description of what the real processes of a live run are doing at the moment. */
  readonly activity?: string;
}

/** Runs the point with the given index, on this thread or on a worker. */
export type PointRunner = (
  index: number,
  onProgress: OnProgress,
) => Promise<PointResult>;

/**
 * Returns the indexes of a shard's points, or of all points without a shard. A shard gets every
 * n-th point, so that neighbouring points, which are often equally slow, end up in different
 * shards.
 */
export function pointsOf(count: number, shard?: Shard): number[] {
  const all = Array.from({ length: count }, (_, index) => index);
  return shard === undefined ? all : all.filter((index) => index % shard.n === shard.i - 1);
}

export function pointsLeft(
  count: number,
  { shard, done }: Pick<RunOptions, "shard" | "done">,
): number[] {
  return pointsOf(count, shard).filter((index) => !done?.has(index));
}

/**
 * Runs the remaining points in parallel, one at a time on each of `runners`. Resolves early if the
 * signal is aborted. Rejects with a {@link PointFailure} if a point fails.
 */
export async function runPoints(
  prepared: Pick<Prepared, "pointCount">,
  runners: readonly PointRunner[],
  options: RunOptions,
): Promise<void> {
  const points = pointsOf(prepared.pointCount, options.shard);
  const left = pointsLeft(prepared.pointCount, options);
  const before = points.length - left.length;
  const total = left.length;
  const startedMs = performance.now();
  const shares = new Map<number, number>();
  let finished = 0;
  const report = (activity?: string) => {
    const begun = [...shares.values()].reduce((sum, share) => sum + share, 0);
    const done = finished + begun;
    const elapsedMs = performance.now() - startedMs;
    const leftMs = done > 0 ? elapsedMs / done * (total - done) : null;
    options.onProgress?.({
      done: before + done,
      total: points.length,
      leftMs,
      ...activity && { activity },
    });
  };
  report();
  const work = async (run: PointRunner) => {
    for (let index = left.shift(); index !== undefined; index = left.shift()) {
      if (options.signal.aborted) return;
      const mine = index;
      const point = await run(mine, (share, activity) => {
        shares.set(mine, Math.min(1, share));
        report(activity);
      }).catch((error) => {
        // After a failure no further point begins. Points that other runners have begun still
        // finish and are kept.
        left.length = 0;
        throw failureOf(mine, error);
      });
      shares.delete(mine);
      finished++;
      options.onPoint(point);
      report();
    }
  };
  const outcomes = await Promise.allSettled(runners.slice(0, Math.max(1, total)).map(work));
  const failed = outcomes.find((outcome) => outcome.status === "rejected");
  if (failed?.status === "rejected" && !options.signal.aborted) throw failed.reason;
}

/** Runs one point on this thread. */
export async function runPoint(
  prepared: Prepared,
  index: number,
  seed: string,
  signal: AbortSignal,
  onProgress: OnProgress = () => {},
  more: Pick<PointContext, "launch" | "runScenario" | "measured"> = {},
): Promise<PointResult> {
  const startedMs = performance.now();
  const context = contextFor(prepared, index, seed, signal, onProgress);
  const findings = await prepared.run(index, { ...context, ...more });
  const durationMs = performance.now() - startedMs;
  return { index, ...findings, durationMs };
}

export function contextFor(
  { experiment, engine }: Prepared,
  index: number,
  seed: string,
  signal: AbortSignal,
  onProgress: OnProgress,
): PointContext {
  // The points of a user's question, which alone has `runs`, share their seeds. So they meet the
  // same keys and crashes, and can be compared run by run.
  const random = experiment.runs === undefined
    ? SeededRandom.from(seed).child(experiment.name).child(`point ${index}`)
    : SeededRandom.from(seed).child("question");
  return { engine, random, seed: random.child("seed").uint32(), signal, onProgress };
}
