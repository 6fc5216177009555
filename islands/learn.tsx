/** The lessons, or the exercises in which one looks for a bug, with what was answered so far. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { saveText } from "../components/save_file.ts";
import { plural } from "../lib/text/format.ts";
import { type Answered, answersCsv, answersIn, firstAnswer } from "./lesson/progress.ts";

/** What the list shows of a lesson. */
interface LessonSummary {
  readonly id: string;
  readonly title: string;
  readonly minutes: number;
  readonly intro: string;
}

export interface LearnPageProps {
  readonly kind: "lessons" | "bugs";
  readonly lessons: readonly LessonSummary[];
}

const TEXTS = {
  lessons: {
    title: "Learn Dynamo by watching it",
    about:
      "Each lesson is a short run of the real protocol. Say first what you expect, then watch " +
      "it, and change one thing.",
    begin: "The first three explain replicas, siblings and hints. The others build on them.",
    other: { href: "/learn/bugs", text: "Find the bug: nodes with a mistake in them" },
  },
  bugs: {
    title: "Find the bug",
    about: "These nodes have a mistake that a real system made, or could make. A check says what " +
      "went wrong, but not why. Find out from the run.",
    begin: "The exercises use the terms that the lessons explain.",
    other: { href: "/learn", text: "Lessons: how it works when it works" },
  },
} as const;

export default function LearnPage({ kind, lessons }: LearnPageProps) {
  const answers = useSignal<readonly Answered[]>([]);
  useEffect(() => {
    answers.value = answersIn(localStorage);
  }, []);
  const { title, about, begin, other } = TEXTS[kind];
  const base = kind === "lessons" ? "/learn" : "/learn/bugs";
  const done = lessons.filter(({ id }) => firstAnswer(answers.value, id) !== undefined).length;
  const next = lessons.find(({ id }) => firstAnswer(answers.value, id) === undefined);
  return (
    <>
      <header class="lede">
        <h1>{title}</h1>
        <p>{about} {begin}</p>
        <p class="begin-links">
          {next !== undefined && (
            <a role="button" href={`${base}/${next.id}`}>
              {done === 0 ? "Start here" : "Continue"}
            </a>
          )}
          <a href={other.href}>{other.text}</a>
        </p>
      </header>
      <ol class="lessons">
        {lessons.map(({ id, title, minutes, intro }) => {
          const answered = firstAnswer(answers.value, id);
          return (
            <li key={id}>
              <h2>
                <a href={`${base}/${id}`}>{title}</a>
              </h2>
              <p class="small">
                {plural(minutes, "minute")}
                {answered !== undefined &&
                  ` · ${answered.isRight ? "✓ predicted" : "✗ surprised"}`}
              </p>
              <p>{intro}</p>
            </li>
          );
        })}
      </ol>
      <section class="lessons-own js-only" aria-labelledby="own">
        <h2 id="own">For teachers</h2>
        <p>
          {done} of {lessons.length} answered here. Answers stay in this browser.
        </p>
        <div class="buttons">
          <button
            type="button"
            class="secondary"
            disabled={answers.value.length === 0}
            onClick={() => saveText(answersCsv(answers.value), "answers.csv", "text/csv")}
          >
            Save the answers
          </button>
          <a role="button" class="secondary" href="/learn/own">Open a lesson of your own</a>
        </div>
      </section>
    </>
  );
}
