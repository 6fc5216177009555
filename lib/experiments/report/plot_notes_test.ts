import assert from "node:assert/strict";
import { parseHTML } from "linkedom";
import { ask } from "../../../tests/support/own_results.ts";
import { experimentNamed } from "../catalogue/catalogue.ts";
import { FIGURE_NAMES, FIGURES } from "../figures/figures.ts";
import { readDefinition } from "../questions/definition.ts";
import { TOO_FEW_NOTE } from "./estimates.ts";
import { NARROW, plotSvg } from "./plot_svg.ts";

const NODES = { nodes: [3, 4, 5, 6, 7] };
const LAG = { clientLagMs: 9, nodeLagMs: 9, lagP99Ms: 20, requestMs: 10, patienceMs: 500 };

const specOf = (plot, vary = NODES) =>
  readDefinition({ question: "?", vary, plots: [plot] }).plots[0];
const resultWith = (rows, more = {}) => ({ rows, series: {}, reference: null, ...more });
const gets = (...p99s) =>
  p99s.map((p99, i) => ({ nodes: 3 + i, operation: "get", p99, throughput: 9 + i, served: 100 }));
const all = (svg, selector) => [...parseHTML(svg).document.querySelectorAll(selector)];
const wordsOf = (svg) => all(svg, "text").map(({ textContent }) => textContent).join(" ");
/** Returns the number of points in each unbroken piece of a plot's lines. */
const piecesOf = (svg) =>
  all(svg, "g[stroke-linejoin] > path").flatMap((path) =>
    path.getAttribute("d").split("M").slice(1).map((piece) => piece.split("L").length)
  );

Deno.test("plots: figures of successes say where requests failed, and other plots stay clean", () => {
  const rows = gets(5, 5, 5).map((row, i) => ({ ...row, served: [100, 35, 99.998][i] }));
  const plots = ["line", "dot", "bar"].map((mark) => ({ y: "p99", mark }));
  for (const plot of [...plots, { x: "p99", y: "throughput" }]) {
    const words = wordsOf(plotSvg(specOf(plot), resultWith(rows), undefined, NARROW));
    assert.match(words, /35% served.*Served: 35% \(nodes=4, gets\); 99.998% \(nodes=5, gets\)\.$/);
    assert.doesNotMatch(plotSvg(specOf(plot), resultWith(gets(1, 2))), /served|<desc/i);
  }
  assert.doesNotMatch(plotSvg(specOf({ y: "throughput" }), resultWith(rows)), /<desc/);
  const failedPut = { nodes: 3, operation: "put", stale: null, p99: null, served: 0 };
  const mixed = resultWith([{ ...rows[0], stale: 1 }, failedPut]);
  assert.doesNotMatch(plotSvg(specOf({ y: "stale" }), mixed), /<desc/);
  assert.match(wordsOf(plotSvg(specOf({ y: "p99" }), mixed)), /0% \(nodes=3, puts\).*1 not drawn/);
});

Deno.test("plots: the kind of a figure decides whether its plot warns of failed requests", () => {
  for (const y of FIGURE_NAMES) {
    const rows = [{ nodes: 3, operation: "get", [y]: 5, served: 35 }];
    const totals = rows.map((row) => ({ ...row, operation: "all" }));
    const svg = plotSvg(specOf({ y }), resultWith(rows, { series: { all: totals } }));
    const hidesFailures = ["latency", "consistency"].includes(FIGURES[y].kind);
    assert.equal(wordsOf(svg).includes("Served: 35%"), hidesFailures, y);
  }
});

Deno.test("plots: two points at one place have their labels apart", () => {
  const spec = specOf({ y: "p99" }, { "workload.rate": [10], nodes: [3, 4] });
  const rows = gets(5, 5).map((row, i) => ({ ...row, rate: 10, served: [35, 63][i] }));
  const labels = all(plotSvg(spec, resultWith(rows)), "text")
    .filter(({ textContent }) => /^\d+% served$/.test(textContent));
  assert.equal(new Set(labels.map((label) => label.getAttribute("transform"))).size, 2);
});

