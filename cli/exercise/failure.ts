/** Runs simulated clusters with a student's function, and explains the first failure. */
import { join } from "node:path";
import { runScenario } from "../../lib/simulation/run.ts";
import { formatScenario, type Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { commandLine, quoted } from "../../lib/text/command.ts";
import { explain } from "../fuzz/explain.ts";
import { CallError, type Solution, type Step } from "./step.ts";

export interface Exercise {
  readonly file: string;
  readonly step: Step;
  readonly solution: Solution;
}

interface Failure {
  /**
   * The name of the check that failed. Undefined if a call returned a wrong result that no check
   * has noticed.
   */
  readonly checker: string | undefined;
  readonly text: string;
}

const SHRINK_TRIES_MAX = 300;
/** The name of the check that fails when an exception from the student's function ends the run. */
const THROWN = "no-exceptions";

/**
 * Runs the scenario with the student's function. Returns the failed check with a call that shows
 * the cause, or only the call if no check has noticed its wrong result. Returns null if nothing is
 * wrong. If several checks fail, `checker` is preferred.
 */
export function failureOf(
  scenario: Scenario,
  exercise: Exercise,
  checker?: string,
): Failure | null {
  const attempt = exercise.step.attempt(exercise.solution, false);
  try {
    const { violations } = runScenario(scenario, attempt.options);
    const violation = violations.find((each) => each.checker === checker) ?? violations[0];
    const witness = attempt.witness(violation?.message);
    if (violation === undefined) {
      return witness === undefined ? null : { checker: undefined, text: witness };
    }
    const isOwn = violation.checker === THROWN && /\b(Call|Merge)Error:/.test(violation.message);
    const found = isOwn ? [] : [`The run fails ${violation.checker}:\n  ${violation.message}\n`];
    return { checker: violation.checker, text: found.concat(witness ?? []).join("\n") };
  } catch (error) {
    // The checks also call the student's function after the run, where nothing else catches its
    // errors.
    if (!(error instanceof CallError)) throw error;
    return { checker: THROWN, text: error.message };
  }
}

/** Returns the `exercise` command with these arguments, quoted for a shell. */
export function commandFor(...words: string[]): string {
  return commandLine(`exercise ${words.map(quoted).join(" ")}`);
}

/**
 * Shrinks a failing run, writes its files to `out`, and returns the explanation for the student.
 */
function explained(original: Scenario, failure: Failure, exercise: Exercise, out: string): string {
  const { file, step, solution } = exercise;
  const name = `${step.name === "merge" ? "" : `${step.name} `}seed ${original.seed}`;
  const checker = failure.checker ?? THROWN;
  const run = () => step.attempt(solution, failure.checker === undefined).options;
  try {
    const { scenario, files } = explain(original, {
      checker,
      out,
      name,
      triesMax: SHRINK_TRIES_MAX,
      run,
    });
    return [
      "This is the smallest form found of the next run:\n",
      ...(step.showsMessages ? [Deno.readTextFileSync(files.text)] : []),
      (failureOf(scenario, exercise, checker) ?? failure).text,
      `replay: ${commandFor(file, "--replay", files.shrunk)}`,
      `drawn:  ${files.svg}`,
      `In the time machine, ${files.shrunk} shows the run without your function.\n`,
    ].join("\n");
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    // The student's function has thrown during the checks. Such a run cannot be shrunk, so it is
    // saved as it is.
    const path = join(out, `${name.replaceAll(" ", "-")}.json`);
    Deno.mkdirSync(out, { recursive: true });
    Deno.writeTextFileSync(path, formatScenario(original));
    const replay = commandFor(file, "--replay", path);
    return `The next run fails.\n\n${failure.text}\nreplay: ${replay}\n`;
  }
}

/**
 * Runs random clusters until one fails, and returns the explanation of that failure. Returns null
 * if all pass.
 */
export function firstFailure(exercise: Exercise, seeds: number, out: string): string | null {
  for (let seed = 1; seed <= seeds; seed++) {
    const original = exercise.step.scenario(seed);
    const failure = failureOf(original, exercise);
    if (failure === null) continue;
    const explanation = explained(original, failure, exercise, out);
    return `${seed - 1} of ${seeds} clusters passed. ${explanation}`;
  }
  return null;
}
