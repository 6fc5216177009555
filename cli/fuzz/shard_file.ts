/**
 * Writes the result file of each shard of a fuzz run, `shard-I-of-N.json`, and merges these files.
 * The name includes the shard's number, so all shards may share one directory.
 */
import { join } from "node:path";
import { z } from "zod";
import { READ_FANOUTS } from "../../lib/dynamo/types/config.ts";
import { type Shard, SHARDS_MAX } from "../../lib/experiments/runner.ts";
import { FAULT_KINDS } from "../../lib/faults/fault_table.ts";
import { fileText } from "../../lib/file_text.ts";
import { SOMETIMES_NAMES } from "../../lib/simulation/report/sometimes.ts";
import {
  addSummaries,
  emptySummary,
  type FuzzSummary,
} from "../../lib/simulation/scenario/fuzz.ts";
import { VERSION } from "../../nodes/system/version.ts";
import { describeMismatchedShards, ShardError } from "../shards.ts";

const count = z.int().min(0);

/** The flags that determine the result of a fuzz run. They must be equal in all its shards. */
const sweepSchema = z.object({
  from: count,
  seeds: count,
  faults: z.string().optional(),
  churn: z.boolean().optional(),
  steady: z.boolean().optional(),
  readFanout: z.enum(READ_FANOUTS).optional(),
});
export type Sweep = Readonly<z.infer<typeof sweepSchema>>;

const fileSchema = z.object({
  version: z.string(),
  sweep: sweepSchema,
  shard: z.object({ i: z.int().min(1), n: z.int().max(SHARDS_MAX) })
    .refine(({ i, n }) => i <= n, "i must be from 1 to n"),
  realMs: z.number().min(0),
  summary: z.object({
    seeds: count,
    steadySeeds: count.default(0),
    examined: z.object({ steady: z.record(z.string(), count), other: z.record(z.string(), count) })
      .default(emptySummary().examined),
    operations: z.object({ ok: count, failed: count, indeterminate: count }),
    events: count,
    virtualUs: z.number().min(0),
    faults: z.partialRecord(z.enum(FAULT_KINDS), count),
    // The record is partial, because a file of an earlier release lacks the situations that this
    // release has added. The merge of such files lacks them too.
    sometimes: z.partialRecord(z.enum(SOMETIMES_NAMES), count)
      .transform((counts) => counts as FuzzSummary["sometimes"]),
    never: z.array(z.string()),
    reported: z.record(z.string(), count),
    excused: count,
    budget: z.object({ within: count, beyond: count, excusedReads: count, excusedWrites: count })
      .default(emptySummary().budget),
    holes: z.record(z.string(), count).default({}),
    failures: z.array(z.object({
      seed: count,
      violations: z.array(z.looseObject({ checker: z.string(), message: z.string() })).min(1),
    })),
  }),
});

export interface FuzzRun {
  readonly sweep: Sweep;
  readonly summary: FuzzSummary;
  /** The wall-clock time of the run. For a merged run, it is the sum over the shards. */
  readonly realMs: number;
}

interface StoredShard extends FuzzRun {
  readonly version: string;
  readonly shard: Shard;
  readonly path: string;
}

const FILE_NAME = /^shard-\d+-of-\d+\.json$/;

/**
 * Returns the consecutive seeds that one shard runs. The shards' sizes differ by at most one seed.
 */
export function seedsOf({ from, seeds }: Sweep, { i, n }: Shard): { from: number; seeds: number } {
  const before = (shards: number) => Math.ceil(seeds * shards / n);
  return { from: from + before(i - 1), seeds: before(i) - before(i - 1) };
}

export function writeShard(dir: string, shard: Shard, { sweep, summary, realMs }: FuzzRun): void {
  const path = join(dir, `shard-${shard.i}-of-${shard.n}.json`);
  const stored = { version: VERSION, sweep: sweepSchema.parse(sweep), shard, realMs, summary };
  // The file is renamed into place, so that a killed process leaves no half-written file.
  Deno.writeTextFileSync(`${path}.new`, `${JSON.stringify(stored)}\n`);
  Deno.renameSync(`${path}.new`, path);
}