Deno.test("plots: distributions and timelines tell of failures, and warnings name their points", async () => {
  const file = {
    nodes: 3,
    config: { w: 3 },
    workload: { rate: 100, operations: 120, acts: { "put-with-context": 1 } },
    faults: [{ kind: "crash", node: "n1", atMs: 0, downMs: 9_000 }],
    vary: { "faults[0].atMs": [0, 600, 5_000] },
    plots: [{ x: "distribution", y: "slower", operation: "put" }, { x: "time", y: "mean" }],
  };
  const result = await ask(file, "1", [{ ...LAG, requestMs: 900 }, LAG]);
  for (const spec of result.plots) {
    const words = wordsOf(plotSvg(spec, result));
    assert.match(words, /Served( while requests failed)?: 0% \(0 ms until the fault/);
    assert.match(
      words,
      /measured the machine, and not only the cluster \(600 ms until the fault\)\./,
    );
    assert.match(words, /never began[^.]* \(5000 ms until the fault\)\./);
  }
  const tail = wordsOf(plotSvg(result.plots[0], result));
  assert.match(tail, /[45][\d.]+% \(600 ms until the fault/);
  assert.ok(tail.includes(TOO_FEW_NOTE));
});

Deno.test("plots: a line breaks at an empty figure, a point that has not run, and 0 on a log axis", () => {
  const environment = { points: { done: 4, total: 5 } };
  const cases = [
    [{}, resultWith(gets(1, 2, null, 4, 5)), /1 not drawn.*value \(nodes=5, gets/],
    [{ x: "p99", y: "throughput" }, resultWith(gets(1, 2, null, 4, 5)), /1 not drawn/],
    [{ yScale: "log" }, resultWith(gets(1, 2, 0, 4, 5)), /logarithmic axis has no 0 \(nodes=5/],
    [{}, resultWith(gets(1, 2, 3, 4, 5).toSpliced(2, 1), { environment }), /4 of 5 points/],
  ];
  for (const [plot, result, note] of cases) {
    const svg = plotSvg(specOf({ y: "p99", ...plot }), result);
    assert.deepEqual(piecesOf(svg), [2, 2]);
    assert.match(wordsOf(svg), note);
    assert.doesNotMatch(svg, /NaN/);
  }
  const zeros = plotSvg(specOf({ y: "p99", yScale: "log" }), resultWith(gets(0, 0)));
  assert.deepEqual(piecesOf(zeros), [2]);
});

Deno.test("plots: a lone point of a long curve has a symbol", () => {
  const time = Array.from({ length: 40 }, (_, i) => ({ time: i, p99: i === 1 ? null : 5 }));
  const spec = specOf({ x: "time", y: "p99", operation: "all" }, {});
  const svg = plotSvg(spec, resultWith([], { series: { "time-all": time } }));
  assert.deepEqual([piecesOf(svg), all(svg, "circle").length], [[1, 38], 1]);
});

Deno.test("plots: only numbers are joined by a line", () => {
  for (const vary of [{ quorums: ["3/1/1", "3/2/2"] }, { "config.sloppy": [false, true] }, {}]) {
    for (const plot of [{}, { mark: "line" }, { x: "throughput" }]) {
      assert.equal(specOf({ y: "p99", ...plot }, vary).mark, "dot");
    }
    assert.equal(specOf({ x: "time", y: "p99" }, vary).mark, "line");
  }
  const both = { quorums: ["3/1/1", "3/2/2", "3/3/3"], nodes: [4, 3] };
  for (const plot of [{ x: "throughput" }, { x: "nodes", xScale: "point" }]) {
    const { mark, along, color } = specOf({ y: "p99", ...plot }, both);
    assert.deepEqual([mark, along, color], ["line", "nodes", "quorums"]);
  }
});

Deno.test("plots: a built-in one tells of lag and failures, and of which result", () => {
  const [spec] = experimentNamed("table-1").plots;
  const row = { N: 4, R: 1, W: 3, operation: "get", operations: 30, failed: 0 };
  const means = [{ configuration: "4/1/3", operation: "get", mean: 5 }];
  const result = resultWith([{ ...row, failed: 10 }], { series: { means, lag: [LAG] } });
  const svg = plotSvg(spec, resultWith([row], { series: { means } }), { result, note: "" });
  assert.match(wordsOf(svg), /75% served.*Dashed: This run measured the machine/);
  assert.doesNotMatch(svg, /Solid/);
  assert.deepEqual(piecesOf(svg), []);
});

Deno.test("plots: a warning stays text, and leaves its remedy to the report", () => {
  const warnings = ["<script>a & $'</script> went wrong: do this."];
  const svg = plotSvg(specOf({ y: "p99" }), resultWith(gets(1), { warnings }));
  assert.ok(wordsOf(svg).endsWith("<script>a & $'</script> went wrong."));
  assert.doesNotMatch(svg, /<script/);
});

Deno.test("plots: a warning of one figure stands only below plots of that figure", async () => {
  const plots = [{ y: "p99" }, { y: "recoverMs" }];
  const faults = [{ kind: "restart", node: "n1", atMs: 0 }];
  const vary = { "faults[0].atMs": [0, 9_000] };
  const result = await ask({ workload: { operations: 5, acts: { get: 1 } }, faults, vary, plots });
  const [ofLatency, ofRecovery] = result.plots.map((spec) => wordsOf(plotSvg(spec, result)));
  assert.match(ofRecovery, /never began.*recoverMs is empty/);
  assert.match(ofLatency, /never began/);
  assert.doesNotMatch(ofLatency, /recoverMs/);
});
