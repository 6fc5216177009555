/**
 * What a student answered and did in the lessons. It stays in this browser, and can be saved as a file
 * for a teacher.
 */
import type { LinkedRun } from "../time_machine/link.ts";

/** Work for a teacher's own lesson is marked, so that `grade` never judges it by a built-in one. */
export interface Origin {
  readonly own?: true;
}

export interface Answered extends Origin {
  readonly lesson: string;
  /** The text of the answer, as texts may move in their list. */
  readonly answer: string;
  readonly isRight: boolean;
  /** ISO 8601. */
  readonly at: string;
  readonly hintsSeen: number;
}

/** What was done for a lesson's task: the changes of its run, or the text of the chosen answer. */
export type Work = Pick<LinkedRun, "faults" | "operations"> | { readonly answer: string };
type Attempt = Work & Origin & { readonly lesson: string; readonly isMet?: boolean };

export const WORK_FORMAT = "dynamo-work";

const KEY = "dynamo-lessons";
const TASKS_KEY = "dynamo-tasks";
const ANSWERS_MAX = 1_000;

/** The part of `localStorage` that is used here. */
type Storage = Pick<globalThis.Storage, "getItem" | "setItem">;

/** Where storage is blocked, naming `localStorage` throws. So it is named only inside the calls. */
export const BROWSER: Storage = {
  getItem: (key) => localStorage.getItem(key),
  setItem: (key, value) => localStorage.setItem(key, value),
};

/** A damaged or blocked storage counts as empty. */
function listIn(storage: Storage, key: string): unknown[] {
  try {
    const kept: unknown = JSON.parse(storage.getItem(key) ?? "[]");
    return Array.isArray(kept) ? kept : [];
  } catch {
    return [];
  }
}

function keep(storage: Storage, key: string, list: readonly unknown[]): void {
  try {
    storage.setItem(key, JSON.stringify(list));
  } catch {
    // A full or blocked storage must not end the lesson.
  }
}

/** All answers, the oldest first. */
export function answersIn(storage: Storage): readonly Answered[] {
  return listIn(storage, KEY).filter(isAnswered);
}

/** Returns all answers with the new one. It is also kept, if the browser allows that. */
export function keepAnswer(storage: Storage, answered: Answered): readonly Answered[] {
  const all = [...answersIn(storage), answered].slice(-ANSWERS_MAX);
  keep(storage, KEY, all);
  return all;
}

/** For each task, the latest solution, or else the latest attempt. */
function attemptsIn(storage: Storage): readonly Attempt[] {
  return listIn(storage, TASKS_KEY)
    .filter((each): each is Attempt => typeof (each as Attempt | null)?.lesson === "string");
}

export function isSolved(storage: Storage, lesson: string): boolean {
  return attemptsIn(storage).some((each) => each.lesson === lesson && each.isMet === true);
}

/** Replaces the lesson's attempt, but no solution by a failure. A run without changes is no attempt. */
export function keepAttempt(
  storage: Storage,
  lesson: string,
  work: Work,
  isMet: boolean,
  origin: Origin = {},
): void {
  if ("faults" in work && work.faults.length + work.operations.length === 0) return;
  if (!isMet && isSolved(storage, lesson)) return;
  const attempt: Attempt = "answer" in work
    ? { lesson, isMet, answer: work.answer }
    : { lesson, isMet, faults: work.faults, operations: work.operations };
  const others = attemptsIn(storage).filter((each) => each.lesson !== lesson);
  keep(storage, TASKS_KEY, [...others, { ...attempt, ...origin }]);
}

function isAnswered(value: unknown): value is Answered {
  if (typeof value !== "object" || value === null) return false;
  const { lesson, answer, isRight, at } = value as Partial<Answered>;
  return typeof lesson === "string" && typeof answer === "string" &&
    typeof isRight === "boolean" && typeof at === "string";
}

/** The first answer counts: later ones were given after the run was seen. */
export function firstAnswer(answers: readonly Answered[], lesson: string): Answered | undefined {
  return answers.find((answered) => answered.lesson === lesson);
}

/** The file that a student hands in. It holds no verdict: `grade` works those out. */
export function workFile(name: string, storage: Storage): string {
  const answers = answersIn(storage).map(({ isRight: _isRight, ...answered }) => answered);
  const tasks = attemptsIn(storage).map(({ isMet: _isMet, ...attempt }) => attempt);
  const work = { format: WORK_FORMAT, version: 1, name, answers, tasks };
  return `${JSON.stringify(work, null, 2)}\n`;
}
