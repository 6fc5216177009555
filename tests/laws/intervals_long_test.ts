/**
 * Tests the law of intervals: a 95% confidence interval covers the figure of many runs about as
 * often as it claims, or else the figure is marked. The law applies to every question with several
 * runs. A verdict needs many runs of one question, so this test uses a few questions that are hard
 * for intervals, and `LAWS_INTERVALS` drawn ones.
 */
import assert from "node:assert/strict";
import { outcomeOf } from "../../lib/experiments/engines/scenario_outcome.ts";
import { FIGURE_NAMES } from "../../lib/experiments/figures/figures.ts";
import { MeasuredRun } from "../../lib/experiments/figures/measured_run.ts";
import { newPools } from "../../lib/experiments/figures/pool.ts";
import { hasTooFew } from "../../lib/experiments/report/estimates.ts";
import { TEST_SEED } from "../support/seed.ts";
import { scenarioOf } from "./answer.ts";
import { drawQuestion } from "./drawn_question.ts";

const TRIALS = 40;
const RUNS = 3;
/**
 * The number of trials whose interval may miss. Correct 95% intervals exceed it only once in 8,000
 * tests.
 */
const MISSES_MAX = 8;
/** The relative tolerance: rows have four digits, and latencies are recorded to a thousandth. */
const RESOLUTION = 0.002;
const CONTEXT = { engine: "simulated", signal: new AbortController().signal, onProgress() {} };

/** Runs the trials. Returns the row of each trial, and the row of all their runs pooled. */
async function trialsOf(question) {
  const whole = newPools().all;
  const rows = [];
  for (let trial = 0; trial < TRIALS; trial++) {
    const pool = newPools().all;
    for (let i = 0; i < RUNS; i++) {
      const seed = (TEST_SEED * TRIALS + trial) * RUNS + i;
      const scenario = scenarioOf({ question: "How sure?", ...question }, seed);
      const run = new MeasuredRun(await outcomeOf(scenario, CONTEXT, "all"));
      for (const each of [pool, whole]) each.add(run.sample("all"));
    }
    rows.push(pool.row());
  }
  return { rows, truth: whole.row() };
}

function misses(row, truth, name) {
  if (truth[name] === null || typeof row[`${name}Low`] !== "number") return false;
  const size = name === "served" ? 100 - truth.served : truth[name === "sd" ? "mean" : name];
  const margin = RESOLUTION * size;
  return row[`${name}Low`] > truth[name] + margin || row[`${name}High`] < truth[name] - margin;
}

function violationsOf({ rows, truth }) {
  return FIGURE_NAMES.flatMap((name) => {
    const silent = rows.filter((row) => misses(row, truth, name) && !hasTooFew(row, name));
    if (silent.length <= MISSES_MAX) return [];
    const example = `${silent[0][`${name}Low`]} to ${silent[0][`${name}High`]}`;
    return `${name}: ${silent.length} of ${TRIALS} miss ${truth[name]}, such as ${example}`;
  });
}

const GETS = { rate: 30, operations: 200, keys: 1, routing: "balancer", acts: { get: 1 } };
const ONE_NODE = { nodes: 1, config: { n: 1 }, workload: GETS };

Deno.test("intervals: outages that take two crashes at once", async () => {
  const { rows, truth } = await trialsOf({
    nodes: 3,
    network: { latency: "all=exp(1)" },
    workload: GETS,
    faults: [{ kind: "crash", everyMs: 4_000, downMs: 1_000 }],
  });
  assert.deepEqual(violationsOf({ rows, truth }), []);
  assert.ok(rows.filter((row) => misses(row, truth, "served")).length <= MISSES_MAX);
});

Deno.test("intervals: a heavy tail", async () => {
  const trials = await trialsOf({ ...ONE_NODE, network: { clients: "pareto(1,1.1)" } });
  assert.deepEqual(violationsOf(trials), []);
});

Deno.test("intervals: a queue that is seldom long", async () => {
  const capacity = { stepsPerSecond: 1_000, queueMax: 1_000 };
  const workload = { ...GETS, rate: 440, operations: 400 };
  assert.deepEqual(violationsOf(await trialsOf({ ...ONE_NODE, capacity, workload })), []);
});

Deno.test("intervals: a repair that sometimes takes one more round", async () => {
  const trials = await trialsOf({
    config: { sloppy: true, hintedHandoff: true, gossipIntervalMs: 200, partitions: 16 },
    network: { latency: "all=exp(1)" },
    workload: { rate: 50, operations: 100, acts: { put: 1 } },
    faults: [{ kind: "crash", node: "n1", atMs: 500, downMs: 500 }],
  });
  assert.deepEqual(violationsOf(trials), []);
});

Deno.test("intervals: a light tail needs no mark", async () => {
  const trials = await trialsOf({ ...ONE_NODE, network: { clients: "exp(1)" } });
  assert.deepEqual(violationsOf(trials), []);
  assert.deepEqual(trials.rows.filter(({ tooFew }) => /served|mean|p50/.test(tooFew)), []);
});

for (let seed = 1; seed <= Number(Deno.env.get("LAWS_INTERVALS") ?? 0); seed++) {
  Deno.test(`intervals: drawn question ${seed}`, async () => {
    const violations = violationsOf(await trialsOf(drawQuestion(seed)));
    assert.ok(violations.length === 0, violations.join("\n"));
  });
}
