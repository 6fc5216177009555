import assert from "node:assert/strict";
import { adviceFor } from "../../choose/advice.ts";
import { readQuestion } from "../../choose/question.ts";
import { relativeError } from "../experiment.ts";
import { preparePlan } from "../prepare.ts";
import { customExperiment } from "../questions/custom_experiment.ts";
import { readDefinition } from "../questions/definition.ts";
import { contextFor, runPoint } from "../runner.ts";
import { CHOOSE } from "./choose.ts";
import { trialOf } from "./choose_trial.ts";

function stated(experiment, given) {
  const prepared = preparePlan({ experiment, engine: "simulated", given });
  return { prepared, ...prepared.experiment.asQuestion(prepared.parameters, "1") };
}

Deno.test("with the same seed, a stated question gives its experiment's figures", async () => {
  const cases = [
    ["hot-keys", { patterns: "hot-set", quorums: "3/3/1" }, 0],
    ["write-buffer", {}, 0],
    ["failure-rate", { rates: "40" }, 0.02],
  ];
  for (const [name, given, errorMax] of cases) {
    const { prepared, question } = stated(name, { ...given, operations: "400" });
    const [own] = (await runPoint(prepared, 0, "1", new AbortController().signal)).rows;
    const asked = customExperiment({ ...question, runs: 1, randomPhases: false });
    const context = contextFor(prepared, 0, "1", new AbortController().signal, () => {});
    const [row] = (await asked.prepare("simulated", {}).run(0, context)).rows;
    for (const figure of ["mean", "p99"]) {
      assert.ok(relativeError(row[figure], own[figure]) <= errorMax, `${name} ${figure}`);
    }
  }
  assert.match(stated("hot-keys", { stepMs: "0.0001" }).whyNot, /stepsPerSecond must be/);
});

Deno.test("the question of choose is its trial, with a count, a rate and no defaults", () => {
  const advice = adviceFor(readQuestion({}));
  const { scenario } = trialOf(advice, advice.best, "simulated", 1);
  const { question } = CHOOSE.asQuestion(advice.question, "1");
  const workload = { ...scenario.workload, think: "0", rate: 1_000 };
  const expected = { ...scenario, name: "", durationMs: 3_600_000, workload, randomPhases: true };
  assert.deepEqual(readDefinition(question).scenario({}, 1), expected);
  assert.deepEqual([question.nodes, question.config.n], [3, undefined]);
});

Deno.test("a load is not divided into runs that are short beside its outages", () => {
  const sizeAt = (downMs) => stated("failure-rate", { downMs }).question.workload.operations;
  assert.deepEqual(["40", "10000"].map(sizeAt), [1_200, 6_000]);
});

Deno.test("the plot of choose marks only the kind of request that fails", async () => {
  const { prepared } = stated("choose", {
    zones: "3",
    zoneLatency: "2",
    rate: "5000",
    survive: "zone",
    fresh: "1",
  });
  const { best, alternatives } = adviceFor(prepared.parameters);
  const place = [best, ...alternatives].findIndex(({ r, w }) => r === 3 && w === 1);
  const { rows, series } = await runPoint(prepared, place, "1", new AbortController().signal);
  const failed = CHOOSE.plots[0].served(rows, series).filter(({ served }) => served < 100);
  assert.deepEqual(failed.map(({ request, served }) => [request, served]), [["get", 0]]);
});
