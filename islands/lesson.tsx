/** The page of one lesson, which is either built in or written by a teacher. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { QuietButton } from "../components/buttons.tsx";
import { ScenarioError } from "../lib/config/fields.ts";
import { parseJsonText } from "../lib/simulation/scenario/json_text.ts";
import { parseScenario } from "../lib/simulation/scenario/scenario.ts";
import { describeUnused, unusedSettings } from "../lib/simulation/scenario/unused_settings.ts";
import { readChosenFile } from "../lib/file_text.ts";
import { UnusedSettingsNote } from "../components/unused_settings_note.tsx";
import { LessonView, type LessonViewProps } from "./lesson/lesson_view.tsx";
import { type Lesson, readLesson } from "./lesson/lesson.ts";
import { LinkError, linkLesson, readLinkedLesson } from "./time_machine/link.ts";

export interface LessonPageProps extends Pick<LessonViewProps, "list" | "next" | "script"> {
  /**
   * The built-in lesson. Null on the page for a teacher's lesson, which comes from a file or the
   * URL.
   */
  readonly lesson: Lesson | null;
}

export default function LessonPage({ lesson, list, next, script }: LessonPageProps) {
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
        <LessonView lesson={shown} isOwn={lesson === null} list={list} next={next} script={script}>
          {lesson === null && <ShareLesson lesson={shown} />}
        </LessonView>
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
            const file = event.currentTarget.files?.[0];
            if (file === undefined) return;
            // The URL is cleared, because any step in it belongs to another lesson.
            history.replaceState(null, "", location.pathname);
            const chosen = await readChosenFile(file, "JSON file");
            if ("error" in chosen) problem.value = chosen.error;
            else open(() => parseJsonText(chosen.text, "the lesson file"));
          }}
        />
      </label>
    </>
  );
}

function reasonOf(error: unknown): string {
  if (error instanceof ScenarioError || error instanceof LinkError) return error.message;
  throw error;
}

function ShareLesson({ lesson }: { readonly lesson: Lesson }) {
  const link = useSignal<string | null>(null);
  const share = async () => {
    const fragment = await linkLesson(lesson);
    if (fragment !== null) history.replaceState(null, "", fragment);
    link.value = fragment === null
      ? "This lesson is too large for a link. Give the file to your students."
      : "The address of this page now holds the lesson. Copy it.";
  };
  return (
    <p>
      <QuietButton onClick={() => void share()}>
        Make a link to this lesson
      </QuietButton>{" "}
      <span role="status">{link.value}</span>
    </p>
  );
}
