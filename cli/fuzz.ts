/**
 * `deno task fuzz`: simulates many seeds, each with its own random cluster, workload and faults.
 * The first few seeds that fail a check are shrunk, drawn and written to files, and the command
 * that replays each is printed. `fuzz merge` adds up the shards of a run, and reports them as one
 * run.
 */
import "./refuse_old_runtime.ts";
import { Option } from "commander";
import { READ_FANOUTS } from "../lib/dynamo/types/config.ts";
import {
  addOutcome,
  emptySummary,
  fuzzSeed,
  type FuzzSummary,
  type SeedOutcome,
} from "../lib/simulation/scenario/fuzz.ts";
import { type SwarmLimits, swarmScenario } from "../lib/simulation/scenario/swarm.ts";
import { commandLine } from "../lib/text/command.ts";
import { formatAbout } from "../lib/text/format.ts";
import { VERSION } from "../nodes/system/version.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { kindsOf } from "./faults_flag.ts";
import { explain } from "./fuzz/explain.ts";
import { fuzzOnWorkers } from "./fuzz/pool.ts";
import { type FuzzRun, mergeShards, seedsOf, type Sweep, writeShard } from "./fuzz/shard_file.ts";
import { EXIT_REFUSED, fail, integer, log, print, readArguments } from "./options.ts";
import { showProgress, SHOWS_PROGRESS } from "./progress.ts";
import { addShardFlags, namedShards, ShardError, type ShardFlags, shardOf } from "./shards.ts";
import { describeFuzz } from "./simulation_report.ts";

interface Flags extends Sweep, ShardFlags {
  readonly workers: number;
  readonly out: string;
  readonly shrinkTries: number;
  readonly failFast?: boolean;
  readonly json?: boolean;
  /** The directories or files given to `fuzz merge`. Absent in a normal run. */
  readonly merge?: readonly string[];
}

/** The number of failing seeds that are shrunk and drawn. The others are only listed. */
const SHRUNK_MAX = 3;
/**
 * The first progress report is due after this long at most, and comes with the next finished seed.
 * A log would otherwise have no estimate of the remaining time for 30 seconds.
 */
const FIRST_REPORT_MS = 3_000;
const SEEDS_MAX = 100_000_000;
const MERGE_FLAGS = ["out", "shrinkTries", "json"];

function readFlags(): Flags {
  const command = userCommand("fuzz", "Runs many random scenarios, and shrinks those that fail.");
  const number = (flags: string, about: string, min: number, max: number, otherwise: number) =>
    new Option(flags, about).argParser(integer(min, max)).default(otherwise);
  command
    .addOption(number("--seeds <count>", "number of seeds", 1, SEEDS_MAX, 1_000))
    .addOption(number("--from <seed>", "the first seed", 0, 2 ** 52, 1))
    .addOption(
      number("--workers <count>", "cores to use", 1, 256, navigator.hardwareConcurrency),
    )
    .option("--faults <list>", "use no, all or only some kinds of faults (see simulate --help)")
    .option(
      "--churn",
      "members come and go (if --faults allows it), and other faults begin while they do",
    )
    .option("--steady", "only long runs of ordinary life, each 2 to 3 s of CPU time")
    .addOption(
      new Option(
        "--read-fanout <name>",
        "how many replicas a get asks (default: each seed draws it)",
      )
        .choices(READ_FANOUTS),
    )
    .option("--fail-fast", "end at the first failing seed; each shard ends at its own")
    .option("--out <dir>", "directory for failing scenarios", "out/fuzz")
    .addOption(number("--shrink-tries <count>", "most runs for shrinking", 1, 100_000, 600))
    .option("--json", "one JSON object on stdout");
  // The empty action lets `fuzz` run without a subcommand, which commander would otherwise demand.
  addShardFlags(command).action(() => {});
  const merge = command.command("merge")
    .description("add up the shards of a run; takes --out, --shrink-tries and --json")
    .argument("<dirs...>", "the --out of each shard, or its file there")
    .exitOverride();
  readArguments(command);
  if (merge.args.length === 0) return command.opts<Flags>();
  for (const option of command.options) {
    const name = option.attributeName();
    if (command.getOptionValueSource(name) !== "cli" || MERGE_FLAGS.includes(name)) continue;
    fail(`merge takes no ${option.long}: the shards say what was run`, EXIT_REFUSED);
  }
  return { ...command.opts<Flags>(), merge: merge.args };
}

function limitsOf({ churn, steady, readFanout, faults }: Sweep): SwarmLimits {
  return {
    churn: churn === true,
    ...(steady === true ? { style: "steady" } : {}),
    ...(readFanout === undefined ? {} : { readFanout }),
    ...(faults === undefined ? {} : { kinds: kindsOf(faults) }),
  };
}

async function fuzz(flags: Flags, limits: SwarmLimits): Promise<FuzzSummary> {
  const stop = new AbortController();
  const onInterrupt = () => stop.abort();
  Deno.addSignalListener("SIGINT", onInterrupt);
  // On a terminal, one progress line is updated often. In a log, a new line is added every 30
  // seconds.
  const everyMs = SHOWS_PROGRESS ? 200 : 30_000;
  let summary = emptySummary();
  const begunMs = performance.now();
  let nextMs = begunMs + Math.min(everyMs, FIRST_REPORT_MS);
  try {
    await fuzzOnWorkers({
      from: flags.from,
      seeds: flags.seeds,
      workers: flags.workers,
      limits,
      failFast: flags.failFast === true,
      signal: stop.signal,
      onOutcome: (outcome) => {
        summary = addOutcome(summary, outcome);
        if (outcome.violations.length > 0) announce(outcome, flags);
        const nowMs = performance.now();
        if (nowMs < nextMs || summary.seeds === flags.seeds) return;
        nextMs = nowMs + everyMs;
        const leftMs = (nowMs - begunMs) / summary.seeds * (flags.seeds - summary.seeds);
        const line =
          `${summary.seeds} of ${flags.seeds} seeds, ${summary.failures.length} failing, ` +
          `about ${formatAbout(leftMs)} left`;
        if (SHOWS_PROGRESS) showProgress(line);
        else log(line);
      },
    });
  } finally {
    Deno.removeSignalListener("SIGINT", onInterrupt);
    showProgress("");
  }
  return summary;
}

