/** Judges saved work by the lessons of this installation, as their pages do. */
import type { Lesson } from "../../islands/lesson/lesson.ts";
import type { Choice } from "../../islands/lesson/parts.ts";
import { judge } from "../../islands/lesson/task.ts";
import type { RunView, ToWorker } from "../../islands/simulate/timeline/protocol.ts";
import { type TimelineScope, TimelineServer } from "../../islands/simulate/timeline/server.ts";
import { EXERCISES, LESSONS } from "../../server/pages/lessons.ts";
import type { Entry, SavedWork } from "./saved_work.ts";

export interface Grade {
  readonly result: "pass" | "fail" | "missing";
  readonly detail: string;
}

export const MISSING: Grade = { result: "missing", detail: "" };
export const failed = (detail: string): Grade => ({ result: "fail", detail });

const ALL = [...LESSONS, ...EXERCISES];

type Check = (work: SavedWork) => Grade | Promise<Grade>;

/** By their names in the CSV. The prefix tells the lessons `clocks` and `cart` from the exercises. */
export const LESSON_CHECKS: ReadonlyMap<string, Check> = new Map(ALL.flatMap((lesson) => {
  const { id, question, task } = lesson;
  const isOwn = (entry: Entry) => entry.lesson === id;
  const checks: [string, Check][] = [
    // The first answer counts: later ones were given after the run was seen.
    [`question:${id}`, ({ answers }) => gradeAnswer(question, answers.find(isOwn))],
    [`task:${id}`, ({ tasks }) => gradeTask(lesson, tasks.findLast(isOwn))],
  ];
  return checks.slice(0, task === null ? 1 : 2);
}));

/** The lessons in the work that this installation does not have, such as a teacher's own. */
export function unknownLessons({ answers, tasks }: SavedWork): string[] {
  const ids = new Set([...answers, ...tasks].map(({ lesson }) => lesson));
  return [...ids].filter((id) => !ALL.some((lesson) => lesson.id === id));
}

function gradeAnswer({ answers, right }: Choice, entry: Entry | undefined): Grade {
  if (entry === undefined) return MISSING;
  const index = answers.findIndex((answer) => answer === entry.answer);
  if (index < 0) {
    return failed(`Not one of this question's answers: ${JSON.stringify(entry.answer)}`);
  }
  return { result: index === right ? "pass" : "fail", detail: `Answered: ${entry.answer}` };
}

async function gradeTask(lesson: Lesson, entry: Entry | undefined): Promise<Grade> {
  if (lesson.task === null || entry === undefined) return MISSING;
  if (lesson.task.kind === "question") return gradeAnswer(lesson.task, entry);
  const { faults, operations } = entry;
  if (
    !Array.isArray(faults) || !Array.isArray(operations) || faults.length + operations.length < 1
  ) {
    return failed(
      "The attempt must have the lists 'faults' and 'operations', and a change in them.",
    );
  }
  const { scenario, mutant } = lesson;
  const run = await replay({ kind: "open", run: 1, scenario, mutant, faults, operations });
  if (typeof run === "string") return failed(`The changes cannot be replayed: ${run}`);
  const { met, text } = judge(lesson.task, run);
  return { result: met ? "pass" : "fail", detail: text };
}

/** The run as the page gets it, or the reason why it is refused. */
function replay(data: ToWorker): Promise<RunView | string> {
  return new Promise((resolve) => {
    const scope: TimelineScope = {
      onmessage: null,
      postMessage(message) {
        if (message.kind === "ready") resolve(message.view);
        if (message.kind === "refused") resolve(message.reason);
      },
    };
    new TimelineServer(scope);
    scope.onmessage?.(new MessageEvent("message", { data }));
  });
}
