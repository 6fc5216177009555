import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parseHTML } from "linkedom";
import { readDefinition } from "../questions/definition.ts";
import { plotSvg } from "./plot_svg.ts";
import { withPageStyles } from "./series_styles.ts";

const plotsOf = (vary, ...plots) => readDefinition({ question: "?", vary, plots }).plots;

/** Returns the colour and the shape of each symbol between the axes of a plot. */
function symbolsOf(spec, rows) {
  const series = { all: rows.map((row) => ({ ...row, operation: "all" })), put: rows };
  const { document } = parseHTML(plotSvg(spec, { rows, series, reference: null }));
  return [...document.querySelectorAll("svg svg g[stroke-width='1.5'] > *")]
    .map((each) => `${each.closest("[stroke]").getAttribute("stroke")} ${each.getAttribute("d")}`);
}

Deno.test("series styles: a plot that lacks a series draws the others as every plot does", () => {
  const [spec] = plotsOf({ nodes: [3], "config.r": [1, 2, 3] }, { y: "p50" });
  const rows = [1, 2, 3].map((r) => ({ nodes: 3, r, operation: "get", p50: r }));
  const all = symbolsOf(spec, rows);
  assert.equal(new Set(all).size, 3);
  assert.deepEqual(symbolsOf(spec, rows.with(0, { ...rows[0], p50: null })), all.slice(1));
  assert.deepEqual(symbolsOf(spec, rows.slice(2)), all.slice(2));
});

Deno.test("series styles: puts look the same beside gets and alone", () => {
  const [both, ...alone] = plotsOf(
    { nodes: [3] },
    { y: "p50" },
    { y: "lost" },
    { y: "p50", operation: "put" },
  );
  const [get, put] = ["get", "put"].map((operation) => ({ nodes: 3, operation, p50: 1, lost: 1 }));
  const [, ofPuts] = symbolsOf(both, [get, put]);
  for (const spec of [both, ...alone]) assert.deepEqual(symbolsOf(spec, [put]), [ofPuts]);
});

Deno.test("series styles: after any edits, up to eight series have a colour each", async () => {
  const values = fc.uniqueArray(fc.nat(20), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(fc.array(fc.array(values, { minLength: 1, maxLength: 2 })), (pages) => {
      let styles = new Map();
      for (const page of pages) {
        const next = withPageStyles(page.map((own) => ({ color: "r", styleOrder: own })), styles);
        styles = next.styles;
        page.forEach((own, i) => {
          const places = own.map((value) => next.plots[i].styleOrder.indexOf(value));
          assert.ok(places.every((place) => place >= 0 && place < (own.length <= 8 ? 8 : 16)));
        });
      }
    }),
  );
});
