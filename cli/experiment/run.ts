/**
 * Runs one experiment into its directory, or all experiments into a directory each, with reports
 * and an index page.
 */
import { join } from "node:path";
import type { Engine, Prepared } from "../../lib/experiments/experiment.ts";
import { listHtml } from "../../lib/experiments/report/report_list.ts";
import type { PointResult, Result } from "../../lib/experiments/report/result.ts";
import {
  PointFailure,
  pointsOf,
  type RunProgress,
  type Shard,
} from "../../lib/experiments/runner.ts";
import { otherGrid } from "../../cluster/experiments/environment.ts";
import { computePoints } from "../../cluster/experiments/points.ts";
import { formatAbout } from "../../lib/text/format.ts";
import { VERSION } from "../../nodes/system/version.ts";
import { showProgress } from "../progress.ts";
import {
  difference,
  DirectoryError,
  readRun,
  resultIn,
  RunFile,
  type RunHeader,
  writeReports,
} from "./directory.ts";
import { outlookOf } from "./outlook.ts";

/** The flags of `experiment run`. */
export interface RunFlags {
  readonly seed: string;
  readonly set: Readonly<Record<string, string>>;
  readonly shard?: Shard | undefined;
  /** True to start from scratch, whatever the directory contains. */
  readonly fresh?: boolean;
  /** True to fail unless the directory has a run to continue. */
  readonly resume?: boolean;
  readonly workers: number;
}

/** The outcome of one experiment's run, which may have been stopped early. */
export interface RunOutcome {
  readonly result: Result;
  /** The names of the files that were written to the run's directory. */
  readonly files: readonly string[];
  /**
   * The number of finished points. `wanted` is the number of points in the run, or in its shard.
   */
  readonly done: number;
  readonly wanted: number;
  /**
   * The error of a point that failed, or null if none did. The finished points are kept either way.
   */
  readonly failure: string | null;
}

/**
 * Runs the points that are not done yet and writes all files to `out`, even when the signal is
 * aborted or a point fails. Throws {@link DirectoryError} for a directory that contains another
 * run.
 */
export async function runInto(
  out: string,
  prepared: Prepared,
  flags: RunFlags,
  signal: AbortSignal,
): Promise<RunOutcome> {
  const { header, points } = await startOrResume(out, prepared, flags);
  // The stored count of points wins, as a finished run of another release may have had a different
  // grid.
  prepared = { ...prepared, pointCount: header.points };
  const done = new Set(points.map(({ index }) => index));
  const wanted = pointsOf(prepared.pointCount, flags.shard);
  const left = wanted.filter((index) => !done.has(index));
  for (const line of outlookOf(prepared, left, flags.workers)) console.error(line);
  const file = await RunFile.open(out, header, points);
  let failure: string | null = null;
  try {
    await computePoints(prepared, header, {
      workers: flags.workers,
      signal,
      done,
      onPoint: (point) => {
        file.add(point);
        points.push(point);
      },
      onProgress: progressLine(prepared.experiment.name),
      ...(flags.shard === undefined ? {} : { shard: flags.shard }),
    });
  } catch (error) {
    if (!(error instanceof PointFailure)) throw error;
    failure = error.message;
  } finally {
    file.close();
  }
  const result = await resultIn(out, prepared, { header, points });
  const files = await writeReports(out, prepared, result);
  return { result, files, done: points.length, wanted: wanted.length, failure };
}

async function startOrResume(
  out: string,
  prepared: Prepared,
  flags: RunFlags,
): Promise<{ readonly header: RunHeader; readonly points: PointResult[] }> {
  const asked: RunHeader = {
    experiment: prepared.experiment.name,
    engine: prepared.engine,
    seed: flags.seed,
    given: flags.set,
    definition: prepared.definition,
    points: prepared.pointCount,
    shard: flags.shard === undefined ? null : `${flags.shard.i}/${flags.shard.n}`,
    version: VERSION,
    startedAt: new Date().toISOString(),
  };
  const stored = flags.fresh === true ? null : await readRun(out);
  if (stored === null) {
    if (flags.resume === true) {
      throw new DirectoryError(`--resume needs a run to continue: --out ${out} contains none`);
    }
    return { header: asked, points: [] };
  }
  const { header, points } = stored;
  const { version } = header;
  const adapted = version === VERSION ? {} : { version: VERSION, points: asked.points };
  const differs = difference({ ...header, ...adapted }, asked);
  if (differs !== null) {
    throw new DirectoryError(
      `--out ${out} contains another run: ${differs}. Choose another directory, or use --fresh`,
    );
  }
  if (version === VERSION) return { header, points: [...points] };
  if (points.length === 0) return { header: asked, points: [] };
  const fresh = `--fresh ${flags.resume === true ? "in place of --resume " : ""}computes all again`;
  const isFinished = points.length === pointsOf(header.points, flags.shard).length;
  if (!isFinished && header.points !== asked.points) {
    throw new DirectoryError(
      `--out ${out}: ${otherGrid(version, header.points, asked.points)}; ${fresh}`,
    );
  }
  console.error(
    `warning: ${out} has points of ${version}. They are kept, though ${VERSION} may compute ` +
      `others. ${fresh}`,
  );
  return { header, points: [...points] };
}

// Running all experiments -------------------------------------------------------------------------

/** One experiment with its outcome, as the index page lists it. */
export interface IndexEntry {
  readonly prepared: Prepared;
  readonly ended: RunOutcome;
}

/** Runs experiments one by one, each in its own directory, and keeps the index page up to date. */
export async function runAllInto(
  out: string,
  all: readonly Prepared[],
  flags: RunFlags,
  signal: AbortSignal,
  onEnded: (listed: IndexEntry) => void,
): Promise<readonly IndexEntry[]> {
  const listed: IndexEntry[] = [];
  for (const prepared of all) {
    if (signal.aborted) break;
    const ended = await runInto(join(out, prepared.experiment.name), prepared, flags, signal);
    listed.push({ prepared, ended });
    onEnded({ prepared, ended });
    const reports = listed.map(({ prepared, ended }) => ({
      experiment: prepared.experiment,
      result: ended.result,
      path: `${prepared.experiment.name}/report.html`,
    }));
    await Deno.writeTextFile(join(out, "index.html"), listHtml(reports));
  }
  return listed;
}

/**
 * Returns the engine on which `--all` runs an experiment: the requested engine, or by default the
 * experiment's first. Null if the experiment lacks the requested engine.
 */
export function engineFor(engines: readonly Engine[], asked: Engine | undefined): Engine | null {
  if (asked === undefined) return engines[0] ?? null;
  return engines.includes(asked) ? asked : null;
}

// Progress ----------------------------------------------------------------------------------------

const PROGRESS_INTERVAL_MS = 200;

/** Returns a listener that updates the progress line a few times a second. */
function progressLine(name: string): (progress: RunProgress) => void {
  let shownAtMs = -Infinity;
  return ({ done, total, leftMs }) => {
    const nowMs = performance.now();
    if (nowMs - shownAtMs < PROGRESS_INTERVAL_MS && done < total) return;
    shownAtMs = nowMs;
    const left = leftMs === null ? "" : `, ${formatAbout(leftMs)} left`;
    showProgress(done >= total ? "" : `${name}: ${done.toFixed(1)} of ${total} points${left}`);
  };
}