interface MergedRun extends FuzzRun {
  /** The release that wrote the shards, which is the same for all. */
  readonly version: string;
  readonly n: number;
  /** The numbers of the shards that are missing or were stopped early. */
  readonly unfinished: readonly number[];
  /**
   * The numbers of the unfinished shards whose last seed failed, as happens under `--fail-fast`.
   */
  readonly failed: readonly number[];
}

/**
 * Adds up the shards in these directories or files. Throws {@link ShardError} for a shard that is
 * damaged, repeated or from another run.
 */
export function mergeShards(paths: readonly string[]): MergedRun {
  const all = paths.flatMap(filesIn).map(readShard);
  const [first] = all;
  if (first === undefined) throw new ShardError("at least one directory is needed");
  const strays = describeMismatchedShards(all.map(({ path, shard }) => ({ path, n: shard.n })));
  if (strays !== null) throw new ShardError(strays);
  const byNumber = new Map<number, StoredShard>();
  for (const each of all) {
    requireSameRun(first, each);
    const { i, n } = each.shard;
    const other = byNumber.get(i);
    if (other !== undefined) {
      throw new ShardError(`shard ${i}/${n} is repeated: in ${other.path} and in ${each.path}`);
    }
    byNumber.set(i, each);
  }
  const { version, sweep, shard: { n } } = first;
  const numbers = Array.from({ length: n }, (_, index) => index + 1);
  const unfinished = numbers.filter((i) =>
    byNumber.get(i)?.summary.seeds !== seedsOf(sweep, { i, n }).seeds
  );
  return {
    version,
    sweep,
    n,
    summary: numbers.flatMap((i) => byNumber.get(i)?.summary ?? []).reduce(addSummaries),
    realMs: all.reduce((sum, { realMs }) => sum + realMs, 0),
    unfinished,
    failed: unfinished.filter((i) => {
      const { seeds, failures } = byNumber.get(i)?.summary ?? emptySummary();
      return failures.at(-1)?.seed === seedsOf(sweep, { i, n }).from + seeds - 1;
    }),
  };
}

function requireSameRun(first: StoredShard, other: StoredShard): void {
  const factsOf = ({ version, sweep }: StoredShard): Record<string, string | number> => ({
    version,
    "--from": sweep.from,
    "--seeds": sweep.seeds,
    "--faults": sweep.faults ?? "not given",
    "--churn": sweep.churn === true ? "given" : "not given",
    "--steady": sweep.steady === true ? "given" : "not given",
    "--read-fanout": sweep.readFanout ?? "not given",
  });
  const expected = factsOf(first);
  for (const [name, value] of Object.entries(factsOf(other))) {
    if (value === expected[name]) continue;
    throw new ShardError(
      `${other.path} is of another run: ${name} is ${value} there, and ${expected[name]} in ` +
        first.path,
    );
  }
}

function filesIn(path: string): string[] {
  if (!reading(path, () => Deno.statSync(path)).isDirectory) return [path];
  const names = reading(path, () => [...Deno.readDirSync(path)]).map(({ name }) => name)
    .filter((name) => FILE_NAME.test(name));
  if (names.length > 0) return names.toSorted().map((name) => join(path, name));
  throw new ShardError(`${path} contains no finished shard: it has no shard-I-of-N.json`);
}

function readShard(path: string): StoredShard {
  const read = fileSchema.safeParse(
    // The file is read without the usual size limit, as a shard lists all its failures and may be
    // large.
    reading(path, () => JSON.parse(fileText(Deno.readFileSync(path)))),
  );
  if (read.success) return { ...read.data, path };
  const [issue] = read.error.issues;
  const why = [issue?.path.join("."), issue?.message].filter(Boolean).join(": ");
  throw new ShardError(`${path} is not a shard that can be merged: ${why}`);
}

function reading<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    const damaged = error instanceof SyntaxError ? "it is cut or damaged: " : "";
    throw new ShardError(`Cannot read ${path}: ${damaged}${(error as Error).message}`);
  }
}
