import assert from "node:assert/strict";
import { plotViews } from "./report_views.ts";

Deno.test("a plot's CSV has all its rows, and tells the dashed ones apart", () => {
  const plots = [{ title: "", from: "rows", mark: "line", x: "x", y: "y", published: true }];
  const rows = Array.from({ length: 201 }, (_, x) => ({ x, y: 1 }));
  const result = { rows, series: {}, reference: null };
  const csvOf = (...drawn) => plotViews({ plots }, ...drawn)[0].csv;
  assert.match(csvOf(result), /^x,y\r\n(\d+,1\r\n){201}$/);
  const other = { ...result, rows: [{ x: 0, y: 2 }] };
  assert.match(csvOf(result, { result: other, note: "" }), /200,1,solid\r\n0,2,dashed\r\n$/);
  const reference = { rows: other.rows, comparisons: [{ row: { x: 0 } }] };
  assert.match(csvOf({ ...result, reference }), /200,1,measured\r\n0,2,published\r\n$/);
});
