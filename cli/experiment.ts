/**
 * `deno task experiment`: the catalogue of experiments on the command line. `list` shows the
 * experiments, `run` runs one and writes its report, and `merge` combines the results of a run that
 * was split into shards.
 */
import "./refuse_old_runtime.ts";
import { type Command, InvalidArgumentError, Option } from "commander";
import { ConfigError } from "../lib/dynamo/types/config.ts";
import {
  CATALOGUE,
  experimentNamed,
  LEADING,
  prepare,
} from "../lib/experiments/catalogue/catalogue.ts";
import { describeExperiment } from "../lib/experiments/catalogue/description.ts";
import { type Engine, ENGINES, type Prepared } from "../lib/experiments/experiment.ts";
import { experimentOf, preparePlan } from "../lib/experiments/prepare.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { ScenarioError } from "../lib/config/fields.ts";
import { formatValue, ParameterError } from "../lib/config/parameters.ts";
import {
  answerOf,
  forwardsNote,
  type Result,
  summaryOfResult,
} from "../lib/experiments/report/result.ts";
import { checkLines, verdictOf } from "../lib/experiments/report/verdict.ts";
import { SpecError } from "../lib/random/latency.ts";
import { CURVE_FORMAT } from "../lib/random/load_curve.ts";
import { formatSeconds } from "../lib/text/format.ts";
import { tableLines } from "../lib/text/table.ts";
import { VERSION } from "../nodes/system/version.ts";
import { addCurveFlags, curveText } from "./curve_file.ts";
import { userCommand } from "./dynamo/user_command.ts";
import {
  DirectoryError,
  mergeRuns,
  requireSafeToOverwrite,
  resultIn,
  RunFile,
  writeReports,
} from "./experiment/directory.ts";
import {
  engineFor,
  type IndexEntry,
  runAllInto,
  type RunFlags,
  runInto,
  type RunOutcome,
} from "./experiment/run.ts";
import { EXIT_INTERRUPTED } from "./interrupts.ts";
import { EXIT_REFUSED, fail, integer, log, print, readArguments } from "./options.ts";
import { addShardFlags, ShardError, type ShardFlags, shardOf } from "./shards.ts";
import { SEED_DEFAULT } from "../lib/experiments/questions/plan_file.ts";
import { sourceOf } from "./experiment/own_file.ts";
import { partText } from "./experiment/summary_text.ts";

/**
 * The exit code if a check of the experiment fails, one of its points cannot be computed, or a
 * merge lacks points.
 */
const EXIT_CHECKS = 1;

interface Flags extends Omit<RunFlags, "seed">, CurveOptions {
  readonly seed?: string;
  readonly all?: boolean;
  readonly engine?: Engine;
  readonly out?: string;
  readonly json?: boolean;
}

type ListFlags = Pick<Flags, "all" | "json">;

/** The action of `list`, `run` or `merge`, which runs after all arguments are parsed. */
let runChosenCommand: () => void | Promise<void> = () => {};

function readCommandLine(): void {
  const command = userCommand(
    "experiment",
    "Reproduces published figures, and runs other experiments.",
  );
  command.command("list").description("list the experiments")
    .argument("[name]", "show this experiment with its parameters")
    .option("--all", "show the question and the engines of every experiment")
    .option("--json", "print one JSON array")
    .action((name: string | undefined, flags: ListFlags) => {
      runChosenCommand = () => list(name, flags);
    });
  const runCommand = command.command("run").description("run an experiment and write its report");
  addCurveFlags(addShardFlags(addRunFlags(runCommand)))
    .action((name: string | undefined, flags: Omit<Flags, "shard"> & ShardFlags) => {
      runChosenCommand = () => run(name, { ...flags, shard: shardOf(flags, Deno.env.toObject()) });
    });
  command.command("merge").description("combine the shards of a grid")
    .argument("<dirs...>", "directories of `run --shard`")
    .addOption(outOption("directory for the result").makeOptionMandatory())
    .action((dirs: string[], { out }: { out: string }) => {
      runChosenCommand = () => merge(dirs, out);
    });
  for (const each of command.commands) {
    each.configureHelp({ helpWidth: 100 }).exitOverride().allowExcessArguments(false);
  }
  readArguments(command);
}

