import assert from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { runWars } from "../../lib/wars/wars.ts";
import { ask } from "../../tests/support/own_results.ts";
import { latencyFromSamples } from "./measured_samples.ts";
import {
  answerOf,
  pbsAddress,
  pbsState,
  percent,
  questionOf,
  SEED,
  uncertaintyOf,
  verdictOf,
} from "./pbs_model.ts";
import { workbenchQuestion } from "./workbench_question.ts";

function answerFor(address: string) {
  const state = pbsState(new URLSearchParams(address));
  const asked = questionOf(state.values);
  assert.ok("question" in asked, JSON.stringify(asked));
  const { question } = asked;
  const tally = runWars(question, 20_000, SeededRandom.from(SEED));
  return {
    question,
    target: question.target,
    answer: answerOf(tally, question.target, state.chosen),
  };
}

Deno.test("pbs page: its address holds the whole state, without defaults", () => {
  for (const address of ["?n=3", "?read=&latency=exp%280.2%29&n=5&r=2&w=1", "?consistent=99"]) {
    assert.equal(pbsAddress(pbsState(new URLSearchParams(address))), address);
  }
  // An R or W above N does not select a quorum.
  assert.equal(pbsState(new URLSearchParams("n=3&r=4&w=1")).chosen, null);
});

Deno.test("pbs page: the suggestion meets the target, or the verdict says what it misses", () => {
  const met = answerFor("");
  assert.match(verdictOf(met.answer, met.target), /^R = 3, W = 1 meets the target\./);
  const { r, w } = met.answer.suggested;
  assert.equal(met.answer.quorums.find((q) => q.r === r && q.w === w)?.meets, true);
  assert.deepEqual([met.answer.detail.r, met.answer.detail.w], [r, w]);

  const missed = answerFor("?latency=10&coordinator=proxy&after=0&read=1&write=1");
  assert.ok(missed.answer.quorums.every(({ meets }) => !meets));
  assert.match(
    verdictOf(missed.answer, missed.target),
    /^No R and W meet the target\. .* 1 read in 1,000 takes longer than 20\.\d ms, and 1 write/,
  );
});

Deno.test("pbs page: the chosen quorum's curve rises to the target's share", () => {
  const { answer } = answerFor("?r=1&w=1");
  const { staleness, reads } = answer.detail;
  assert.ok(staleness.every(({ y }, i) => i === 0 || y >= (staleness[i - 1]?.y ?? 0)));
  assert.ok((staleness[0]?.y ?? 1) < 0.6);
  assert.ok((staleness.at(-1)?.y ?? 0) >= 0.999);
  assert.equal(reads.at(-1)?.x, 0.999);
  const margin = uncertaintyOf(answer);
  assert.ok(margin > 0.1 && margin < 1, `${margin}`);
});

Deno.test("pbs page: each wrong field is named with what is allowed", () => {
  const asked = questionOf({
    ...pbsState(new URLSearchParams()).values,
    n: "2.5",
    consistent: "",
    latency: "slow",
    coordinator: "me",
  });
  assert.ok("errors" in asked);
  assert.deepEqual(Object.keys(asked.errors).toSorted(), [
    "consistent",
    "coordinator",
    "latency",
    "n",
  ]);
  assert.equal(asked.errors["n"], "must be a whole number from 1 to 10: it is '2.5'");
});

Deno.test("pbs page: measurements are read in their unit; a mistake is named with its line", () => {
  assert.deepEqual(latencyFromSamples("\uFEFF2\n2\n", { unit: "s" }), {
    latency: "2000",
    summary:
      "Read 2 latencies in s: median 2000 ms, largest 2000 ms, 0 rows left out. Format: a table. " +
      "Each time is taken as one way, so a message takes all of it (assumed). " +
      "If that is wrong, set “Times” to round-trip.",
  });
  assert.partialDeepStrictEqual(latencyFromSamples("500\n", { unit: "µs" }), { latency: "0.5" });
  assert.partialDeepStrictEqual(latencyFromSamples("8", { times: "round-trip" }), { latency: "4" });
  for (
    const [text, message] of [
      ["", /empty/],
      ["1\nfast\n", /line 2: 'fast'/],
      ["x,y\n7,2", /under “Column”/],
    ] as const
  ) {
    const found = latencyFromSamples(text, {});
    assert.ok("error" in found);
    assert.match(found.error, message);
  }
});

Deno.test("pbs page: rounding never turns a chance into certainty", () => {
  assert.equal(percent(1), "100%");
  assert.equal(percent(0.9999999), "99.999%");
  assert.equal(percent(0.5), "50%");
});

Deno.test("pbs page: a share is in percent, with or without its sign", () => {
  const { values } = pbsState(new URLSearchParams("consistent=50"));
  assert.equal(values["consistent"], "50%");
  for (const consistent of ["50", "50%", " 50 % "]) {
    const expected = { question: { target: { consistent: 0.5 } } };
    assert.partialDeepStrictEqual(questionOf({ ...values, consistent }), expected);
  }
  assert.ok("errors" in questionOf({ ...values, consistent: "101%" }));
});

Deno.test("pbs page: its question for the workbench is as stale as the model", async () => {
  for (const coordinator of ["replica", "same-replica"]) {
    const { question, answer } = answerFor(`n=2&r=1&w=1&coordinator=${coordinator}`);
    const file = workbenchQuestion(question, answer);
    const workload = { ...file.workload as object, operations: 1_000 };
    const { rows: [get] } = await ask({ ...file, workload, runs: 1 });
    const predicted = /not 10 ms later.* (\d+)% at 2\/1\/1/.exec(`${file.reading}`)?.[1];
    assert.ok(Math.abs(Number(get?.stale) - Number(predicted)) < 7, `${file.reading}`);
  }
});

Deno.test("pbs page: the advice is drawn beside another chosen quorum", () => {
  const { question, answer } = answerFor("read=2&r=1&w=1");
  assert.ok(workbenchQuestion(question, answer).vary.quorums.includes("3/2/2"));
});
