/**
 * `deno task exercise`: checks one of the four functions that a student writes. Each function is a
 * *step* of the *ladder*, and replaces a part of the store or of its client. Simulated clusters run
 * with that function, under the checks that the store itself must pass.
 *
 * After a failure, the command says which guarantee is broken and by which call, and saves the
 * smallest run that shows it. `--replay` repeats such a run with the student's function.
 */
import "./refuse_old_runtime.ts";
import { dirname, join } from "node:path";
import { Option } from "commander";
import { commandLine } from "../lib/text/command.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { commandFor, type Exercise, failureOf, firstFailure } from "./exercise/failure.ts";
import { describeLadder, LADDER, loadSolution, writeStarters } from "./exercise/ladder.ts";
import { EXIT_REFUSED, fail, integer, readArguments, writeAll } from "./options.ts";
import { readScenarioFile } from "./scenario_flag.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { addCurveFlags } from "./curve_file.ts";

interface Flags extends CurveOptions {
  readonly seeds: number;
  readonly out: string;
  readonly replay?: string;
  readonly start?: string;
}

function success({ file, step }: Exercise, { seeds, replay }: Flags): string {
  if (replay !== undefined) {
    return "This run passed every check. Leave out --replay to try random clusters.\n";
  }
  const next = LADDER[LADDER.indexOf(step) + 1];
  return `All ${seeds} clusters passed every check: ${step.praise}.\n` +
    (next === undefined
      ? "That was the last step.\n"
      : `Next, ${next.title}: ${commandFor(join(dirname(file), `${next.name}.ts`))}\n`);
}

function stop(text: string, code: number): never {
  if (code === EXIT_REFUSED) {
    fail(`${text}\nFor starter files, run: ${commandLine("exercise")} --start`, code);
  }
  writeAll(Deno.stdout, text);
  Deno.exit(code);
}

async function main(): Promise<void> {
  const command = userCommand(
    "exercise",
    "Runs random clusters with a function of your own in place of Dynamo's, and checks them.",
  )
    .argument("[file]", "a TypeScript file that exports the function of one step")
    .addOption(
      new Option("--start [dir]", "write the starter files; existing files are kept").preset(".")
        .conflicts(["seeds", "out", "replay"]),
    )
    .addOption(
      new Option("--seeds <count>", "random clusters to run").argParser(integer(1, 100_000))
        .default(200),
    )
    .option("--out <dir>", "directory for the failing run", "out/exercise")
    .addOption(
      new Option("--replay <file>", "run only this scenario, such as a failing run")
        .conflicts(["seeds", "out"]),
    )
    .addHelpText("after", `\nSteps:\n${describeLadder().trimEnd()}`);
  readArguments(addCurveFlags(command));
  const flags = command.opts<Flags>();
  const [file] = command.args;
  if (flags.start !== undefined) {
    if (file !== undefined || flags.start.endsWith(".ts")) {
      fail("--start writes all four files: give it a directory, and no file", EXIT_REFUSED);
    }
    const first = commandFor(join(flags.start, `${LADDER[0]?.name}.ts`));
    return writeAll(Deno.stdout, `${writeStarters(flags.start)}Begin with: ${first}\n`);
  }
  if (file === undefined) {
    fail(
      `Name the file to check. For starter files, run: ${commandLine("exercise")} --start`,
      EXIT_REFUSED,
    );
  }
  const exercise = { file, ...loadSolution(file, { imports: "inherit", stop }) };
  const failure = flags.replay === undefined
    ? firstFailure(exercise, flags.seeds, flags.out)
    : failureOf(await readScenarioFile("replay", flags.replay, flags), exercise)?.text ?? null;
  writeAll(Deno.stdout, failure ?? success(exercise, flags));
  // The exit must be explicit, as the worker thread with the student's code never ends by itself.
  Deno.exit(failure === null ? 0 : 1);
}

if (import.meta.main) await main();