function addRunFlags(command: Command): Command {
  return command.argument("[name]", "name of the experiment, or a .json file that describes one")
    .option(
      "--all",
      "run all experiments, or all that have the engine, each in its own directory",
    )
    .addOption(
      new Option("--engine <engine>", "default: the experiment's first one").choices(ENGINES),
    )
    .option("--seed <seed>", `repeats a run exactly (default: the file's, or ${SEED_DEFAULT})`)
    .addOption(
      new Option("--set <name=value>", "sets a parameter; may be given several times")
        .argParser(addSetting).default({}, "the experiment's defaults"),
    )
    .addOption(
      outOption(
        "directory for all files; a run that was stopped continues there (default: " +
          "out/<name>-<time>)",
      ),
    )
    .addOption(
      new Option("--fresh", "start again, whatever the directory contains").conflicts("resume"),
    )
    .option("--resume", "only continue: reject a directory without a run")
    .addOption(
      new Option("--workers <count>", "cores to use").argParser(integer(1, 1_024))
        .default(navigator.hardwareConcurrency),
    )
    .option("--json", "print the result instead of a summary");
}

function outOption(about: string): Option {
  return new Option("--out <dir>", about).argParser((text) => {
    if (text !== "") return text;
    throw new InvalidArgumentError("It must be the name of a directory: it is empty.");
  });
}

function addSetting(text: string, before: Record<string, string>): Record<string, string> {
  const at = text.indexOf("=");
  if (at < 1) throw new InvalidArgumentError(`It must be name=value: '${text}' is not.`);
  return { ...before, [text.slice(0, at)]: text.slice(at + 1) };
}

// Commands ----------------------------------------------------------------------------------------

function list(name: string | undefined, flags: ListFlags): void {
  const shown = name === undefined ? CATALOGUE : [experimentNamed(name)];
  if (flags.json === true) {
    print(JSON.stringify(shown.map(describeExperiment)));
    return;
  }
  const rest = name === undefined && flags.all !== true
    ? CATALOGUE.filter((each) => !LEADING.includes(each))
    : [];
  const rows = (rest.length > 0 ? LEADING : shown).map((
    { name, engines, question },
  ) => [name, engines.join(", "), question]);
  print(tableLines(rows).join("\n"));
  if (rest.length > 0) {
    print(`\n${rest.length} more; --all shows their questions:`);
    print(tableLines(rest.map(({ name, engines }) => [name, engines.join(", ")])).join("\n"));
  }
  if (name === undefined) return;
  for (const experiment of shown) {
    print(`\nReproduces ${experiment.reproduces}.\nVaries ${experiment.varies}.\n`);
    for (const [name, parameter] of Object.entries(experiment.parameters)) {
      print(`  ${name}=${formatValue(parameter.default)}`);
      print(`      ${parameter.about}; ${parameter.allowed}`);
    }
  }
}

async function run(name: string | undefined, flags: Flags): Promise<void> {
  if ((name === undefined) !== (flags.all === true)) {
    fail("run needs the name of an experiment, or --all instead of one", EXIT_REFUSED);
  }
  const stop = new AbortController();
  const onInterrupt = () => stop.abort();
  Deno.addSignalListener("SIGINT", onInterrupt);
  Deno.addSignalListener("SIGTERM", onInterrupt);
  let ended: readonly RunOutcome[];
  try {
    ended = name === undefined
      ? await runAll(flags, stop.signal)
      : [await runOne(name, flags, stop.signal)];
  } finally {
    Deno.removeSignalListener("SIGINT", onInterrupt);
    Deno.removeSignalListener("SIGTERM", onInterrupt);
  }
  const failed = ended.some(({ failure }) => failure !== null);
  const isShort = ended.some(({ done, wanted }) => done < wanted);
  if (stop.signal.aborted && (isShort || name === undefined)) Deno.exit(EXIT_INTERRUPTED);
  if (failed || ended.some(({ result }) => result.checks.some((check) => !check.passed))) {
    Deno.exit(EXIT_CHECKS);
  }
}

/** Returns the directory for a run's files: that of `--out`, or else a new one below `out/`. */
function directoryFor(name: string, { out, resume, shard }: Flags): string {
  if (out !== undefined) return out;
  if (resume === true) fail("--resume needs --out, the directory of the run", EXIT_REFUSED);
  const time = new Date().toISOString().slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-");
  // The name includes the shard, because the tasks of a job array start within the same second.
  return `out/${name}-${time}${shard === undefined ? "" : `-shard-${shard.i}`}`;
}

