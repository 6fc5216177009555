/**
 * `deno task exercise`: a student's own rule for merging versions, in place of the store's, under the
 * checks that the store itself must pass. For a failure it says which guarantee is broken, and writes
 * the smallest run that shows it. `--replay` repeats such a run with the student's function.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Option } from "commander";
import { versioning } from "../lib/dynamo/versions/versions.ts";
import { type RunOptions, runScenario } from "../lib/simulation/run.ts";
import type { Scenario } from "../lib/simulation/scenario/scenario.ts";
import { swarmScenario } from "../lib/simulation/scenario/swarm.ts";
import { stateless } from "../lib/simulation/world/fault_hook.ts";
import { userCommand } from "./dynamo/user_command.ts";
import {
  checked,
  describeWitness,
  type Merge,
  MergeCalls,
  MergeError,
} from "./exercise/merge_calls.ts";
import { explain } from "./fuzz/explain.ts";
import { EXIT_REFUSED, fail, integer, readArguments, writeAll } from "./options.ts";
import { readScenarioFile } from "./scenario_flag.ts";

interface Flags {
  readonly seeds: number;
  readonly out: string;
  readonly replay?: string;
}

const SHRINK_TRIES_MAX = 300;

async function mergeFrom(path: string): Promise<Merge> {
  const refuse = (why: string) =>
    fail(`The exercise must be a file that exports 'merge(a, b)': '${path}' ${why}`, EXIT_REFUSED);
  try {
    const module = await import(pathToFileURL(resolve(path)).href) as { readonly merge?: unknown };
    return typeof module.merge === "function" ? module.merge as Merge : refuse("does not");
  } catch (error) {
    return refuse(`cannot be loaded: ${error instanceof Error ? error.message : error}`);
  }
}

/** The options of a run in which the store's rules have another merge. */
function runWith(merge: Merge): RunOptions {
  const rules = { ...versioning("dvv"), isExact: false, merge };
  return { json: false, hook: stateless({ rules: () => rules }) };
}

/** What fails in the run, preferably that check, and a call that shows why; null if all pass. */
function failureOf(scenario: Scenario, merge: Merge, checker?: string): string | null {
  const calls = new MergeCalls(merge);
  const { violations } = runScenario(scenario, runWith(calls.merge));
  const violation = violations.find((each) => each.checker === checker) ?? violations[0];
  if (violation === undefined) return null;
  const witness = calls.witnessOf(violation.message);
  return `The run fails ${violation.checker}:\n  ${violation.message}\n` +
    (witness === undefined ? "" : `\n${describeWitness(witness)}`);
}

/** A path as one word of a shell command. */
function quoted(path: string): string {
  return /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
}

/** Runs random clusters until one fails, and describes its smallest form; null if all pass. */
function firstFailure(file: string, merge: Merge, { seeds, out }: Flags): string | null {
  const run = () => runWith(merge);
  for (let seed = 1; seed <= seeds; seed++) {
    const whole = swarmScenario(seed, { mode: "dvv" });
    const checker = runScenario(whole, run()).violations[0]?.checker;
    if (checker === undefined) continue;
    const { scenario, files } = explain(whole, { checker, out, triesMax: SHRINK_TRIES_MAX, run });
    return [
      `${seed - 1} of ${seeds} clusters passed. This is the smallest form found of the next run:\n`,
      Deno.readTextFileSync(files.text),
      failureOf(scenario, merge, checker),
      `replay: deno task exercise ${quoted(file)} --replay ${quoted(files.shrunk)}`,
      `drawn:  ${files.svg}`,
      `In the time machine, ${files.shrunk} shows what the store's own rule does.\n`,
    ].join("\n");
  }
  return null;
}

async function main(): Promise<void> {
  const command = userCommand(
    "exercise",
    "Runs random clusters with your own merge function, and checks that nothing is lost.",
  )
    .argument("<file>", "a TypeScript file that exports merge(a, b)")
    .addOption(
      new Option("--seeds <count>", "random clusters to run").argParser(integer(1, 100_000))
        .default(200),
    )
    .option("--out <dir>", "directory for the failing run", "out/exercise")
    .addOption(
      new Option("--replay <file>", "run only this scenario, such as a failing run")
        .conflicts(["seeds", "out"]),
    );
  readArguments(command);
  const flags = command.opts<Flags>();
  const file = command.args[0] ?? "";
  const merge = checked(await mergeFrom(file));
  let failure: string | null;
  try {
    failure = flags.replay === undefined
      ? firstFailure(file, merge, flags)
      : failureOf(readScenarioFile("replay", flags.replay), merge);
  } catch (error) {
    // The checks call the function too, outside the run.
    if (!(error instanceof MergeError)) throw error;
    failure = describeWitness(error.witness);
  }
  const passed = flags.replay === undefined
    ? `All ${flags.seeds} clusters passed every check: your merge loses nothing.\n`
    : "This run passed every check. Leave out --replay to try random clusters.\n";
  writeAll(Deno.stdout, failure ?? passed);
  if (failure !== null) Deno.exit(1);
}

if (import.meta.main) await main();
