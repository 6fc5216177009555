import assert from "node:assert/strict";
import { ONE_LEG } from "../engines/workload_engines.ts";
import { publishedRows } from "../report/published.ts";
import { compare } from "../report/result.ts";
import { FITTED_PROCESSING_MS, ORIGINAL, originalChecks, summaryOf } from "./table_1_original.ts";

const SETTINGS = {
  nodes: 8,
  latency: ONE_LEG,
  operations: 1_000,
  processingMs: FITTED_PROCESSING_MS,
};

/** Rows of `table-1` whose mean latencies are exactly those that the injected delays imply. */
const ROWS = [
  { N: 4, R: 1, W: 3, operation: "get", mean: 5, sd: 5.8, p999: 19.7 },
  { N: 4, R: 1, W: 3, operation: "put", mean: 15, sd: 7.1, p999: 35.1 },
  { N: 4, R: 3, W: 1, operation: "get", mean: 15, sd: 7.3, p999: 35.3 },
  { N: 4, R: 3, W: 1, operation: "put", mean: 5, sd: 5.7, p999: 19.3 },
];

Deno.test("table-1: the report has both tables, their differences, and what the fit predicts", () => {
  const [gets, puts, steps, fit] = summaryOf(ROWS, SETTINGS);
  assert.deepEqual(Object.values(gets?.rows[1] ?? {}).slice(1), [
    42.78,
    15,
    5.88,
    7.3,
    77.67,
    35.3,
  ]);
  assert.deepEqual(Object.values(puts?.rows[0] ?? {}).slice(1), [
    44.84,
    15,
    5.57,
    7.1,
    66.28,
    35.1,
  ]);
  assert.match(steps?.text ?? "", /off by 26 to 32%, the means themselves by 65 to 83%/);
  assert.match(steps?.text ?? "", /deviations change by −1.1 and \+0.5 ms .* \+1.5 and \+1.4 ms/);
  const fitted = fit?.rows.filter(({ role }) => role === "used for the fit") ?? [];
  const [first = 0, second = 0] = fitted.map((row) => Number(row["original, ms"]));
  assert.equal(((first + second) / 2 - 5).toFixed(1), `${FITTED_PROCESSING_MS}`);
  assert.match(fit?.text ?? "", /fitted, not measured.* other two means with an error of 7 to 11%/);
  assert.deepEqual(originalChecks(ROWS, SETTINGS).map(({ passed }) => passed), [true, true]);
  const flat = ROWS.map((row) => ({ ...row, mean: 5 }));
  assert.deepEqual(originalChecks(flat, SETTINGS).map(({ passed }) => passed), [false, false]);
});

Deno.test("table-1: another setup or a part of the rows gets no claim, another time no fit", () => {
  for (
    const [rows, settings] of [
      [ROWS, { ...SETTINGS, nodes: 5 }],
      [ROWS.slice(2), SETTINGS],
    ] as const
  ) {
    assert.equal(summaryOf(rows, settings).length, 2);
    assert.deepEqual(originalChecks(rows, settings), []);
  }
  const own = summaryOf(ROWS, { ...SETTINGS, processingMs: 30 }).at(-1);
  assert.ok(own?.rows.every(({ role }) => role === "predicted"));
  assert.equal(own?.rows[0]?.["ours + 30, ms"], 35);
});

Deno.test("table-1: the processing time is no reason for gaps of 17 and 42 ms", () => {
  const remarks = publishedRows({ reference: ORIGINAL }, compare(ORIGINAL, ROWS))
    .filter(({ figure }) => `${figure}`.startsWith("99.9"))
    .map(({ remark }) => /as expected/.test(`${remark}`));
  assert.deepEqual(remarks, [false, false, true, true]);
});
