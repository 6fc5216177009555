/**
 * The process that judges one file. It appends a line of JSON to a file for each task of its order. A
 * student's code runs in the sandbox: it can print, but it cannot write a file.
 */
import { resolve } from "node:path";
import { ownPath } from "../../nodes/system/installation.ts";
import { failureOf } from "../exercise/failure.ts";
import { LADDER } from "../exercise/ladder.ts";
import { Sandbox } from "../exercise/sandbox.ts";
import type { Step } from "../exercise/step.ts";
import type { Order } from "./checks.ts";
import { failed, type Grade, lessonChecks, lessonsWith } from "./lessons.ts";
import { readSavedWork } from "./saved_work.ts";

const { gradesPath, seeds, file, folder, lessons, tasks }: Order = JSON.parse(Deno.args[0] ?? "");

function report(grade: Grade): void {
  Deno.writeTextFileSync(gradesPath, `${JSON.stringify(grade)}\n`, { append: true, create: false });
}

function stop(text: string): never {
  report(failed(text));
  Deno.exit();
}

/** Without a step, it tells which steps the file solves. */
function gradeCode(step: Step | undefined): Grade {
  // Another student's folder is out of reach.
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
    // The call that went wrong comes last, and says most.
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
// The student's thread never ends by itself.
Deno.exit();