async function runOne(name: string, flags: Flags, signal: AbortSignal): Promise<RunOutcome> {
  const source = await sourceOf(name, flags);
  const { parameters } = experimentOf(source);
  const given = { ...flags.set };
  for (const [name, text] of Object.entries(given)) {
    if (parameters[name]?.allowed === CURVE_FORMAT) given[name] = await curveText(text, flags);
  }
  const prepared = preparePlan({ ...source, engine: flags.engine, given });
  const out = directoryFor(prepared.experiment.name, flags);
  const ended = await runInto(out, prepared, { seed: source.seed, ...flags, set: given }, signal);
  printResult(out, prepared, ended.result, ended.files, flags.json === true);
  logUnfinishedWork(ended, out);
  return ended;
}

async function runAll(flags: Flags, signal: AbortSignal): Promise<readonly RunOutcome[]> {
  if (Object.keys(flags.set).length > 0) {
    fail(
      "--set needs one experiment: with --all, all parameters have their defaults",
      EXIT_REFUSED,
    );
  }
  const all = CATALOGUE.flatMap(({ name, engines }) => {
    const engine = engineFor(engines, flags.engine);
    return engine === null ? [] : [prepare(name, engine, {})];
  });
  const out = directoryFor("all", flags);
  const listed = await runAllInto(
    out,
    all,
    { seed: SEED_DEFAULT, ...flags },
    signal,
    (one) => printListEntry(one, flags, out),
  );
  const ended = listed.map((one) => one.ended);
  if (flags.json === true) print(JSON.stringify(ended.map(({ result }) => result)));
  else print(`${listed.length} of ${all.length} experiments. Open ${out}/index.html`);
  return ended;
}

async function merge(dirs: readonly string[], out: string): Promise<void> {
  const { prepared, header, points, missing } = await mergeRuns(dirs);
  await requireSafeToOverwrite(out, header, points);
  const file = await RunFile.open(out, header, points);
  file.close();
  const result = await resultIn(out, prepared, { header, points });
  if (header.version !== VERSION) {
    log(`warning: ${header.version} made these shards, and ${VERSION} may compute other points`);
  }
  printResult(out, prepared, result, await writeReports(out, prepared, result), false);
  if (missing !== null) fail(missing, EXIT_CHECKS);
  if (result.checks.some((check) => !check.passed)) Deno.exit(EXIT_CHECKS);
}

// Output ------------------------------------------------------------------------------------------

function printResult(
  out: string,
  { experiment, definition }: Prepared,
  result: Result,
  files: readonly string[],
  json: boolean,
): void {
  if (json) {
    for (const warning of result.warnings ?? []) log(`warning: ${warning}`);
    print(JSON.stringify(result));
    return;
  }
  const answer = answerOf(experiment, result);
  if (answer !== "") print(`${answer}\n`);
  if (definition !== undefined) {
    for (const part of summaryOfResult(experiment, result)) print(`${partText(part)}\n`);
  }
  const notes = forwardsNote(experiment, result);
  print([...notes, ...checkLines(result), verdictOf(result).text].join("\n"));
  print(`${result.rows.length} rows in ${out}: ${files.join(" ")}`);
  print(`Open ${out}/report.html`);
}

function printListEntry({ prepared, ended }: IndexEntry, { json }: Flags, out: string): void {
  const { result } = ended;
  if (json !== true) {
    const { text } = verdictOf(result);
    const sign = ended.failure === null ? text[0] : "✗";
    const work = `${formatSeconds(result.durationMs)} of work`;
    print(`${sign} ${prepared.experiment.name} (${prepared.engine}):${text.slice(1)}, ${work}`);
    for (const line of checkLines(result)) if (!line.startsWith("✓")) print(`    ${line}`);
    for (const note of forwardsNote(prepared.experiment, result)) print(`    ${note}`);
  }
  logUnfinishedWork(ended, out);
}

function logUnfinishedWork({ done, wanted, failure }: RunOutcome, out: string): void {
  if (failure !== null) log(`error: ${failure}`);
  if (done < wanted) {
    log(
      `stopped: ${done} of ${wanted} points are kept; the same command with --out ${out} continues the run`,
    );
  }
}

readCommandLine();
try {
  await runChosenCommand();
} catch (error) {
  const isInput = error instanceof ParameterError || error instanceof DirectoryError ||
    error instanceof ConfigError || error instanceof SpecError || error instanceof RangeError ||
    error instanceof ScenarioError || error instanceof ShardError;
  if (isInput) fail(error.message, EXIT_REFUSED);
  throw error;
}
