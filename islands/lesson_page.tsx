/** One lesson: what the paper says, a question, the run, and what happened. */
import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { LoadingState } from "../components/states.tsx";
import { ScenarioError } from "../lib/simulation/scenario/fields.ts";
import { parseScenario } from "../lib/simulation/scenario/scenario.ts";
import { describeUnused, unusedSettings } from "../lib/simulation/scenario/unused_settings.ts";
import { fileText } from "../lib/file_text.ts";
import { UnusedSettingsNote } from "../components/unused_settings_note.tsx";
import { type Lesson, readLesson } from "./models/lessons/lesson.ts";
import { type Answered, keepAnswer } from "./models/lessons/progress.ts";
import { LinkError, linkLesson, readLinkedLesson } from "./models/timeline/link.ts";
import { UNCHANGED } from "./models/timeline/session.ts";
import { createMachine, everyFrame, MachineView } from "./simulate/machine_view.tsx";

export interface LessonPageProps {
  /** Null: a lesson of a teacher's own, from a file or from the page's link. */
  readonly lesson: Lesson | null;
  /** Where the list of lessons is, and the next lesson of it. */
  readonly list: string;
  readonly next: { readonly href: string; readonly title: string } | null;
  readonly script: string | null;
}

export function LessonPage({ lesson, list, next, script }: LessonPageProps) {
  const own = useSignal<Lesson | null>(null);
  const problem = useSignal<string | null>(null);
  const open = (read: () => unknown) => {
    try {
      own.value = readLesson(read());
      problem.value = null;
    } catch (error) {
      problem.value = reasonOf(error);
    }
  };
  useEffect(() => {
    if (lesson !== null) return;
    readLinkedLesson(location.hash).then(
      (linked) => linked !== null && open(() => linked),
      (error) => problem.value = reasonOf(error),
    );
  }, []);
  const shown = lesson ?? own.value;
  if (shown !== null) {
    const unused = lesson === null ? unusedSettings(parseScenario(shown.scenario)) : [];
    return (
      <>
        <UnusedSettingsNote warnings={unused.map((each) => `scenario.${describeUnused(each)}`)} />
        <LessonView
          lesson={shown}
          list={list}
          next={next}
          script={script}
          isOwn={lesson === null}
        />
      </>
    );
  }
  return (
    <>
      <header class="lede">
        <h1>A lesson of your own</h1>
        <p>
          A lesson is a JSON file. Take one of these lessons as a pattern, for example{" "}
          <a href="/learn/siblings.json" download>siblings.json</a>, and change it.
        </p>
      </header>
      {problem.value !== null && <p class="problem" role="alert">{problem.value}</p>}
      <label class="lesson-file">
        Open a lesson
        <input
          type="file"
          accept=".json,application/json"
          onChange={async (event) => {
            const bytes = await event.currentTarget.files?.[0]?.arrayBuffer();
            if (bytes === undefined) return;
            open(() => JSON.parse(fileText(new Uint8Array(bytes))));
          }}
        />
      </label>
    </>
  );
}

function reasonOf(error: unknown): string {
  if (error instanceof SyntaxError) return `The file is not JSON: ${error.message}`;
  if (error instanceof ScenarioError || error instanceof LinkError) return error.message;
  throw error;
}

interface LessonViewProps extends LessonPageProps {
  readonly lesson: Lesson;
  readonly isOwn: boolean;
}

