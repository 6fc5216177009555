/**
 * Tests that the checks and the opening sentences of the catalogue's leading experiments reflect
 * what their runs measured.
 */
import assert from "node:assert/strict";
import { RELEASE } from "../../simulation/scenario/release.ts";
import { mutantNamed } from "../../simulation/mutants/mutants.ts";
import type { FaultHook } from "../../simulation/world/fault_hook.ts";
import { Processes } from "../../simulation/world/processes.ts";
import type { Engine } from "../experiment.ts";
import { plotSvg } from "../report/plot_svg.ts";
import { reportHtml } from "../report/report_html.ts";
import { answerOf, type PointResult, readResult, resultOf } from "../report/result.ts";
import { checkLines, verdictOf } from "../report/verdict.ts";
import { runPoint } from "../runner.ts";
import { LEADING, prepare } from "./catalogue.ts";

type Given = Record<string, string>;

/** Runs the first `count` points, and returns the result and the sentences of its report. */
async function run(name: string, given: Given, count = Infinity, engine?: Engine) {
  const prepared = prepare(name, engine, given);
  const points: PointResult[] = [];
  for (let index = 0; index < Math.min(count, prepared.pointCount); index++) {
    points.push(await runPoint(prepared, index, "1", new AbortController().signal));
  }
  const result = resultOf(prepared, points, {
    seed: "1",
    startedAt: "2024-01-01T00:00:00.000Z",
    environment: { version: RELEASE, runtime: "", os: "", cores: 1, command: "", shard: null },
  });
  const { experiment } = prepared;
  return { experiment, result, answer: answerOf(experiment, result) };
}

/**
 * Injects the bug into every simulated node that starts during `action`, whichever engine has
 * created the node.
 */
async function withBug<T>(hook: FaultHook, action: () => Promise<T>): Promise<T> {
  const { start } = Processes.prototype;
  Processes.prototype.start = function (this: Processes, machine) {
    Object.assign(this, { hook, rules: hook.rules?.(this["world"].initialConfig) });
    start.call(this, machine);
  };
  try {
    return await action();
  } finally {
    Processes.prototype.start = start;
  }
}

function mutant(name: string): FaultHook {
  return mutantNamed(name)?.createHook() ?? assert.fail(`there is no mutant '${name}'`);
}

const SLOW_WRITES = "W=pareto(100,1.5);A=0;R=0;S=0";
const FEW = { warmUp: "0", operations: "100" };

/**
 * Parameters with which an experiment cannot make one of its checks even on a correct store. Each
 * entry has a pattern for that check and its reason.
 */
const UNFIT: readonly (readonly [string, Given, RegExp])[] = [
  [
    "table-1",
    { quorums: "3/1/1,5/1/1", operations: "100", latency: "all=5" },
    /5\/1\/1 get: relative error.*needs more operations/,
  ],
  ["table-1", { ...FEW, quorums: "3/1/3,9/3/1", nodes: "9" }, /gets are faster.*the same N/],
  ["table-1", { ...FEW, latency: "W=5;A=0;R=0;S=0;other=5" }, /gets are faster.*needs/],
  ["shopping-cart", { carts: "1", changes: "2", items: "1" }, /(lost|back): not checked.*a cart/],
  [
    "availability",
    { quorums: "3/2/2", failed: "0", rounds: "1", operations: "200" },
    /closed form.*a failed node.*\n.*W nodes are left.*a failed node/,
  ],
  [
    "availability",
    { quorums: "3/2/2", failed: "3", rounds: "1", operations: "10" },
    /closed form.*needs more operations/,
  ],
  [
    "session-anomalies",
    { quorums: "3/1/2", failures: "none", operations: "200", latency: SLOW_WRITES, thinkMs: "0.1" },
    /own writes missed, divided by PBS.*needs/,
  ],
  [
    "zone-loss",
    { quorums: "3/2/2", situations: "sudden", writes: "10", latency: "all=400" },
    /puts succeed.*timeout/,
  ],
];

for (const [name, given, reason] of UNFIT) {
  Deno.test(`${name} ${JSON.stringify(given)}: neither red nor green`, async () => {
    const { result } = await run(name, given);
    const lines = checkLines(result).join("\n");
    assert.equal(verdictOf(result).kind, "open", lines);
    assert.match(lines, reason);
  });
}

Deno.test("table-1: few operations still show an error that chance cannot explain", async () => {
  const given = { quorums: "4/3/1", warmUp: "0", operations: "20" };
  assert.match(checkLines((await run("table-1", given)).result).join("\n"), /○ 4\/3\/1 get/);
  const { result } = await withBug(mutant("quorum-ignored"), () => run("table-1", given));
  assert.match(checkLines(result).join("\n"), /✗ 4\/3\/1 get/);
});

