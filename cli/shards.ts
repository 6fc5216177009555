/**
 * The flags `--shard` and `--shards`, which split a *sweep* (all seeds of a fuzz run, or all points
 * of an experiment) among the tasks of a batch system. Also the messages of a merge about missing
 * or mismatched shards.
 */
import { type Command, InvalidArgumentError, Option } from "commander";
import { type Shard, SHARDS_MAX } from "../lib/experiments/runner.ts";
import { wordFor } from "../lib/text/format.ts";
import { wholeNumberIn } from "../lib/whole_numbers.ts";
import { integer } from "./options.ts";

export interface ShardFlags {
  readonly shard?: Shard | "auto";
  readonly shards?: number;
}

/** Thrown if this process's shard cannot be determined, or a shard cannot be merged. */
export class ShardError extends Error {
  override name = "ShardError";
}

type Variables = Readonly<Record<string, string | undefined>>;

const NAMED_MAX = 10;

export function addShardFlags(command: Command): Command {
  return command
    .addOption(
      new Option(
        "--shard <i/n>",
        "run only the i-th of n parts, 1/n to n/n; auto takes it from a Slurm array or an " +
          "indexed Kubernetes Job",
      ).argParser(readShard),
    )
    .addOption(
      new Option("--shards <count>", "for --shard auto on Kubernetes: the Job's completions")
        .argParser(integer(1, SHARDS_MAX)),
    );
}

function readShard(text: string): Shard | "auto" {
  const shard = text === "auto" ? text : parseShard(text);
  if (shard !== undefined) return shard;
  throw new InvalidArgumentError(
    `It must be auto, or i/n with i from 1 to n, such as 2/4: '${text}' is not.`,
  );
}

/** Parses a shard of the form `i/n`. Returns undefined for any other text. */
export function parseShard(text: string): Shard | undefined {
  const [i = 0, n = 0] = /^\d{1,6}\/\d{1,6}$/.test(text) ? text.split("/").map(Number) : [];
  return i >= 1 && i <= n && n <= SHARDS_MAX ? { i, n } : undefined;
}

/**
 * Returns the shard that this process should run, or undefined if it runs everything. Throws {@link
 * ShardError}.
 */
export function shardOf({ shard, shards }: ShardFlags, env: Variables): Shard | undefined {
  if (shard !== "auto") {
    if (shards !== undefined) throw new ShardError("--shards needs --shard auto");
    return shard;
  }
  // Slurm's variables take precedence, because Slurm may itself run in the pods of a Kubernetes
  // Job.
  if (env.SLURM_ARRAY_TASK_ID) return slurmShard(env, shards);
  if (!env.JOB_COMPLETION_INDEX) {
    throw new ShardError(
      "--shard auto needs SLURM_ARRAY_TASK_ID (sbatch --array) or JOB_COMPLETION_INDEX (an " +
        "indexed Job): neither is set. Elsewhere, use --shard i/n",
    );
  }
  if (shards === undefined) {
    throw new ShardError("--shard auto in a Kubernetes Job needs --shards, the Job's completions");
  }
  return { i: variable(env, "JOB_COMPLETION_INDEX", 0, shards - 1) + 1, n: shards };
}

function slurmShard(env: Variables, shards: number | undefined): Shard {
  const n = variable(env, "SLURM_ARRAY_TASK_COUNT", 1, SHARDS_MAX);
  if (shards !== undefined && shards !== n) {
    throw new ShardError(`--shards must be the size of the Slurm array, ${n}: it is ${shards}`);
  }
  const first = variable(env, "SLURM_ARRAY_TASK_MIN", 0);
  if (n === 1 && first > 1 && shards === undefined) {
    throw new ShardError(
      `--shard auto would run the whole sweep in task ${first}, the only one of its array. To ` +
        "repeat one shard, use --shard i/n; to run the whole sweep, add --shards 1",
    );
  }
  const step = env.SLURM_ARRAY_TASK_STEP ? variable(env, "SLURM_ARRAY_TASK_STEP", 1) : 1;
  const evenLast = first + (n - 1) * step;
  const last = env.SLURM_ARRAY_TASK_MAX ? variable(env, "SLURM_ARRAY_TASK_MAX", first) : evenLast;
  const before = (variable(env, "SLURM_ARRAY_TASK_ID", first, last) - first) / step;
  // An array with gaps is refused. Slurm does not tell a task which other indexes exist, so the
  // task cannot work out its position.
  if (last !== evenLast || !Number.isInteger(before)) {
    throw new ShardError(
      "--shard auto needs a Slurm array that is one range, such as 1-8 or 0-14:2: this one has " +
        `${n} tasks from ${first} to ${last}, with gaps`,
    );
  }
  return { i: before + 1, n };
}

function variable(env: Variables, name: string, min: number, max = 2 ** 32): number {
  const text = env[name];
  const value = wholeNumberIn(text ?? "", min, max);
  if (value !== undefined) return value;
  const found = text === undefined ? "not set" : `'${text}'`;
  throw new ShardError(
    `--shard auto needs ${name} to be a whole number from ${min} to ${max}: it is ${found}`,
  );
}

/**
 * Returns an error message that names the paths whose total number of shards differs from the
 * majority's. Returns null if all agree.
 */
export function describeMismatchedShards(
  parts: readonly { path: string; n: number }[],
): string | null {
  const [main, ...others] = [...Map.groupBy(parts, ({ n }) => n)]
    .toSorted(([a, ofA], [b, ofB]) => ofB.length - ofA.length || b - a);
  const strays = others.flatMap(([, group]) => group);
  if (main === undefined || strays.length === 0) return null;
  const [n, [example]] = main;
  const named = strays.slice(0, NAMED_MAX).map((stray) => `${stray.path} (of ${stray.n})`);
  const more = strays.length > NAMED_MAX ? ` and ${strays.length - NAMED_MAX} more` : "";
  return `The shards are of different splits. ${example?.path} is one of ${n}. Remove or leave ` +
    `out those of other splits: ${named.join(", ")}${more}`;
}

/** Names shards of `n` by their numbers: "shard 2/4", or "shards 2/4, 3/4". */
export function namedShards(numbers: readonly number[], n: number): string {
  const named = numbers.slice(0, NAMED_MAX).map((i) => `${i}/${n}`).join(", ");
  const more = numbers.length > NAMED_MAX ? ` and ${numbers.length - NAMED_MAX} more` : "";
  return `${wordFor(numbers.length, "shard")} ${named}${more}`;
}
