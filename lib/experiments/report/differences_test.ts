import assert from "node:assert/strict";
import type { PlotSpec, Row } from "../experiment.ts";
import { differencesOf, parameterDifferences } from "./differences.ts";
import type { Result } from "./result.ts";

const PLOT: PlotSpec = {
  name: "p",
  title: "",
  from: "rows",
  mark: "line",
  x: "t",
  y: "ms",
  xLabel: "",
  yLabel: "",
};

function resultWith(rows: readonly Row[], parameters = {}): Result {
  return { rows, parameters } as unknown as Result;
}

Deno.test("differences: rows are matched by texts and by the x axis, what is drawn comes first, by change", () => {
  const a = resultWith([
    { quorums: "3/1/1", t: 0, ms: 10, served: 1 },
    { quorums: "3/1/1", t: 5, ms: 20, served: 0 },
    { quorums: "3/2/2", t: 0, ms: 30, served: 1 },
  ]);
  const b = resultWith([
    { quorums: "3/1/1", t: 5, ms: 21, served: 1 },
    { quorums: "3/1/1", t: 0, ms: 15, served: 1 },
  ]);
  const found = differencesOf({ plots: [PLOT] }, a, b);
  assert.deepEqual(found.figures.map(({ row, column, change }) => [row["t"], column, change]), [
    [0, "ms", 0.5],
    [5, "ms", 0.05],
    [5, "served", null],
  ]);
  assert.deepEqual([found.compared, found.onlyA, found.onlyB], [4, 1, 0]);
  assert.deepEqual(differencesOf({ plots: [PLOT] }, a, a).figures, []);
});

Deno.test("differences: rows that nothing identifies are matched by their order", () => {
  const a = resultWith([{ ms: 1 }, { ms: 2 }]);
  const b = resultWith([{ ms: 1 }, { ms: 4 }]);
  assert.deepEqual(differencesOf({ plots: [] }, a, b).figures, [
    { row: {}, column: "ms", a: 2, b: 4, change: 1 },
  ]);
});

Deno.test("differences: parameters are compared as text", () => {
  const a = resultWith([], { nodes: 8, times: [1, 2] });
  const b = resultWith([], { nodes: 8, times: [1, 3], extra: true });
  assert.deepEqual(parameterDifferences(a, b), [
    { name: "times", a: "1,2", b: "1,3" },
    { name: "extra", a: null, b: "true" },
  ]);
});

Deno.test("differences: numbers that are settings identify a row, and are not compared", () => {
  const reference = { source: "", rows: [], keys: ["R", "operation"], compared: [] };
  const row = (R: number, ms: number) => ({ R, operation: "get", ms });
  const [a, b] = [resultWith([row(1, 5), row(3, 15)]), resultWith([row(3, 30), row(2, 10)])];
  for (const experiment of [{ plots: [], reference }, { plots: [PLOT] }]) {
    const { figures, onlyA, onlyB } = differencesOf(experiment, a, b);
    assert.deepEqual(figures, [
      { row: { R: 3, operation: "get" }, column: "ms", a: 15, b: 30, change: 1 },
    ]);
    assert.deepEqual([onlyA, onlyB], [1, 1]);
  }
});

Deno.test("a distribution stands for its mean, and a figure that one run lacks comes last", () => {
  const plots = [{ from: "distribution-get", x: "ms", y: "within" }];
  const run = (row) => ({ rows: [{ operation: "get", lost: null, ...row }] });
  const { figures, compared } = differencesOf(
    { plots },
    run({ convergeMs: null, bytes: 1, mean: 5 }),
    run({ convergeMs: 3, bytes: 9, mean: 6 }),
  );
  assert.deepEqual(
    [figures.map(({ column }) => column), compared],
    [[
      "mean",
      "bytes",
      "convergeMs",
    ], 3],
  );
});
