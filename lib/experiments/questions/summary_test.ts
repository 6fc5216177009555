import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";
import { readDefinition } from "./definition.ts";
import { answerSentence, summaryTable } from "./summary.ts";
import { plotSvg } from "../report/plot_svg.ts";

Deno.test("the answer names both ends, and says if chance can explain their difference", () => {
  const definition = readDefinition({
    question: "?",
    vary: { "config.r": [1, 2] },
    plots: [{ y: "served" }],
  });
  const answer = (...rows) =>
    answerSentence(definition, {
      rows: rows.map((row, i) => ({ r: i + 1, operation: "get", ...row })),
      series: {},
    });
  const high = { served: 99.98, servedLow: 90 };
  assert.equal(
    answer(high, { served: 80, servedHigh: 85 }),
    "Operations served: for gets from 80% (R=2) to 99.98% (R=1).",
  );
  assert.match(answer(high, { served: 80, servedHigh: 95 }), /intervals that overlap/);
  assert.match(answer({ served: null }), /no point has a value/);
});

Deno.test("a figure of the successes does not hide the failures, and has no empty rows", () => {
  const definition = readDefinition({ question: "?", plots: [{ y: "stale" }] });
  const rows = [{ operation: "get", stale: 2, served: 9.4 }, {
    operation: "put",
    stale: null,
    served: 1,
  }];
  assert.match(
    answerSentence(definition, { rows, series: {} }),
    /leaves out failed.* 9.4% of the gets/,
  );
  assert.deepEqual(summaryTable(definition, { rows, series: {} }).rows.map(Object.values), [[
    "get",
    2,
    9.4,
  ]]);
});

Deno.test("sd is that of a uniform delay, its width over the root of 12", async () => {
  const { rows: [{ sd }] } = await ask({
    nodes: 2,
    config: { n: 2, r: 2, w: 1 },
    network: { latency: "R=uniform(0,20);W,A,S=0" },
    workload: { acts: { get: 1 } },
  });
  assert.ok(Math.abs(sd - 20 / Math.sqrt(12)) < 0.25, `${sd}`);
});

Deno.test("a failed bound gives its worst value, and an axis of counts has no fractions", async () => {
  const result = await ask({
    workload: { operations: 50, acts: { get: 1 } },
    vary: { "config.r": [1, 2] },
    checks: [{ figure: "mean", most: 0 }],
  });
  assert.equal(result.checks[0].measured, result.rows[1].mean);
  assert.doesNotMatch(plotSvg(result.plots[0], result), />1\.\d</);
});

Deno.test("beside the figure of one operation, that of all operations is named too", () => {
  const plots = [{ y: "served" }, { y: "served", operation: "all" }];
  const measured = {
    rows: [{ operation: "get", served: 80 }],
    series: { all: [{ operation: "all", served: 90 }] },
  };
  assert.equal(
    answerSentence(readDefinition({ question: "?", plots }), measured),
    "Operations served: for gets 80%; in all 90%.",
  );
});
