/** The page that lists the lessons or the "Find the bug" exercises, with the student's progress. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { SecondaryButton } from "../components/buttons.tsx";
import { saveText } from "../components/save_file.ts";
import { commandLine } from "../lib/text/command.ts";
import { plural } from "../lib/text/format.ts";
import { answersCsv } from "./lesson/answers_csv.ts";
import {
  type Answered,
  answersIn,
  BROWSER,
  firstAnswer,
  isSolved,
  workFile,
} from "./lesson/progress.ts";

/** The fields of a lesson that the list shows. */
interface LessonSummary {
  readonly id: string;
  readonly title: string;
  /** The introduction of a "Find the bug" exercise, which the list shows in place of a picture. */
  readonly intro?: string;
}

export interface LearnPageProps {
  readonly kind: "lessons" | "bugs";
  readonly chapters: readonly {
    readonly title: string | null;
    readonly view?: string;
    readonly lessons: readonly LessonSummary[];
  }[];
  /** The URL path of the folder with the lessons' pictures. */
  readonly assets: string;
}

/** The descriptions of the programming exercises of the `exercise` command, by file name. */
const PROGRAMMING = {
  clocks: "Compare two vector clocks: is one before the other, or are they concurrent?",
  merge: "Merge the versions of two copies, and lose no write.",
  quorum: "Decide whether a read or a write succeeds, fails or waits.",
  cart: "Merge two shopping carts, so that no removed item comes back.",
} as const;

const TEXTS = {
  lessons: {
    title: "Learn Dynamo by watching it",
    about:
      "Each lesson takes a few minutes. Say what you expect, watch the real protocol, and change one thing.",
    other: { href: "/learn/bugs", text: "Find the bug" },
  },
  bugs: {
    title: "Find the bug",
    about: "These nodes have a mistake that a real system made, or could make. A check says what " +
      "went wrong, but not why. Find out from the run. " +
      "The exercises use the terms that the lessons explain.",
    other: { href: "/learn", text: "Lessons: how it works when it works" },
  },
} as const;

export default function LearnPage({ kind, chapters, assets }: LearnPageProps) {
  const answers = useSignal<readonly Answered[]>([]);
  const solved = useSignal<readonly string[]>([]);
  const lessons = chapters.flatMap((chapter) => chapter.lessons);
  useEffect(() => {
    answers.value = answersIn(BROWSER);
    solved.value = lessons.map(({ id }) => id).filter((id) => isSolved(BROWSER, id));
  }, []);
  const { title, about, other } = TEXTS[kind];
  const base = kind === "lessons" ? "/learn" : "/learn/bugs";
  const done = lessons.filter(({ id }) => firstAnswer(answers.value, id) !== undefined).length;
  const next = lessons.find(({ id }) => firstAnswer(answers.value, id) === undefined);
  return (
    <>
      <header class="lede">
        <h1>{title}</h1>
        <p>{about}</p>
        <p class="row begin-links">
          {next !== undefined && (
            <a role="button" href={`${base}/${next.id}`}>
              {done === 0 ? "Start here" : "Continue"}
            </a>
          )}
          <a href={other.href}>{other.text}</a>
          {kind === "lessons" && <a href="#programming">Programming exercises</a>}
          <a href="#hand-in" class="js-only">Hand in your work</a>
        </p>
      </header>
      <div class={kind === "lessons" ? "chapters course" : "chapters"}>
        {chapters.map((chapter) => (
          <section key={chapter.title}>
            <header>
              {chapter.title === null ? "Why Dynamo?" : <h2>{chapter.title}</h2>}
              {chapter.view !== undefined && (
                <a href={`/?view=${chapter.view}`} aria-label={`Try it: ${chapter.title}`}>
                  Try it
                </a>
              )}
            </header>
            <ol class="plain lessons">
              {chapter.lessons.map(({ id, title, intro }) => {
                const answered = firstAnswer(answers.value, id);
                return (
                  <li key={id}>
                    <a href={`${base}/${id}`}>
                      {intro === undefined && <Preview path={`${assets}/${id}`} />}
                      <span>{title}</span>
                    </a>
                    <p class="small">
                      {answered && (answered.isRight ? "✓ predicted" : "✗ surprised")}
                      {solved.value.includes(id) && `${answered ? " · " : ""}✓ task solved`}
                    </p>
                    {intro !== undefined && <p>{intro}</p>}
                  </li>
                );
              })}
            </ol>
          </section>
        ))}
      </div>
      {kind === "lessons" && <Programming />}
      <section class="lessons-own js-only" aria-labelledby="hand-in">
        <h2 id="hand-in">Hand in your work</h2>
        <p>
          {done} of {lessons.length} answered here, and {plural(solved.value.length, "task")}{" "}
          solved. Your work stays in this browser. Save it as one file, which holds your answers and
          your solution of each task, or else your latest attempt.
        </p>
        <form class="hand-in" onSubmit={saveWork}>
          <label>
            Your name
            <input name="student" autocomplete="name" required pattern=".*\S.*" maxLength={100} />
          </label>
          <button type="submit">Save my work</button>
        </form>
      </section>
      <section class="lessons-own js-only" aria-labelledby="own">
        <h2 id="own">For teachers</h2>
        <p>
          <code>{commandLine("grade")} DIR --out marks.csv</code>{" "}
          checks the files that a class hands in.
        </p>
        <div class="buttons">
          <SecondaryButton
            disabled={answers.value.length === 0}
            onClick={() => saveText(answersCsv(answers.value), "answers.csv", "text/csv")}
          >
            Save the answers as CSV
          </SecondaryButton>
          <a role="button" class="secondary" href="/learn/own">Open a lesson of your own</a>
        </div>
      </section>
    </>
  );
}

function Preview({ path }: { readonly path: string }) {
  return (
    <picture>
      <source media="(prefers-color-scheme: dark)" srcset={`${path}-dark.webp`} />
      <img src={`${path}-light.webp`} alt="" width={540} height={360} loading="lazy" />
    </picture>
  );
}

function saveWork(event: SubmitEvent): void {
  event.preventDefault();
  const name = `${new FormData(event.target as HTMLFormElement).get("student")}`.trim();
  const fileName = `dynamo-work-${name.replace(/[^\p{L}\p{M}\p{N}]+/gu, "-")}.json`;
  saveText(workFile(name, BROWSER), fileName, "application/json");
}

function Programming() {
  return (
    <section class="lessons-own" aria-labelledby="programming">
      <h2 id="programming">Programming exercises</h2>
      <p>
        Write four parts of Dynamo in TypeScript. Your function replaces the real one in 200 random
        clusters with crashes and splits. If it fails, you get the smallest run that shows why.
      </p>
      <ol>
        {Object.entries(PROGRAMMING).map(([name, about]) => (
          <li key={name}>
            <code>{name}.ts</code> {about}
          </li>
        ))}
      </ol>
      <p>
        They run in a terminal, with Dynamo Simulator installed.{" "}
        <code>{commandLine("exercise --start")}</code> writes the four files, and{" "}
        <code>{commandLine("exercise clocks.ts")}</code> checks the first.
      </p>
    </section>
  );
}
