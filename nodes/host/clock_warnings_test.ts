import { deepEqual } from "node:assert/strict";
import { clockWarnings } from "./clock_warnings.ts";

const DAY_MS = 86_400_000;
const textsAt = (...offsetsMs) =>
  clockWarnings(offsetsMs.map((ms, i) => [`p${i + 1}`, ms])).map(({ text }) => text);

Deno.test("only a node whose clock differs from those of most peers warns", () => {
  deepEqual(textsAt(DAY_MS, DAY_MS), [
    "its clock is 24 h 0 min behind that of p1, so reaping waits",
  ]);
  deepEqual(textsAt(-DAY_MS), ["its clock is 24 h 0 min ahead of that of p1, so reaping waits"]);
  deepEqual([textsAt(0, -DAY_MS), textsAt(3_599_000, -3_599_000), textsAt()], [[], [], []]);
});
