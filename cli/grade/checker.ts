/**
 * The child process that grades one file. For each requested task, it appends the grade as a line
 * of JSON to the file `gradesPath`. A student's code runs in the sandbox, where it can print but
 * cannot write files, so it cannot forge a grade.
 */
import { resolve } from "node:path";
import { ownPath } from "../../nodes/system/installation.ts";
import { failureOf } from "../exercise/failure.ts";
import { LADDER } from "../exercise/ladder.ts";
import { Sandbox } from "../exercise/sandbox.ts";
import type { Step } from "../exercise/step.ts";
import type { CheckRequest } from "./checks.ts";
import { failed, type Grade, lessonChecks, lessonsWith } from "./lessons.ts";
import { readSavedWork } from "./saved_work.ts";

const { gradesPath, seeds, file, folder, lessons, tasks }: CheckRequest = JSON.parse(
  Deno.args[0] ?? "",
);

function report(grade: Grade): void {
  Deno.writeTextFileSync(gradesPath, `${JSON.stringify(grade)}\n`, { append: true, create: false });
}

function stop(text: string): never {
  report(failed(text));
  Deno.exit();
}

/**
 * Grades the student's code for one step of the exercise. Without a step, it only lists in `detail`
 * the steps whose functions the file exports.
 */
function gradeCode(step: Step | undefined): Grade {
  // The file may import only from the student's own folder and from `lib`, so it cannot use another
  // student's solution.
  const sandbox = new Sandbox({ imports: [resolve(folder), ownPath("lib")], stop });
  const { result, thrown } = sandbox.load(file);
  const solved = LADDER.filter(({ exported }) =>
    Array.isArray(result) && result.includes(exported)
  );
  if (step === undefined) {
    if (thrown !== undefined) return failed(`It cannot be loaded: ${thrown}`);
    const detail = solved.map(({ name }) => name).join(" ");
    return { result: detail === "" ? "missing" : "pass", detail };
  }
  if (!solved.includes(step)) {
    return failed(
      `The exercise must be a file that exports '${step.exported}(${step.parameters})': '${file}' ` +
        (thrown === undefined ? "does not" : `cannot be loaded: ${thrown}`),
    );
  }
  const exercise = { file, step, solution: (...args: unknown[]) => sandbox.call(step, args) };
  for (let seed = 1; seed <= seeds; seed++) {
    const failure = failureOf(step.scenario(seed), exercise);
    if (failure === null) continue;
    // Only the last part of the explanation is kept: it shows the call that went wrong, which helps
    // most.
    return failed(`Cluster ${seed}: ${failure.text.replace(/^.*?\n(?=Your )/s, "")}`);
  }
  return { result: "pass", detail: `All ${seeds} clusters passed every check.` };
}

const checks = lessonChecks(lessonsWith(lessons));
for (const task of tasks) {
  try {
    const check = checks.get(task);
    const step = LADDER.find(({ name }) => name === task);
    report(check === undefined ? gradeCode(step) : await check(readSavedWork(file)));
  } catch (error) {
    stop(`The check ended with ${error}`);
  }
}
// The exit must be explicit, as the worker thread with the student's code never ends by itself.
Deno.exit();
