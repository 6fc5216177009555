/**
 * The process that judges one file: `checker.ts GRADES SEEDS FILE TASK...`. It appends a line of JSON to
 * GRADES for each task. A student's code can print, but it cannot write a file.
 */
import { dirname, resolve } from "node:path";
import { ownPath } from "../../nodes/system/installation.ts";
import { failureOf } from "../exercise/failure.ts";
import { loadSolution } from "../exercise/ladder.ts";
import { failed, type Grade, LESSON_CHECKS } from "./lessons.ts";
import { readSavedWork } from "./saved_work.ts";

const [gradesPath = "", seeds = "", file = "", ...tasks] = Deno.args;

function report(grade: Grade): void {
  Deno.writeTextFileSync(gradesPath, `${JSON.stringify(grade)}\n`, { append: true });
}

function stop(text: string): never {
  report(failed(text));
  Deno.exit();
}

function gradeExercise(): Grade {
  // Another student's folder is out of reach.
  const imports = [dirname(resolve(file)), ownPath("lib")];
  const exercise = { file, ...loadSolution(file, { imports, stop }) };
  for (let seed = 1; seed <= Number(seeds); seed++) {
    const failure = failureOf(exercise.step.scenario(seed), exercise);
    if (failure === null) continue;
    // The call that went wrong comes last, and says most.
    return failed(`Cluster ${seed}: ${failure.text.replace(/^.*?\n(?=Your )/s, "")}`);
  }
  return { result: "pass", detail: `All ${seeds} clusters passed every check.` };
}

for (const task of tasks) {
  try {
    const check = LESSON_CHECKS.get(task);
    report(check === undefined ? gradeExercise() : await check(readSavedWork(file)));
  } catch (error) {
    stop(`The check ended with ${error}`);
  }
}
// The student's thread never ends by itself.
Deno.exit();