function LessonView({ lesson, list, next, script, isOwn }: LessonViewProps) {
  const answered = useSignal<Answered | null>(null);
  const hints = useSignal(0);
  const link = useSignal<string | null>(null);
  const isBug = lesson.mutant !== null && lesson.hints.length > 0;
  const { question, paper } = lesson;
  const answer = (index: number) => {
    answered.value = {
      lesson: lesson.id,
      answer: question.answers[index] ?? "",
      isRight: index === question.right,
      at: new Date().toISOString(),
      hintsSeen: hints.value,
    };
    keepAnswer(localStorage, answered.value);
  };
  const share = async () => {
    const fragment = await linkLesson(lesson);
    if (fragment !== null) history.replaceState(null, "", fragment);
    link.value = fragment === null
      ? "This lesson is too large for a link. Give the file to your students."
      : "The address of this page now holds the lesson. Copy it.";
  };
  return (
    <div class="lesson">
      <header class="lede">
        <p class="small">
          <a href={list}>{isBug ? "Find the bug" : "All lessons"}</a>
        </p>
        <h1>{lesson.title}</h1>
        {paper !== null && (
          <blockquote>
            {paper.text}
            <footer>
              <cite>DeCandia et al., SOSP 2007, section {paper.section}</cite>
            </footer>
          </blockquote>
        )}
        <p>{lesson.intro}</p>
        {isOwn && (
          <p>
            <button type="button" class="secondary" onClick={() => void share()}>
              Make a link to this lesson
            </button>{" "}
            <span role="status">{link.value}</span>
          </p>
        )}
      </header>
      {isBug && <Hints hints={lesson.hints} seen={hints} />}
      <fieldset class="lesson-question">
        <legend>{question.text}</legend>
        <div class="js-only lesson-answers">
          {question.answers.map((text, i) => (
            <button
              key={text}
              type="button"
              class="secondary"
              aria-pressed={answered.value?.answer === text}
              onClick={() => answer(i)}
            >
              {text}
            </button>
          ))}
        </div>
        <ul class="no-js-only">
          {question.answers.map((text) => <li key={text}>{text}</li>)}
        </ul>
      </fieldset>
      {answered.value !== null
        ? (
          <section class="lesson-answer" role="status">
            <p>
              <strong>{answered.value.isRight ? "✓ That is right." : "✗ Not quite."}</strong>{" "}
              {answered.value.isRight || isBug ? "" : `${question.answers[question.right]}.`}
            </p>
            {(answered.value.isRight || !isBug) && <p>{lesson.explanation}</p>}
            {answered.value.isRight && isBug && next !== null && (
              <p>
                <a href={next.href}>Next: {next.title}</a>
              </p>
            )}
            {!isBug && lesson.change !== "" && (
              <p>
                <strong>Now you.</strong> {lesson.change}
              </p>
            )}
          </section>
        )
        : (
          <details class="no-js-only">
            <summary>The answer</summary>
            <p>{question.answers[question.right]}. {lesson.explanation}</p>
          </details>
        )}
      {(isBug || answered.value !== null) && <LessonRun lesson={lesson} script={script} />}
      {!isBug && answered.value !== null && next !== null && (
        <p>
          <a href={next.href}>Next: {next.title}</a>
        </p>
      )}
    </div>
  );
}

function Hints(
  { hints, seen }: { readonly hints: readonly string[]; readonly seen: { value: number } },
) {
  return (
    <section class="lesson-hints" aria-label="Hints">
      <ol>
        {hints.slice(0, seen.value).map((hint) => <li key={hint}>{hint}</li>)}
      </ol>
      {seen.value < hints.length && (
        <button
          type="button"
          class="quiet js-only"
          onClick={() => seen.value++}
        >
          {seen.value === 0 ? "Show a hint" : "Show another hint"} ({hints.length - seen.value}{" "}
          left)
        </button>
      )}
    </section>
  );
}

function LessonRun(
  { lesson, script }: { readonly lesson: Lesson; readonly script: string | null },
) {
  const machine = useMemo(() => createMachine(script), []);
  useEffect(() => {
    if (machine === null) return;
    machine.open(lesson.scenario, { ...UNCHANGED, mutant: lesson.mutant });
    return everyFrame((ms) => machine.tick(ms));
  }, []);
  const run = machine?.main.value ?? null;
  if (machine === null) return null;
  if (machine.refusal.value !== null && run === null) {
    return <p class="problem" role="alert">{machine.refusal.value}</p>;
  }
  if (run === null) return <LoadingState>Running the simulation</LoadingState>;
  return (
    <>
      {lesson.mutant !== null && run.violations.length > 0 && (
        <p class="lesson-violation">
          <strong>A check found:</strong> {run.violations[0]}
        </p>
      )}
      <MachineView machine={machine} run={run} about={null} />
    </>
  );
}
