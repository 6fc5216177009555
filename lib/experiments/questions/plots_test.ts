import assert from "node:assert/strict";
import { FIGURES, figuresWhere } from "../figures/figures.ts";
import { ask } from "../../../tests/support/own_results.ts";
import { differencesOf } from "../report/differences.ts";
import { drawnRows, facetOf } from "../report/plot_data.ts";
import { plotSvg } from "../report/plot_svg.ts";
import { readDefinition } from "./definition.ts";
import { answerSentence } from "./summary.ts";

const workload = { rate: 100, operations: 150, acts: { get: 1 } };

Deno.test("own plots: shares near 0 and near 100 fill their axis, which holds the error bars", async () => {
  const result = await ask({
    workload,
    vary: { nodes: [3] },
    plots: [{ y: "stale" }, { y: "served" }],
  });
  const rows = [
    { nodes: 3, stale: 0.3, served: 99.7 },
    { nodes: 4, stale: 0.9, staleLow: 0.2, staleHigh: 1.6, served: 99.1 },
  ]
    .map((row) => ({ ...row, operation: "get" }));
  const [stale, served] = result.plots.map((spec) => plotSvg(spec, { ...result, rows }));
  assert.match(stale, /95% intervals.*>0.2<.*>1.6</s);
  assert.match(served, />99.2<.*>99.8</s);
});

Deno.test("own plots: a figure over time shows the fault where it is shaded", async () => {
  const faults = [{ kind: "delay", atMs: 500, forMs: 500, latency: "5" }];
  const plots = [{ x: "time", y: "p50" }, { x: "time", y: "messages" }, { x: "distribution" }];
  const result = await ask({ nodes: 3, workload, faults, plots, runs: 3 });
  const [medians, messages, shares] = result.plots.map((spec) => drawnRows(spec, result));
  assert.ok(
    medians.length > 20 && medians.every(({ time, p50 }) => (p50 > 5) === (time > 0.5 && time < 1)),
  );
  const perSecond = messages.reduce((sum, row) => sum + row.messages, 0) / messages.length;
  assert.ok(Math.abs(perSecond - 400) < 60, `${perSecond}`);
  assert.ok(Math.abs(shares.find(({ ms }) => ms > 5).within - 67) < 8);
  assert.deepEqual(result.series.faults, [{ label: "delay", from: 0.5, to: 1 }]);
  assert.match(plotSvg(result.plots[0], result), /faults shaded.*>delay</s);
  assert.deepEqual(result.series.runs.map(({ run }) => run), [1, 2, 3]);
});

Deno.test("own plots: any paths can be varied, and no line joins unrelated rows", async () => {
  const pause = { kind: "pause", node: "n1", atMs: 0, forMs: 1 };
  const file = {
    config: { w: 1 },
    faults: [pause, pause],
    vary: {
      "workload.operations": [30, 10, 20],
      "faults[0].forMs": [1, 2],
      "faults.1.forMs": [3, 4],
      "cluster.config.r": [1],
    },
    plots: [{ x: "throughput", y: "p50", operation: "all" }],
  };
  const result = await ask(file);
  const [spec] = result.plots;
  const lines = Map.groupBy(drawnRows(spec, result), (row) => row[spec.color] + facetOf(spec, row));
  assert.deepEqual(
    [...lines.values()].map((rows) => rows.map((row) => row.operations).join()),
    Array(4).fill("10,20,30"),
  );
  assert.partialDeepStrictEqual(result.parameters, {
    "faults.0.forMs": [1, 2],
    "faults.1.forMs": [3, 4],
    "config.r": 1,
  });
  const marked = { ...result, rows: result.rows.map((row) => ({ ...row, tooFew: "p999" })) };
  assert.equal(differencesOf({ plots: [spec] }, result, marked).onlyA, 0);
  await assert.rejects(ask({ ...file, vary: { "faults[5].forMs": [1] } }), /the path of a field/);
});

Deno.test("own plots: over time, any sum is given for a second", async () => {
  const { hints } = FIGURES;
  FIGURES.hints = { ...hints, of: ({ counts }) => counts.completed / counts.runs };
  try {
    const { series } = await ask({
      runs: 2,
      workload: { operations: 200 },
      plots: [{ x: "time", y: "hints" }],
    });
    const rows = series["time-all"];
    assert.ok(rows.some(({ throughput }) => throughput > 0));
    assert.deepEqual(rows.map((row) => row.hints), rows.map((row) => row.throughput));
  } finally {
    FIGURES.hints = hints;
  }
});

/** Returns the values of `columns` in each row that a plot draws. */
const valuesIn = (spec, result, ...columns) =>
  drawnRows(spec, result).map((row) => columns.map((column) => row[column]));

Deno.test("own plots: a loss is plotted where only the preload has puts", async () => {
  const others = [
    {},
    { x: "operation" },
    { x: "throughput" },
    { x: "stale" },
    { operation: "put" },
  ];
  const losses = figuresWhere(({ kind }) => kind === "loss");
  for (const y of losses) {
    const result = await ask({
      runs: 1,
      workload: { ...workload, keys: 10, preload: true },
      vary: { "workload.acts.put-with-context": [0, 1] },
      plots: [...others.map((other) => ({ y, ...other })), { x: "p50", y, operation: "get" }],
    });
    for (const spec of result.plots) assert.deepEqual(valuesIn(spec, result, y), [[0], [0]]);
    assert.deepEqual(result.warnings ?? [], []);
  }
});

Deno.test("own plots: a figure of one operation is plotted against that of another", async () => {
  const file = {
    question: "?",
    runs: 2,
    workload: { operations: 200, rate: 2_000, keys: 2 },
    vary: { quorums: ["3/1/1", "3/2/2"] },
    plots: [{ x: "p50", y: "stale", operation: "put" }, { x: "lost", y: "p50", operation: "get" }],
  };
  const result = await ask(file);
  const { get: gets, put: puts } = Object.groupBy(result.rows, ({ operation }) => operation);
  assert.ok(gets[0].stale > 0);
  assert.deepEqual(
    valuesIn(result.plots[0], result, "p50", "stale", "staleHigh"),
    gets.map(({ stale, staleHigh }, i) => [puts[i].p50, stale, staleHigh]),
  );
  assert.deepEqual(
    valuesIn(result.plots[1], result, "lost", "p50"),
    gets.map(({ p50 }) => [0, p50]),
  );
  assert.match(answerSentence(readDefinition(file), result), /^Stale reads: from 0%/);

  const marked = (rows, tooFew) => rows.map((row) => ({ ...row, tooFew }));
  const series = { all: marked(result.series.all, "mean stale") };
  const unsure = { ...result, rows: marked(result.rows, "p50"), series };
  assert.deepEqual(valuesIn(result.plots[0], unsure, "tooFew")[0], ["p50 stale"]);
});

Deno.test("own plots: a figure of the cluster is plotted without any request", async () => {
  const result = await ask({
    runs: 1,
    workload: { operations: 0, keys: 10, preload: true },
    plots: [{ y: "messages" }, { y: "lost" }],
  });
  for (const spec of result.plots) assert.equal(drawnRows(spec, result).length, 1);
});

Deno.test("own plots: a logarithmic axis shows the values that bars were asked for", async () => {
  const plots = [{ y: "p50", mark: "bar", yScale: "log" }];
  const result = await ask({ runs: 1, workload, vary: { nodes: [3, 4] }, plots });
  const svg = plotSvg({ ...result.plots[0], pointOf: () => 0 }, result);
  assert.equal(svg.match(/data-point/g)?.length, 2);
});
