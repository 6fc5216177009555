import assert from "node:assert/strict";
import { workerOnThread } from "../../tests/support/worker_on_thread.ts";
import { preparePlan } from "./prepare.ts";
import { runPoint } from "./runner.ts";
import { PointsWorker, runOnWorkers } from "./workers.ts";

function planOf(more = {}) {
  const definition = JSON.stringify({
    question: "q",
    runs: 6,
    network: { latency: "all=exp(1)" },
    // These runs last slightly more or less than 6 s, which is where the step of the time axis
    // changes.
    workload: { operations: 120, rate: 20 },
    plots: [{ x: "time", y: "mean" }],
    ...more,
  });
  return { experiment: "own", engine: "simulated", seed: "1", given: {}, definition };
}

/**
 * Runs a plan on workers, and returns the runs that each worker made. `before` is called before
 * each run, with its point and its number.
 */
async function spread(plan, workers, points, before = () => {}, stop = new AbortController()) {
  const made = [];
  const newWorker = () => {
    const own = made[made.length] = [];
    const prepared = preparePlan(plan);
    const { runs, runs: { measure } } = prepared.experiment;
    runs.measure = async (index, run, ...rest) => {
      own.push(run);
      await before(index, run);
      return structuredClone(await measure(index, run, ...rest));
    };
    return workerOnThread(new PointsWorker(() => prepared));
  };
  const onPoint = (point) => points.push({ ...point, durationMs: 0 });
  const options = { seed: plan.seed, signal: stop.signal, workers, newWorker, onPoint };
  await runOnWorkers(preparePlan(plan), plan, options);
  return made;
}

Deno.test("workers: they share the runs of one point, and give what one thread gives", async () => {
  const plan = planOf();
  const alone = await runPoint(preparePlan(plan), 0, "1", new AbortController().signal);
  const third = Promise.withResolvers();
  const points = [];
  // Hold the first run back until the third has begun, so that it is simulated last.
  const before = (_, run) => run === 0 ? third.promise : run === 2 && third.resolve();
  const made = await spread(plan, 3, points, before);
  assert.deepEqual(made.map(({ length }) => length > 0), [true, true, true]);
  assert.deepEqual(made.flat().toSorted(), [0, 1, 2, 3, 4, 5]);
  assert.deepEqual(points, [{ ...alone, durationMs: 0 }]);
});

Deno.test("workers: a first run that fails ends those that wait for it, and earlier points are kept", async () => {
  const plan = planOf({ runs: 3, vary: { "config.r": [1, 2, 3] } });
  const points = [];
  const before = (index, run) => assert.ok(index !== 1 || run !== 0, "broken");
  await assert.rejects(spread(plan, 5, points, before), /^PointFailure: point 1 failed: .*broken/);
  assert.deepEqual(points.map(({ index }) => index), [0]);
});

Deno.test("workers: a stop ends runs that are under way or wait, and keeps no half of a point", async () => {
  const [points, stop] = [[], new AbortController()];
  const before = (_, run) => run === 2 && new Promise(() => stop.abort());
  const made = await spread(planOf(), 2, points, before, stop);
  assert.deepEqual(points, []);
  assert.ok(made.flat().length < 6);
});
