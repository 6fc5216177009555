import assert from "node:assert/strict";
import { plottedTable, rangeSentence } from "./plot_words.ts";

const EXPERIMENT = {
  columns: {},
  plots: [{ title: "Lost", from: "rows", x: "nodes", y: "lost", yLabel: "keys", yScale: "log" }],
};
const resultOf = (...values) => ({
  rows: values.map((lost, i) => ({ nodes: i + 1, lost, other: 1 })),
});

Deno.test("a plot's sentence has its extremes, with ties and zeros, and its table the same rows", () => {
  const sentence = (...values) => rangeSentence(EXPERIMENT, resultOf(...values));
  assert.equal(sentence(0, 10, 9, null, 0), "Lost (keys): from 0 (at 2 points) to 10 (nodes: 2).");
  assert.equal(sentence(3, 3), "Lost (keys): 3 throughout.");
  assert.equal(sentence(null), "");
  assert.deepEqual(plottedTable(EXPERIMENT, resultOf(0, null))[0].rows, [{ nodes: 1, lost: 0 }]);
});

Deno.test("a headline never compares a get with a put", () => {
  const headline = { title: "Mean (ms)", by: ["nodes", "operation"], figures: ["mean"] };
  const rows = [[1, "get", 5], [1, "put", 15], [2, "get", 5], [2, "put", 18]]
    .map(([nodes, operation, mean]) => ({ nodes, operation, mean }));
  assert.equal(
    rangeSentence({ ...EXPERIMENT, headline }, { rows }),
    "Mean (ms): for gets 5 throughout; for puts from 15 (nodes: 1) to 18 (nodes: 2).",
  );
});
