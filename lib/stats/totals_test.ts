import { deepEqual } from "node:assert/strict";
import { mean, sum } from "./totals.ts";

Deno.test("one unknown figure makes a sum and a mean unknown", () => {
  const lists = [[0, 1, 5], [0, NaN, 5], []];
  deepEqual(lists.map(sum), [6, NaN, 0]);
  deepEqual(lists.map(mean), [2, NaN, NaN]);
});