Deno.test("published figures are drawn only beside figures for the same parameters", async () => {
  const drawn = async (name: string, given: Given) => {
    const { experiment: { plots }, result } = await run(name, given);
    const svg = plotSvg(plots.find(({ published }) => published)!, result)!;
    return svg.match(/<circle[^>]* r="8"/g)?.length ?? 0;
  };
  const balance = { strategies: "random-tokens", tokens: "2,3,4", rings: "1" };
  assert.equal(await drawn("load-balance", balance), 2);
  assert.equal(await drawn("load-balance", { ...balance, nodes: "10" }), 0);
  assert.equal(await drawn("load-balance", { ...balance, n: "2" }), 0);
  const delta = { quorums: "4/1/1", latencies: "uniform(0,100)", trials: "10" };
  assert.equal(await drawn("delta-p", delta), 2);
  for (const other of [{ quorums: "3/1/1" }, { latencies: "5" }, { nodes: "4" }]) {
    assert.equal(await drawn("delta-p", { ...delta, ...other }), 0);
  }
  const table = { profiles: "LNKD-SSD", trials: "10000" };
  assert.ok(await drawn("pbs-table", table) > 0);
  assert.equal(await drawn("pbs-table", { ...table, n: "2" }), 0);
});

Deno.test("every leading experiment has an answer", () => {
  assert.deepEqual(LEADING.filter(({ answer }) => answer === undefined), []);
});

Deno.test("table-1: the report opens with the answer and a plot, for the run's own N", async () => {
  const { experiment, result, answer } = await run("table-1", {
    quorums: "3/2/2",
    operations: "300",
  });
  const [get, put] = result.rows.map(({ mean }) => Number(Number(mean).toPrecision(3)));
  assert.match(answer, new RegExp(`get takes ${get} ms at 3/2/2.*put takes ${put} ms at 3/2/2`));
  const [opening = ""] = reportHtml(experiment, result).split("<table");
  assert.ok(opening.includes(answer) && opening.indexOf(answer) < opening.indexOf("<figure"));
  assert.equal(opening.split("<figure").length, 2);
  assert.doesNotMatch(opening, /four|N=4|R=1|W=3/);
  assert.match(verdictOf(result).text, /^○ 3 checks passed, 4 not checked$/);
});

Deno.test("zone-loss: a setting that acknowledged no write is neither praised nor checked", async () => {
  const given = { quorums: "3/1/3", situations: "cut-off", nodesPerZone: "1", writes: "20" };
  const { result, answer } = await run("zone-loss", given);
  assert.deepEqual(result.rows.map(({ acknowledged }) => acknowledged), [0, 0, 0, 0]);
  assert.match(answer, /^No write was acknowledged/);
  assert.equal(verdictOf(result).text, "○ nothing was checked");
  const some = await run("zone-loss", { ...given, nodesPerZone: "3", writes: "200" });
  assert.equal(some.result.rows[0]?.acknowledged, 0);
  assert.match(some.answer, /No setting was seen/);
});

Deno.test("zone-loss: a stopped run praises no setting before it has met every situation", async () => {
  const { result, answer } = await run("zone-loss", { quorums: "3/2/2", writes: "20" }, 2);
  assert.match(answer, /^From 2 of 12 points: 0 of 2 settings lost .* No setting was seen/);
  assert.equal(verdictOf(result).kind, "open");
});

Deno.test("a check that an engine cannot make is listed, beside the checks and with its reason", async () => {
  const { experiment, result } = await run("availability", {}, Infinity, "model");
  assert.deepEqual(readResult(JSON.parse(JSON.stringify(result))).checks, []);
  assert.equal(result.notChecked?.length, 2);
  assert.match(
    reportHtml(experiment, result),
    /nothing was checked.*○ not checked.*needs an engine/s,
  );
});

Deno.test("load-imbalance: the answer says when the ring does not use the tokens", async () => {
  const given = { patterns: "uniform", nodes: "4", peakRequests: "100", tokens: "40" };
  assert.match((await run("load-imbalance", given)).answer, /tokens=40 had no effect/);
  const used = await run("load-imbalance", { ...given, partitioning: "random-tokens" });
  assert.doesNotMatch(used.answer, /no effect/);
});

Deno.test("session-anomalies says nothing of partitions that never began", async () => {
  const given = { quorums: "3/2/2", failures: "partitions", operations: "200" };
  const prepared = prepare("session-anomalies", undefined, given);
  const { rows } = await runPoint(prepared, 0, "1", new AbortController().signal);
  assert.match(
    prepared.experiment.answer(rows),
    /^2 of 2 runs ended before their first failure[^.]*\.$/,
  );
});
