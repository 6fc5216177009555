/**
 * Grades a student's saved work against the built-in lessons and the teacher's own, with the same
 * verdicts as the lessons' pages.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { type Lesson, readLesson } from "../../islands/lesson/lesson.ts";
import { type Choice, indexOfAnswer } from "../../islands/lesson/parts.ts";
import { judge } from "../../islands/lesson/task.ts";
import { TimelineServer } from "../../islands/time_machine/server.ts";
import { fileText } from "../../lib/file_text.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import { EXERCISES, LESSONS } from "../../server/pages/lessons.ts";
import type { Entry, SavedWork } from "./saved_work.ts";

export interface Grade {
  readonly result: "pass" | "fail" | "missing";
  readonly detail: string;
}

export const MISSING: Grade = { result: "missing", detail: "" };
export const failed = (detail: string): Grade => ({ result: "fail", detail });
const COPY = failed("It was done in a copy of the lesson: give that with --lessons.");

export const lessonIn = (text: string): Lesson =>
  readLesson(parseJsonText(text, "the lesson file"));

/**
 * Returns the built-in lessons and the teacher's lessons in `dir`. A teacher's lesson replaces a
 * built-in one with the same id.
 */
export function lessonsWith(dir: string | undefined): Lesson[] {
  const own = new Map<string, Lesson>();
  for (const name of dir === undefined ? [] : readdirSync(dir).sort()) {
    if (!/^[^.].*\.json$/i.test(name)) continue;
    try {
      const lesson = lessonIn(fileText(Deno.readFileSync(join(dir ?? "", name))));
      if (own.has(lesson.id)) throw new Error(`another file has the id '${lesson.id}' too`);
      own.set(lesson.id, lesson);
    } catch (error) {
      throw new Error(`in '${name}', ${(error as Error).message}`);
    }
  }
  if (dir !== undefined && own.size === 0) throw new Error("it holds no .json file");
  const all = [...LESSONS, ...EXERCISES, ...own.values()];
  return [...new Map(all.map((lesson) => [lesson.id, lesson])).values()];
}

type Check = (work: SavedWork) => Grade | Promise<Grade>;

/**
 * Returns the check for each lesson's question and task, keyed by its name in the CSV file. The
 * prefixes `question:` and `task:` distinguish the lessons `clocks` and `cart` from the exercises
 * of those names.
 */
export function lessonChecks(lessons: readonly Lesson[]): Map<string, Check> {
  return new Map(lessons.flatMap((lesson) => {
    const { id, question, task } = lesson;
    const isBuiltIn = [...LESSONS, ...EXERCISES].includes(lesson);
    // A built-in lesson and a teacher's copy can share an id. Entries whose `own` flag matches this
    // lesson are preferred, and the others count only if there are none.
    const entriesForLesson = (entries: readonly Entry[]) => {
      const all = entries.filter((entry) => entry.lesson === id);
      const marked = all.filter(({ own }) => (own === true) !== isBuiltIn);
      return marked.length > 0 ? marked : all;
    };
    const isForCopy = (entry: Entry | undefined) => isBuiltIn && entry?.own === true;
    // The student's first answer counts, as later ones were given after seeing the run. An answer
    // that the question does not offer was given to another lesson with this id, and counts only if
    // no answer fits.
    const fits = (entry: Entry) => indexOfAnswer(question, entry.answer) >= 0;
    const first = ({ answers }: SavedWork) =>
      entriesForLesson(answers).find(fits) ?? entriesForLesson(answers)[0];
    const checks: [string, Check][] = [
      [
        `question:${id}`,
        (work) => isForCopy(first(work)) ? COPY : gradeAnswer(question, first(work)),
      ],
      [`task:${id}`, (work) => {
        const answer = first(work);
        const attempt = entriesForLesson(work.tasks).at(-1);
        if (isForCopy(attempt)) return COPY;
        const isForeign = attempt !== undefined && answer !== undefined && !fits(answer);
        return isForeign && !isForCopy(answer)
          ? gradeAnswer(question, answer)
          : gradeTask(lesson, attempt);
      }],
    ];
    return checks.slice(0, task === null ? 1 : 2);
  }));
}

/** Returns the lesson ids in the saved work that belong to none of the known lessons. */
export function unknownLessons(
  { answers, tasks }: SavedWork,
  lessons: readonly Lesson[],
): string[] {
  const ids = new Set([...answers, ...tasks].map(({ lesson }) => lesson));
  return [...ids].filter((id) => !lessons.some((lesson) => lesson.id === id));
}

function gradeAnswer(choice: Choice, entry: Entry | undefined): Grade {
  if (entry === undefined) return MISSING;
  const index = indexOfAnswer(choice, entry.answer);
  if (index < 0) {
    return failed(
      `Not one of this question's answers: ${JSON.stringify(entry.answer)}. ` +
        "If it is for a changed copy of the lesson, give that with --lessons.",
    );
  }
  return { result: index === choice.right ? "pass" : "fail", detail: `Answered: ${entry.answer}` };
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
  const run = await new TimelineServer().open({ scenario, mutant, faults, operations });
  if (run === null || typeof run === "string") {
    return failed(`The changes cannot be replayed: ${run}`);
  }
  const { met, text } = judge(lesson.task, run);
  return { result: met ? "pass" : "fail", detail: text };
}
