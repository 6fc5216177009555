/**
 * Reads and writes the directory of an experiment's run. A *point* is one unit of work in the grid
 * of the experiment. Each finished point is appended to `points.jsonl` at once, so that a stopped
 * run can continue. All other files are made from that file and from the catalogue: `result.json`,
 * `rows.csv`, `<series>.csv`, `<plot>.svg`, `report.html`, and the JSON file of a user's own
 * experiment.
 */
import { join } from "node:path";
import { z } from "zod";
import { jsonLine } from "../../lib/text/json_text.ts";
import { ENGINES, type Prepared } from "../../lib/experiments/experiment.ts";
import { reportFiles } from "../../lib/experiments/report/report_files.ts";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import {
  ownFileName,
  type PointResult,
  readPoint,
  readResult,
  type Result,
  resultOf,
} from "../../lib/experiments/report/result.ts";
import { pointsOf } from "../../lib/experiments/runner.ts";
import { environmentOf } from "../../cluster/experiments/environment.ts";
import { VERSION } from "../../nodes/system/version.ts";
import { describeMismatchedShards, namedShards, parseShard } from "../shards.ts";
import { writeOwnFile } from "./own_file.ts";

/**
 * The first line of `points.jsonl`, which identifies a run. A directory contains one run, and only
 * the same run may continue in it.
 */
const runHeader = z.object({
  experiment: z.string(),
  engine: z.enum(ENGINES),
  seed: z.string(),
  /** The parameters that the user has set, as unparsed text. */
  given: z.record(z.string(), z.string()),
  /** The user's own experiment as JSON. Absent for an experiment of the catalogue. */
  definition: z.string().optional(),
  points: z.int().min(0),
  shard: z.string().nullable(),
  /** The release that began the run. Files of release 0.1.0 lack this field. */
  version: z.string().default("0.1.0"),
  startedAt: z.string(),
});
export type RunHeader = Readonly<z.infer<typeof runHeader>>;

interface StoredRun {
  readonly header: RunHeader;
  readonly points: readonly PointResult[];
}

/** Thrown if a run's directory cannot be used. The message names the directory and the reason. */
export class DirectoryError extends Error {
  override name = "DirectoryError";
}

const POINTS = "points.jsonl";

/**
 * Reads the run in a directory; null without one. Throws {@link DirectoryError} for an invalid
 * file.
 */
export async function readRun(dir: string): Promise<StoredRun | null> {
  let text: string;
  try {
    text = await Deno.readTextFile(join(dir, POINTS));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw new DirectoryError(`Cannot read ${join(dir, POINTS)}: ${messageOf(error)}`);
  }
  const lines = text.split("\n").filter((line) => line !== "");
  const parsed = lines.flatMap((line, i) => {
    try {
      return [JSON.parse(line) as unknown];
    } catch {
      // The last line may be incomplete if the run was killed while writing it.
      if (i === lines.length - 1 && i > 0) return [];
      throw new DirectoryError(`${join(dir, POINTS)}: line ${i + 1} is not JSON`);
    }
  });
  const head = runHeader.safeParse(parsed[0]);
  if (!head.success) {
    throw new DirectoryError(`${join(dir, POINTS)}: line 1 is not the header of a run`);
  }
  return { header: head.data, points: readPoints(dir, head.data, parsed.slice(1)) };
}

/**
 * Parses the lines of a run's points, and keeps one point for each index. Throws {@link
 * DirectoryError} with the line number of an invalid point.
 */
function readPoints(dir: string, header: RunHeader, lines: readonly unknown[]): PointResult[] {
  const points = new Map<number, PointResult>();
  for (const [i, line] of lines.entries()) {
    const place = `${join(dir, POINTS)}: line ${i + 2}`;
    let point: PointResult;
    try {
      point = readPoint(line);
    } catch (error) {
      throw new DirectoryError(`${place}: ${messageOf(error)}`);
    }
    if (point.index >= header.points) {
      const last = header.points - 1;
      throw new DirectoryError(`${place}: 'index' must be from 0 to ${last}: it is ${point.index}`);
    }
    points.set(point.index, point);
  }
  return [...points.values()];
}

/**
 * Describes how the stored run differs from the requested run, or returns null if they are the same
 * run.
 */
export function difference(stored: RunHeader, asked: RunHeader): string | null {
  for (const field of ["experiment", "engine", "seed", "shard", "points"] as const) {
    if (stored[field] !== asked[field]) {
      return `${field} is ${stored[field] ?? "whole"} there and ${asked[field] ?? "whole"} here`;
    }
  }
  if (stored.version !== asked.version) {
    return `version is ${stored.version} there and ${asked.version} here`;
  }
  if (stored.definition !== asked.definition) return "the experiment's file differs";
  const sets = (header: RunHeader) => JSON.stringify(Object.entries(header.given).toSorted());
  return sets(stored) === sets(asked) ? null : "the parameters differ";
}

/** A run's `points.jsonl`, open for appending points. */
export class RunFile {
  private constructor(private readonly file: Deno.FsFile) {}

  /** Rewrites `points.jsonl` with the header and the `kept` points, and opens it for appending. */
  static async open(
    dir: string,
    header: RunHeader,
    kept: readonly PointResult[],
  ): Promise<RunFile> {
    await Deno.mkdir(dir, { recursive: true });
    await writeOwnFile(dir, header, (await readRun(dir).catch(() => null))?.header);
    const text = [header, ...kept].map((line) => jsonLine(line) + "\n").join("");
    const path = join(dir, POINTS);
    // The file is renamed into place, so that a crash loses no points.
    await Deno.writeTextFile(`${path}.new`, text);
    await Deno.rename(`${path}.new`, path);
    return new RunFile(await Deno.open(path, { append: true }));
  }

