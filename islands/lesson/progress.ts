/**
 * Stores a student's answers and task attempts in the browser's `localStorage`, and exports them as
 * a file for a teacher.
 */
import type { LinkedRun } from "../time_machine/link.ts";

/**
 * Marks work on a teacher's own lesson, so that `grade` does not judge it by a built-in lesson with
 * the same id.
 */
export interface Origin {
  readonly own?: true;
}

export interface Answered extends Origin {
  readonly lesson: string;
  /** The text of the chosen answer. An index would break if a lesson's answers were reordered. */
  readonly answer: string;
  readonly isRight: boolean;
  /** When the answer was given, in ISO 8601. */
  readonly at: string;
  readonly hintsSeen: number;
}

/** A student's work on a task: the changes to the run, or the text of the chosen answer. */
export type Work = Pick<LinkedRun, "faults" | "operations"> | { readonly answer: string };
type Attempt = Work & Origin & { readonly lesson: string; readonly isMet?: boolean };

export const WORK_FORMAT = "dynamo-work";

const KEY = "dynamo-lessons";
const TASKS_KEY = "dynamo-tasks";
const ANSWERS_MAX = 1_000;

/** The part of `localStorage` that is used here. */
type Storage = Pick<globalThis.Storage, "getItem" | "setItem">;

/**
 * The browser's `localStorage`. If storage is blocked, even reading that global throws, so it is
 * read only in the calls.
 */
export const BROWSER: Storage = {
  getItem: (key) => localStorage.getItem(key),
  setItem: (key, value) => localStorage.setItem(key, value),
};

/** Returns the list that is stored under `key`. Damaged or blocked storage yields an empty list. */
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
    // The error is ignored, because a full or blocked storage must not end the lesson.
  }
}

/** Returns all stored answers, oldest first. */
export function answersIn(storage: Storage): readonly Answered[] {
  return listIn(storage, KEY).filter(isAnswered);
}

/** Stores a new answer, if the browser allows that, and returns all answers including it. */
export function keepAnswer(storage: Storage, answered: Answered): readonly Answered[] {
  const all = [...answersIn(storage), answered].slice(-ANSWERS_MAX);
  keep(storage, KEY, all);
  return all;
}

/**
 * Returns one stored attempt for each task: its latest solution, or else its latest failed attempt.
 */
function attemptsIn(storage: Storage): readonly Attempt[] {
  return listIn(storage, TASKS_KEY)
    .filter((each): each is Attempt => typeof (each as Attempt | null)?.lesson === "string");
}

export function isSolved(storage: Storage, lesson: string): boolean {
  return attemptsIn(storage).some((each) => each.lesson === lesson && each.isMet === true);
}

/**
 * Stores an attempt in place of the lesson's previous one. A failure never replaces a solution, and
 * a run without changes is not stored.
 */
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

/**
 * Returns the student's first answer to a lesson. Only that one counts, because a student who
 * answers again has seen the outcome.
 */
export function firstAnswer(answers: readonly Answered[], lesson: string): Answered | undefined {
  return answers.find((answered) => answered.lesson === lesson);
}

/**
 * Returns the file that a student hands in. It contains no verdicts, because `grade` computes them
 * itself.
 */
export function workFile(name: string, storage: Storage): string {
  const answers = answersIn(storage).map(({ isRight: _isRight, ...answered }) => answered);
  const tasks = attemptsIn(storage).map(({ isMet: _isMet, ...attempt }) => attempt);
  const work = { format: WORK_FORMAT, version: 1, name, answers, tasks };
  return `${JSON.stringify(work, null, 2)}\n`;
}
