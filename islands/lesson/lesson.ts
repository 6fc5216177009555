/**
 * The format of a lesson, which is a JSON file, so that a teacher can write one. A lesson has a
 * quotation from the paper, a simulated run, a question to answer before the run is played, and an
 * explanation. A "Find the bug" exercise is a lesson whose nodes have a deliberate bug.
 */
import { Fields, ScenarioError } from "../../lib/config/fields.ts";
import { parseScenario, type ScenarioInput } from "../../lib/simulation/scenario/scenario.ts";
import { MARK_KINDS } from "../../lib/simulation/time_machine/marks.ts";
import { type Choice, choiceOf, isGiven, LONG, MS_MAX, sentenceOf, textsOf } from "./parts.ts";
import type { StopPlan } from "./stops.ts";
import { readTask, type Task } from "./task.ts";

const LESSON_FORMAT = "dynamo-lesson";
const LESSON_VERSION = 1;
const ID = /^[a-z0-9][a-z0-9-]{0,39}$/;
const SHORT = /^.{1,200}$/s;
const STOPS_MAX = 12;
const PICTURES = [
  "hashing",
  "tokens",
  "walk",
  "quorums",
  "nodes",
  "versions",
  "merkle",
  "gossip",
  "ranges",
] as const;

export interface Lesson extends StopPlan {
  readonly format: typeof LESSON_FORMAT;
  readonly version: typeof LESSON_VERSION;
  readonly id: string;
  readonly title: string;
  readonly minutes: number;
  readonly paper: { readonly text: string; readonly section: string } | null;
  readonly intro: string;
  /** The scenario of the lesson's run. `readLesson` has validated it. */
  readonly scenario: ScenarioInput;
  /**
   * The name of the picture that draws the run. If null, the stage is drawn with its partitions.
   */
  readonly picture: typeof PICTURES[number] | null;
  /** The time in the run that is drawn beside the question. If null, `openingOf` chooses one. */
  readonly opensAtMs: number | null;
  /**
   * The deliberate bug that the nodes have, by its name in `mutants.ts`. Null for correct nodes.
   */
  readonly mutant: string | null;
  readonly question: { readonly text: string } & Choice;
  /** The clues of a "Find the bug" exercise, which the student reveals one at a time. */
  readonly hints: readonly string[];
  /** The explanation that is shown after the student has answered the question. */
  readonly explanation: string;
  /** A suggestion for something to try after the lesson. It is shown only if there is no `task`. */
  readonly change: string;
  /** The task that the student does after the lesson, and that is judged. Null if there is none. */
  readonly task: Task | null;
}

/**
 * Validates a lesson's JSON. Throws a {@link ScenarioError} that names the wrong field and what is
 * allowed.
 */
export function readLesson(input: unknown): Lesson {
  const fields = new Fields("", input);
  fields.oneOf("format", [LESSON_FORMAT]);
  fields.integer("version", LESSON_VERSION, LESSON_VERSION, LESSON_VERSION);
  const question = fields.object("question");
  const mutant = isGiven(fields, "mutant")
    ? fields.text("mutant", ID, "the name of a deliberate bug, such as plain-vector-clock")
    : null;
  const lesson: Lesson = {
    format: LESSON_FORMAT,
    version: LESSON_VERSION,
    id: fields.text("id", ID, "1 to 40 of a-z 0-9 -"),
    title: fields.text("title", SHORT, "1 to 200 characters"),
    minutes: fields.integer("minutes", 1, 60, 2),
    paper: paperOf(fields),
    intro: fields.text("intro", LONG, "at most 2000 characters"),
    scenario: scenarioOf(fields),
    picture: isGiven(fields, "picture") ? fields.oneOf("picture", PICTURES) : null,
    opensAtMs: isGiven(fields, "opensAtMs") ? fields.number("opensAtMs", 0, MS_MAX) : null,
    mutant,
    question: {
      text: question.text("text", SHORT, "1 to 200 characters"),
      ...choiceOf(question),
    },
    stops: fields.objects("stops", STOPS_MAX, stopOf),
    hints: textsOf(fields, "hints"),
    explanation: fields.text("explanation", LONG, "at most 2000 characters", ""),
    change: fields.text("change", LONG, "at most 2000 characters", ""),
    task: isGiven(fields, "task") ? readTask(fields.object("task"), fields.raw("scenario")) : null,
    shows: fields.has("shows") ? fields.listOf("shows", MARK_KINDS, 0) : [],
  };
  question.refuseOthers();
  fields.refuseOthers();
  return lesson;
}

function paperOf(fields: Fields): Lesson["paper"] {
  if (!isGiven(fields, "paper")) return null;
  const paper = fields.object("paper");
  const found = {
    text: paper.text("text", LONG, "at most 2000 characters"),
    section: paper.text("section", SHORT, "such as 4.4"),
  };
  paper.refuseOthers();
  return found;
}

function scenarioOf(fields: Fields): ScenarioInput {
  const scenario = fields.raw("scenario") as ScenarioInput;
  try {
    parseScenario(scenario);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new ScenarioError("scenario", `a valid scenario (${error.message})`, "invalid");
  }
  return scenario;
}

function stopOf(fields: Fields): Lesson["stops"][number] {
  const stop = { atMs: fields.number("atMs", 0, MS_MAX), text: sentenceOf(fields, "text") };
  fields.refuseOthers();
  return stop;
}
