import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";
import { readDefinition } from "./definition.ts";
import { answerSentence, summaryTable } from "./summary.ts";
import { plotSvg } from "../report/plot_svg.ts";

Deno.test("the answer names both ends, and compares them run by run", () => {
  const definition = readDefinition({
    question: "?",
    runs: 3,
    vary: { "config.r": [1, 2] },
    plots: [{ y: "served" }],
  });
  const rowOf = (row, i) => ({ r: i + 1, operation: "get", ...row });
  const answer = (rows, ...ofRuns) => {
    const runs = ofRuns.flatMap((own, i) => own.map((served, run) => rowOf({ served, run }, i)));
    return answerSentence(definition, { rows: rows.map(rowOf), series: { runs } });
  };
  assert.equal(
    answer([{ served: 99.98, servedLow: 90 }, { served: 80, servedHigh: 85 }]),
    "Operations served: for gets from 80% (R=2) to 99.98% (R=1).",
  );
  const overlapping = [{ served: 80, servedLow: 55 }, { served: 75, servedHigh: 100 }];
  assert.match(answer(overlapping, [70, 80, 90], [65, 75, 85.5]), /holds run by run/);
  assert.match(answer(overlapping, [70, 80, 90], [65, 74, 86]), /may be chance/);
  assert.match(answer(overlapping, [70, 80, 90], [86, 74, 65]), /may be chance/);
  const wide = (served) => ({ served, servedLow: served - 2, servedHigh: served + 2 });
  assert.match(answer([wide(70.26), wide(80.41)]), /from 70% .* to 80% /);
  assert.match(answer([wide(80.2), wide(80.4)]), /from 80.2% .* to 80.4% /);
  assert.match(answer([{ served: null }]), /no point has a value/);
});

Deno.test("the table has each kind of operation that failed, and no other empty rows", () => {
  const definition = readDefinition({ question: "?", plots: [{ y: "stale" }] });
  const table = (served) => {
    const rows = [{ operation: "get", stale: 2, served: 100 }, { operation: "put", served }];
    return summaryTable(definition, { rows, series: {} }).rows.map(Object.values);
  };
  assert.deepEqual(table(100), [["get", 2]]);
  assert.deepEqual(table(64), [["get", 2, 100], ["put", null, 64]]);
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

Deno.test("the answer leaves out a setting whose values all give the same figure", () => {
  const vary = { "config.r": [1, 2], "config.tokensPerNode": [2, 4, 8] };
  const definition = readDefinition({ question: "?", vary, plots: [{ y: "mean" }] });
  const answer = (...means) => {
    const rows = definition.points.map((at, i) => ({ ...at, operation: "get", mean: means[i] }));
    return answerSentence(definition, { rows, series: {} });
  };
  assert.match(answer(5, 5, 5, 9, 9, 9), /from 5 ms \(R=1\) to 9 ms \(R=2\)\.$/);
  assert.match(answer(5, 5, 5, 5, 5, 9), /from 5 ms \(tokensPerNode=2, and 3 more\)/);
  assert.match(answer(5, 5, 6, 9, 9, 9), /from 5 ms \(R=1, tokensPerNode=2, and 1 more\)/);
  assert.match(answer(5, 5, 9, 5, 5, 9), /from 5 ms \(tokensPerNode=2, and 1 more\) to 9 ms \(tok/);
});

Deno.test("long numbers on an x axis leave room for each other", async () => {
  const vary = { durationMs: [3_600_000, 14_400_000] };
  const result = await ask({ workload: { operations: 5 }, vary, plots: [{ y: "mean" }] });
  const ticks = plotSvg(result.plots[0], result, undefined, 420).match(/>[\d,]{9,}</g);
  assert.deepEqual(ticks, [">5,000,000<", ">10,000,000<"]);
});
