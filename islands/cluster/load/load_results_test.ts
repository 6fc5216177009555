import assert from "node:assert/strict";
import type { PlotSpec } from "../../../lib/experiments/experiment.ts";
import { plotSvg } from "../../../lib/experiments/report/plot_svg.ts";
import { loadAnswer, loadWarnings } from "../../../lib/load/answer.ts";
import { drawnLoad, loadPlots } from "../../../lib/load/plots.ts";
import { runOf } from "../../../tests/dashboard/page_examples.ts";
import { type MeasuredLoad, ratioAnswer, ratioTable } from "./load_tables.ts";

const fast = runOf(1, "get", [0.5, 0.5, 1]) as MeasuredLoad;
const slow = runOf(2, "get", [2]) as MeasuredLoad;

Deno.test("the answer counts the successes, and errors are a warning", () => {
  const errors = [{ code: "timed-out", count: 1, example: "" }];
  const findings = { ...fast.findings, all: { ...fast.findings.all, attempted: 4 }, errors };
  assert.match(loadAnswer(findings), /^3 of 4 requests succeeded, 3 a second, .* 0.5 ms .* 1 ms.$/);
  assert.deepEqual(loadWarnings(findings), ["Errors in 25% of the requests: 1 timed-out."]);
  assert.deepEqual(loadWarnings(fast.findings), []);
});

Deno.test("two loads have ratios, and histograms with the same steps", () => {
  assert.match(ratioAnswer(fast, slow) ?? "", /3× the successful .* 0.5× the 99th/);
  assert.deepEqual(ratioTable(fast, slow).rows[1], ["errors, %", 0, 0, null]);
  assert.deepEqual(drawnLoad(slow.findings, fast.findings).series.histogram, [
    { operation: "get", fromMs: 2, toMs: 2.1, percent: 100 },
  ]);
  assert.equal(drawnLoad(fast.findings, slow.findings).series.histogram?.[0]?.toMs, 0.6);
});

Deno.test("the latency's line has a gap where nothing succeeded", () => {
  const operations = [{ operation: "get", ok: 0, p50Ms: null, p99Ms: null }] as const;
  const points = fast.findings.points.with(1, { atSeconds: 1, seconds: 1, operations, errors: [] });
  const svg = plotSvg(loadPlots([], 0)[0] as PlotSpec, drawnLoad({ ...fast.findings, points }));
  assert.match(svg ?? "", / d="M[\d.,]+ZM[\d.,]+Z"/);
  assert.doesNotMatch(svg ?? "", /NaN/);
});

Deno.test("the histogram says which share of the requests it shows", () => {
  const svgOf = (findings) => plotSvg(loadPlots([], 0).at(-1), drawnLoad(findings));
  const operations = fast.findings.operations.map((each) => ({ ...each, attempted: 4 }));
  assert.match(svgOf({ ...fast.findings, operations }), /failed requests\. Served: 75%/);
  assert.doesNotMatch(svgOf(fast.findings), /failed requests/);
});
