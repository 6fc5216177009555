/**
 * Runs a question as `experiment run` does. The answer holds the published figures, and what the
 * clients really saw.
 */
import type { Row } from "../../lib/experiments/experiment.ts";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { readDefinition } from "../../lib/experiments/questions/definition.ts";
import { runPoint } from "../../lib/experiments/runner.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { Question } from "./drawn_question.ts";
import { type Replay, replay } from "./replay.ts";

export interface QuestionAnswer {
  readonly question: Question;
  readonly seed: number;
  /** The question's scenario with its defaults. */
  readonly scenario: Scenario;
  /** A row for each kind of operation that was measured, and one for `all`. */
  readonly rows: readonly Row[];
  readonly warnings: readonly string[];
  /**
   * Returns the clients' histories of the runs that produced the rows. The first call simulates the
   * runs again.
   */
  replays(): readonly Replay[];
}

export type Ask = (question: Question, seed: number) => Promise<QuestionAnswer>;

export function scenarioOf(question: Question, seed = 1): Scenario {
  return readDefinition(question).scenario({}, seed);
}

export async function answerOf(question: Question, seed: number): Promise<QuestionAnswer> {
  const definition = JSON.stringify(question);
  const prepared = preparePlan({ experiment: "own", definition, given: {} });
  let firstSeed = NaN;
  const run: typeof prepared.run = (index, context) => {
    firstSeed = context.seed;
    return prepared.run(index, context);
  };
  // Each drawn question has a name of its own, and so gets other seeds.
  const point = await runPoint(
    { ...prepared, run },
    0,
    `${question.name} ${seed}`,
    new AbortController().signal,
  );
  const seeds = Array.from({ length: Number(question.runs ?? 1) }, (_, i) => firstSeed + i);
  let replays: Replay[] | undefined;
  return {
    question,
    seed,
    scenario: scenarioOf(question),
    rows: [...point.rows, ...point.series?.all ?? []],
    warnings: point.warnings ?? [],
    replays: () => replays ??= seeds.map((each) => replay(scenarioOf(question, each))),
  };
}

/** Wraps `ask` with a cache, so that a question that several laws ask runs only once. */
export function cached(ask: Ask): Ask {
  const answers = new Map<string, Promise<QuestionAnswer>>();
  return (question, seed) => {
    const key = JSON.stringify([question, seed]);
    if (!answers.has(key)) answers.set(key, ask(question, seed));
    return answers.get(key) as Promise<QuestionAnswer>;
  };
}

/**
 * Returns the figure `name` from the row of one kind of operation. It is NaN if the figure is empty
 * or the row is missing.
 */
export function figure({ rows }: QuestionAnswer, kind: string, name: string): number {
  return Number(rows.find(({ operation }) => operation === kind)?.[name] ?? NaN);
}

export function kindsOf({ rows }: QuestionAnswer): string[] {
  return rows.map(({ operation }) => `${operation}`);
}

export function warnsOf({ warnings }: QuestionAnswer, subject: string): boolean {
  return warnings.some((warning) => warning.includes(subject));
}
