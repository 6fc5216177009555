/** Parsers for the JSON fields that both a lesson and its task have. */
import type { Fields } from "../../lib/config/fields.ts";

export const LONG = /^.{0,2000}$/s;
const SENTENCE = /^.{1,400}$/s;
const TEXTS_MAX = 8;
/** The largest time that a lesson may name: one day, which no lesson's run reaches. */
export const MS_MAX = 86_400_000;

export interface Choice {
  readonly answers: readonly string[];
  /** The index of the right answer. */
  readonly right: number;
}

export function choiceOf(fields: Fields): Choice {
  const answers = textsOf(fields, "answers");
  if (answers.length < 2) fields.fail("answers", "a list of at least 2 texts");
  return { answers, right: fields.integer("right", 0, answers.length - 1) };
}

/**
 * Patterns that turn the answer texts of earlier releases into the current ones, so that saved work
 * still matches.
 */
const REWORDED: readonly (readonly [RegExp, string])[] = [
  [/to the other replicas$/, "to any of the other owners"],
  [/^16: all children of the root$/, "13: every hash in the picture"],
  [/replicas were deleted$/, "copies were deleted"],
  [/\b(a) replica/gi, "$1n owner"],
  [/replica/g, "owner"],
];

/**
 * Returns the index of a saved answer's text among the choice's answers, or -1 if it matches none.
 */
export function indexOfAnswer({ answers }: Choice, saved: unknown): number {
  if (typeof saved !== "string") return -1;
  const reworded = REWORDED.reduce((text, [old, words]) => text.replace(old, words), saved);
  return answers.indexOf(answers.includes(saved) ? saved : reworded);
}

/**
 * True if a field is present and not null. A lesson that was parsed and saved again has null for
 * omitted fields.
 */
export function isGiven(fields: Fields, name: string): boolean {
  return (fields.raw(name) ?? null) !== null;
}

export function sentenceOf(fields: Fields, name: string): string {
  return fields.text(name, SENTENCE, "1 to 400 characters");
}

export function textsOf(fields: Fields, name: string): string[] {
  const given = fields.has(name) ? fields.raw(name) : [];
  const isFine = Array.isArray(given) && given.length <= TEXTS_MAX &&
    given.every((text) => typeof text === "string" && LONG.test(text));
  return isFine ? given : fields.fail(name, `a list of at most ${TEXTS_MAX} texts`);
}