  add(point: PointResult): void {
    let bytes = new TextEncoder().encode(jsonLine(point) + "\n");
    while (bytes.length > 0) bytes = bytes.subarray(this.file.writeSync(bytes));
  }

  close(): void {
    this.file.close();
  }
}

/**
 * Computes the result of the run in `dir` from its points. If another release has already written a
 * result for the same points, that result is returned instead, as this release cannot repeat the
 * other's checks.
 */
export async function resultIn(
  dir: string,
  prepared: Prepared,
  { header, points }: StoredRun,
): Promise<Result> {
  const { seed, startedAt, shard, version } = header;
  if (version !== VERSION) {
    const left = await Deno.readTextFile(join(dir, "result.json"))
      .then((text) => readResult(JSON.parse(text))).catch(() => null);
    const isSame = left?.startedAt === startedAt && left.environment.points.done === points.length;
    if (isSame) return left;
  }
  const environment = environmentOf(header, shard, version);
  return resultOf(prepared, points, { seed, startedAt, environment });
}

/** Writes the result, tables, plots and report. Returns the names of the files. */
export async function writeReports(
  dir: string,
  prepared: Prepared,
  result: Result,
): Promise<string[]> {
  const files = reportFiles(prepared.experiment, result);
  await Deno.mkdir(dir, { recursive: true });
  for (const { name, text } of files) await Deno.writeTextFile(join(dir, name), text);
  const own = prepared.definition === undefined ? [] : [ownFileName(result.experiment)];
  return [...files.map(({ name }) => name), ...own];
}

/**
 * Combines the points of a run's shards. `missing` describes the points that no shard has, or is
 * null if the grid is complete. Throws {@link DirectoryError} if a directory contains no run, if
 * the runs differ in more than their shard, if a shard is repeated, or if the experiment's grid has
 * changed within this release.
 */
export async function mergeRuns(
  dirs: readonly string[],
): Promise<StoredRun & { prepared: Prepared; missing: string | null }> {
  const runs = await Promise.all(dirs.map(async (dir) => {
    const run = await readRun(dir);
    if (run === null) throw new DirectoryError(`${dir} contains no run: it has no ${POINTS}`);
    return { dir, ...run };
  }));
  const [first] = runs;
  if (first === undefined) throw new DirectoryError("at least one directory is needed");
  const unsharded = { ...first.header, shard: null };
  for (const { dir, header } of runs) {
    const differs = difference({ ...header, shard: null }, unsharded);
    if (differs !== null) {
      throw new DirectoryError(`${dir} contains another run than ${first.dir}: ${differs}`);
    }
  }
  requireDisjoint(runs);
  const points = new Map(runs.flatMap((run) => run.points.map((point) => [point.index, point])));
  const startedAt = runs.map(({ header }) => header.startedAt).toSorted()[0] ?? unsharded.startedAt;
  const prepared = preparePlan(unsharded);
  if (prepared.pointCount !== unsharded.points && unsharded.version === VERSION) {
    throw new DirectoryError(
      `${first.dir} contains a run of ${unsharded.points} points: '${unsharded.experiment}' now has ` +
        `${prepared.pointCount}`,
    );
  }
  return {
    prepared: { ...prepared, pointCount: unsharded.points },
    header: { ...unsharded, startedAt },
    points: [...points.values()].toSorted((a, b) => a.index - b.index),
    missing: describeMissing(
      runs,
      pointsOf(unsharded.points).filter((index) => !points.has(index)),
    ),
  };
}

/**
 * Throws if two directories hold the same shard or point. That usually means that one shard was
 * given in place of another, or that two tasks had the same index.
 */
function requireDisjoint(runs: readonly (StoredRun & { readonly dir: string })[]): void {
  const places = new Map<string, string>();
  for (const { dir, header: { shard }, points } of runs) {
    const parts = points.map(({ index }) => `point ${index}`);
    for (const part of shard === null ? parts : [`shard ${shard}`, ...parts]) {
      const other = places.get(part);
      if (other !== undefined) {
        const strays = describeMismatchedShards(
          runs.map(({ dir, header }) => ({ path: dir, n: parseShard(header.shard ?? "")?.n ?? 1 })),
        );
        const why = strays === null ? "" : `. ${strays}`;
        throw new DirectoryError(`${part} is repeated: in ${other} and in ${dir}${why}`);
      }
      places.set(part, dir);
    }
  }
}

function describeMissing(runs: readonly StoredRun[], missing: readonly number[]): string | null {
  if (missing.length === 0) return null;
  const total = runs[0]?.header.points;
  const summary = `${missing.length} of ${total} points are missing, so nothing was checked`;
  const [n] = runs.flatMap(({ header }) => parseShard(header.shard ?? "")?.n ?? []);
  if (n === undefined) return summary;
  const numbers = [...new Set(missing.map((index) => index % n + 1))].toSorted((a, b) => a - b);
  return `${summary}. Missing or incomplete: ${namedShards(numbers, n)}`;
}

/**
 * Throws if writing the merged run to `out` would overwrite a different run, or points that are not
 * among the merged ones.
 */
export async function requireSafeToOverwrite(
  out: string,
  header: RunHeader,
  points: readonly PointResult[],
): Promise<void> {
  const stored = await readRun(out);
  if (stored === null) return;
  const differs = difference({ ...stored.header, shard: null }, header);
  const there = new Set(points.map(({ index }) => index));
  const lost = stored.points.filter(({ index }) => !there.has(index)).length;
  if (differs === null && lost === 0) return;
  const why = differs ?? `${lost} of its points are in none of the merged runs`;
  throw new DirectoryError(`--out ${out} contains another run: ${why}. Choose another directory`);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : `${error}`;
}