/** Reports a failing seed at once, because a long run may be stopped before shrinking. */
function announce({ seed, violations: [first] }: SeedOutcome, sweep: Sweep): void {
  const { faults, churn, steady, readFanout } = sweep;
  const held = faults === undefined ? "" : ` --faults ${faults}`;
  const fanout = readFanout === undefined ? "" : ` --read-fanout ${readFanout}`;
  const style = `${churn === true ? " --churn" : ""}${steady === true ? " --steady" : ""}`;
  const limits = `${held}${style}${fanout}`;
  const again = `${commandLine("fuzz")} --seeds 1 --from ${seed}${limits}`;
  showProgress("");
  log(`seed ${seed}: ${first?.checker}: ${first?.message}\n  again: ${again}`);
}

/** Exits with 2 when the directory cannot be created, instead of failing after hours of fuzzing. */
function requireFolder(path: string): void {
  try {
    Deno.mkdirSync(path, { recursive: true });
  } catch (error) {
    const why = error instanceof Error ? error.message : `${error}`;
    fail(`--out must be a directory that can be created: '${path}': ${why}`, EXIT_REFUSED);
  }
}

async function run(flags: Flags): Promise<void> {
  const shard = shardOf(flags, Deno.env.toObject());
  const part = shard === undefined ? flags : { ...flags, ...seedsOf(flags, shard) };
  const limits = limitsOf(flags);
  requireFolder(flags.out);
  const begun = performance.now();
  const summary = await fuzz(part, limits);
  const done = { sweep: flags, summary, realMs: performance.now() - begun };
  if (shard !== undefined) writeShard(flags.out, shard, done);
  report(done, flags);
  if (summary.seeds < part.seeds) {
    const hasFailed = summary.failures.length > 0;
    const ended = hasFailed && flags.failFast ? "Ended at the first failing seed," : "Stopped";
    fail(`${ended} after ${summary.seeds} of ${part.seeds} seeds`, hasFailed ? 1 : 130);
  }
  // Only an unsharded run or a merge requires successful operations, as a single shard may have few
  // seeds or none.
  if (shard === undefined) requireOperations(summary);
  Deno.exit(summary.failures.length === 0 ? 0 : 1);
}

function merge(paths: readonly string[], flags: Flags): void {
  const merged = mergeShards(paths);
  const { version, summary, unfinished, failed, n } = merged;
  if (version !== VERSION) {
    log(
      `warning: ${version} made these shards, and this is ${VERSION}. A seed repeats only within ` +
        "its release",
    );
  }
  if (summary.failures.length > 0) requireFolder(flags.out);
  report(merged, flags);
  if (unfinished.length > 0) {
    const others = unfinished.filter((i) => !failed.includes(i));
    const sentences = [
      `Only ${summary.seeds} of ${merged.sweep.seeds} seeds are merged`,
      ...failed.length > 0 ? [`Ended at a failing seed: ${namedShards(failed, n)}`] : [],
      ...others.length > 0 ? [`Missing or incomplete: ${namedShards(others, n)}`] : [],
    ];
    fail(sentences.join(". "), 1);
  }
  requireOperations(summary);
  Deno.exit(summary.failures.length === 0 ? 0 : 1);
}

function requireOperations({ operations }: FuzzSummary): void {
  if (operations.ok === 0) fail("No operation succeeded, so nothing was examined", 1);
}

/** Shrinks the first failing seeds, and prints the summary. */
function report({ sweep, summary, realMs }: FuzzRun, flags: Flags): void {
  const explanations = summary.failures.slice(0, SHRUNK_MAX).flatMap(({ seed, violations }) => {
    // The seed is run again before shrinking, as its shard may come from another release, or from
    // code that has changed since.
    if (fuzzSeed(seed, limitsOf(sweep)).violations[0]?.checker !== violations[0]?.checker) {
      log(`warning: seed ${seed} does not fail here as it did in its shard`);
      return [];
    }
    log(`shrinking seed ${seed} with at most ${flags.shrinkTries} runs`);
    return explain(swarmScenario(seed, limitsOf(sweep)), {
      checker: violations[0]?.checker ?? "",
      out: flags.out,
      triesMax: flags.shrinkTries,
    });
  });
  if (flags.json === true) {
    const seedsPerSecond = summary.seeds / realMs * 1_000;
    print(JSON.stringify({
      ...summary,
      realMs: Math.round(realMs),
      seedsPerSecond,
      explanations: explanations.map(({ files }) => files),
    }));
  } else {
    for (const { text } of explanations) print(text);
    print(describeFuzz(summary, realMs));
  }
}

async function main(): Promise<void> {
  const flags = readFlags();
  try {
    if (flags.merge === undefined) await run(flags);
    else merge(flags.merge, flags);
  } catch (error) {
    if (error instanceof ShardError) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

if (import.meta.main) await main();
