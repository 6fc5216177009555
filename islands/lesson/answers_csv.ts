/**
 * Formats a student's answers as CSV. This is a separate file so that a lesson's page loads no CSV
 * library.
 */
import { toCsv } from "../../lib/tables/csv.ts";
import type { Answered } from "./progress.ts";

export function answersCsv(answers: readonly Answered[]): string {
  return toCsv(
    ["lesson", "answer", "right", "at", "hints"],
    answers.map(({ lesson, answer, isRight, at, hintsSeen }) => [
      lesson,
      answer,
      isRight,
      at,
      hintsSeen,
    ]),
  );
}
