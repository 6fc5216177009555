import assert from "node:assert/strict";
import { readCurveCsv } from "./curve_csv.ts";
import { readSamples } from "./latencies/samples.ts";
import { readYcsb } from "./ycsb.ts";
import { readZoneMatrix } from "./zone_matrix.ts";

const lines = (count, line) => Array.from({ length: count }, (_, i) => `${line(i)}\n`).join("");
/** Two megabytes of blank lines, which make a file large but are cheap to read. */
const PADDING = lines(20, () => " ".repeat(100_000));

Deno.test("the first rows refuse a large file of the wrong kind", () => {
  const log = "when,user,page,ms\n" +
    lines(11_000, (i) => `${1_700_000_000 + i},user${i % 97},/item/${i % 53},${i % 300}`) + PADDING;
  // The last line is malformed, so a reader that gets that far would report that line instead.
  assert.throws(() => readZoneMatrix(`${log}\0`, undefined, {}), /format is unknown/);
  assert.throws(() => readCurveCsv(`${log}"`, "f"), /line 1: .*several metrics/);
  assert.throws(() => readSamples(`${log}"`, "f"), /line 1: none of the columns/);
});

Deno.test("a large table may name the wanted metric late", () => {
  const text = "time,name,value\n" +
    lines(11_000, (i) => `${i % 1_000},cpu ${Math.floor(i / 1_000)},5`) + PADDING;
  assert.equal(readCurveCsv(`${text}0,httpReqs,3\n1,httpReqs,4`, "f").curve, "0:3,1:4");
  assert.equal(readCurveCsv(`${text}0,x,3\n1,x,4`, "f", { column: "x" }).curve, "0:3,1:4");
});

Deno.test("the first rows of a large matrix may end inside a grid, and before its kind", () => {
  const text = ",a,b\n" + lines(9_997, () => "a,,8") + `,c\na,6\nc,2\n${PADDING}Round trips`;
  assert.deepEqual(readZoneMatrix(text, undefined, {}).fields.zones, {
    a: { b: "4", c: "3" },
    c: { c: "1" },
  });
});

Deno.test("a matrix and a YCSB workload may follow a long text", () => {
  const above = lines(11_000, () => "notes") + PADDING;
  const { fields } = readZoneMatrix(`${above}\ta\tb\na\t0\t8\nb\t8\t0`, "one-way", {});
  assert.deepEqual(fields.zones, { a: { b: "8" }, b: { a: "8" } });
  assert.equal(readYcsb(`port=80\n${above}recordcount=10`).fields.keys, 10);
});
