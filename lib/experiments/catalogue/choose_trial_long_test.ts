import assert from "node:assert/strict";
import { adviceFor } from "../../choose/advice.ts";
import { readQuestion } from "../../choose/question.ts";
import { commandFor, nameOf } from "../../choose/words.ts";
import { Run } from "../../simulation/run.ts";
import { formatScenario, parseScenarioText } from "../../simulation/scenario/scenario.ts";
import { runPoint } from "../runner.ts";
import { CHOOSE } from "./choose.ts";
import { figuresOf, trialOf } from "./choose_trial.ts";

const advise = (given) => adviceFor(readQuestion(given));
const ZONE = { zones: "3", zoneLatency: "50", survive: "zone" };

Deno.test("choose: on a slow network, the limit of open requests is raised, and slow ones count", async () => {
  const given = { latency: "400", rate: "20000", nodeRate: "10000" };
  assert.match(commandFor(advise(given)), /--requests-max 32768 /);
  const prepared = CHOOSE.prepare("simulated", given);
  const { rows } = await runPoint(prepared, 1, "1", new AbortController().signal);
  const calm = rows.filter(({ when, figure }) => when === "in calm" && figure.endsWith("MeanMs"));
  assert.deepEqual(calm.map((row) => Math.abs(row.measured - row.predicted) < 40), [true, true]);
});

Deno.test("choose: queues count, and the scenario has the asked load", () => {
  const given = { latency: "0.1", rate: "7000", puts: "20%" };
  const least = advise(given).best;
  const advice = advise({ ...given, p99Ms: `${0.75 * least.calm.putP99Ms}` });
  assert.ok(advice.best.nodes > least.nodes, "more nodes have shorter queues");
  const trial = trialOf(advice, advice.best, "simulated", 1);
  const run = Run.start(parseScenarioText(formatScenario(trial.scenario)), { json: false });
  const failureMs = trial.phases[1].atMs;
  while (run.simulation.now < failureMs * 1_000) run.step();
  const { history } = run.driver;
  const puts = history.operations.filter(({ kind }) => kind === "put");
  assert.ok(Math.abs(history.size / failureMs / 7 - 1) < 0.05, "7,000 requests a second");
  assert.ok(Math.abs(puts.length / history.size - 0.2) < 0.02);
  const [calm] = figuresOf(trial, { history, checks: [] }, "simulated");
  assert.ok(calm.fresh.high - calm.fresh.low < 0.02, "keys are read back");
  assert.ok(Math.abs(calm.putMeanMs.measured / advice.best.calm.putMeanMs - 1) < 0.15);
  assert.ok(calm.putP99Ms.measured > 0.6, "the messages alone take 0.4 ms");
});

Deno.test("choose: the simulated cluster passes, and each check fails for a worse run", async () => {
  const prepared = CHOOSE.prepare("simulated", { ...ZONE, latency: "exp(0.1)", p99Ms: "110" });
  const { rows } = await runPoint(prepared, 0, "1", new AbortController().signal);
  const failed = (figure, measured) =>
    prepared.checks(
      rows.map((row) =>
        row.figure === figure ? { ...row, measured, low: measured, high: measured } : row
      ),
      {},
    ).flatMap(({ passed }, i) => passed ? [] : [i]);
  assert.deepEqual([prepared.checks(rows, {}).length, failed("", 0)], [6, []]);
  assert.deepEqual(
    [failed("refused", 0.001), failed("kept", 0.99), failed("fresh", 0.9), failed("putP99Ms", 140)],
    [[0], [1], [2, 5], [3, 4]],
  );
  const changed = (fields) =>
    prepared.checks(rows.map((row) => row.figure === "putP99Ms" ? { ...row, ...fields } : row), {});
  const unsure = changed({ measured: 140, low: 100, high: 180 });
  assert.deepEqual(unsure.map(({ passed }) => passed), Array(5).fill(true), "no tick for the p99");
  const heavy = changed({ predicted: 200, predictedLow: 100, predictedHigh: 300 });
  assert.ok(heavy.every(({ passed }) => passed), "the model has a sampling error too");
});

Deno.test("choose: an alternative that does not survive shows it in the simulator", async () => {
  const given = { latency: "10" };
  assert.equal(nameOf(advise(given).alternatives[0]), "1 node, 1/1/1 sloppy");
  const { signal } = new AbortController();
  const { rows } = await runPoint(CHOOSE.prepare("simulated", given), 1, "1", signal);
  const last = (name) => rows.findLast(({ figure }) => figure === name).measured;
  assert.deepEqual([last("refused"), last("kept")], [1, 0]);
});

Deno.test("choose: a put that all its owners lack counts as one lost write", () => {
  const advice = advise({ latency: "1" });
  const trial = trialOf(advice, advice.best, "simulated", 1);
  const put = (id) => ({ id, kind: "put", key: `k${id}`, outcome: "ok", startedAt: 0, endedAt: 1 });
  const history = { operations: [1, 2, 3, 4].map(put) };
  const keptWith = (found, excused) => {
    const checks = [{ name: "no-lost-write", found, excused }];
    return figuresOf(trial, { history, checks }, "simulated")[1].kept.measured;
  };
  const { n } = trial.scenario.config;
  assert.ok(n > 1, "the checker reports a lost put once for each owner");
  assert.deepEqual([keptWith(0, 0), keptWith(n, 0), keptWith(n, 1)], [1, 0.75, 0.5]);
  assert.equal(keptWith(4 * n, 0), 0);
});
