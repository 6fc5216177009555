import assert from "node:assert/strict";
import { percent, readable, shortFigure } from "./estimates.ts";

Deno.test("a figure has the digits that its interval allows", () => {
  const cases = [
    [18.25, 17.9, 18.62, "18.3 (17.9 to 18.6)"],
    [15.01, 14.7, 15.32, "15.0 (14.7 to 15.3)"],
    [29.77, 28.47, 31.11, "30 (28 to 31)"],
    [1_056, 1_040, 1_071, "1060 (1040 to 1070)"],
    [99.5, 82.6, 117.9, "100 (83 to 118)"],
    [104.6, 84.3, 125.2, "105 (84 to 125)"],
    [14.2, 3.1, 25.3, "14 (3 to 25)"],
    [0.0412, 0, 0.9, "0.041 (0 to 0.900)"],
    [0, 0, 0.1537, "0 (0 to 0.2)"],
    [0, 0, 0, "0 (0 to 0)"],
    [72, 72, 72, "72 (72 to 72)"],
    [100, 99.9232, 100, "100 (99.92 to 100)"],
    [99.9599, 99.77, 100, "99.96 (99.77 to 100)"],
  ];
  for (const [x, xLow, xHigh, expected] of cases) {
    assert.equal(readable({ x, xLow, xHigh, tooFew: null }).x, expected);
  }
});

Deno.test("without an interval a figure has three digits, and a share never becomes all", () => {
  const short = [4.846, 15.01, 12_345, 0].map((x) => shortFigure({ x }, "x"));
  assert.deepEqual(short, ["4.85", "15", "12345", "0"]);
  assert.deepEqual([64.27, 99.9987].map((served) => percent({ served })), ["64.3%", "99.999%"]);
});
