/**
 * Checks drawn questions against all laws. `LAWS_FIRST` is the seed of the first question, and
 * `LAWS_QUESTIONS` the number of questions. Each violation is printed as a line of JSON, and the
 * sweep continues. The line's `question` can be saved as a file for `experiment run`.
 */
import assert from "node:assert/strict";
import { TEST_SEED } from "../support/seed.ts";
import { answerOf, cached } from "./answer.ts";
import { drawQuestion } from "./drawn_question.ts";
import { judge } from "./law.ts";
import { LAWS } from "./laws.ts";

const USUAL_QUESTIONS = 60;
const QUESTIONS = wholeNumber("LAWS_QUESTIONS", USUAL_QUESTIONS);
const FIRST = wholeNumber("LAWS_FIRST", Math.max(0, TEST_SEED - 1) * USUAL_QUESTIONS + 1);

function wholeNumber(variable: string, usual: number): number {
  const given = Deno.env.get(variable) || `${usual}`;
  assert.match(given, /^[1-9]\d*$/, `${variable} must be a whole number from 1: it is '${given}'`);
  return Number(given);
}

Deno.test(`laws: ${QUESTIONS} drawn questions from seed ${FIRST} keep all laws`, async () => {
  const tallies = Object.entries(LAWS).map(([id, law]) => ({ id, law, judged: 0, violated: 0 }));
  const failedSeeds = new Set<number>();
  for (let seed = FIRST; seed < FIRST + QUESTIONS; seed++) {
    const question = drawQuestion(seed);
    const ask = cached(answerOf);
    const report = (finding: object) => {
      failedSeeds.add(seed);
      console.log(JSON.stringify({ seed, ...finding, question }));
    };
    try {
      for (const tally of tallies) {
        const { isInDomain, broken } = await judge(tally.law, question, ask);
        if (isInDomain) tally.judged++;
        if (broken.length === 0) continue;
        tally.violated++;
        report({ law: tally.id, says: tally.law.name, broken });
      }
    } catch (error) {
      report({ error: error instanceof Error ? error.stack : error });
    }
  }
  console.table(tallies, ["id", "judged", "violated"]);
  assert.deepEqual([...failedSeeds], [], "the questions of these seeds violate a law");
  // A shorter sweep has too few questions to reach the domain of every law.
  if (QUESTIONS < USUAL_QUESTIONS) return;
  const unmet = tallies.filter(({ judged }) => judged === 0).map(({ law }) => law.domain);
  assert.deepEqual(unmet, [], "no question has met these domains");
});
