import { deepEqual, equal } from "node:assert/strict";
import { chanceOfDifference, overRuns } from "./student.ts";

/** Degrees of freedom, and the 97.5% quantile that tables of Student's t give for them. */
const TABLE = [
  [1, "12.706"],
  [2, "4.303"],
  [3, "3.182"],
  [4, "2.776"],
  [9, "2.262"],
  [10, "2.228"],
  [19, "2.093"],
  [100, "1.984"],
] as const;

/** Returns figures around `centre` whose standard error is 1. */
function runsAround(centre: number, degreesOfFreedom: number): number[] {
  const offset = Math.sqrt(degreesOfFreedom * (degreesOfFreedom + 1) / 2);
  return [centre + offset, centre - offset, ...Array(degreesOfFreedom - 1).fill(centre)];
}

Deno.test("an interval and the chance of a difference are those of Student's table", () => {
  for (const [degreesOfFreedom, t] of TABLE) {
    const { low, high } = overRuns(0, runsAround(0, degreesOfFreedom));
    deepEqual([low.toFixed(3), high.toFixed(3)], [`-${t}`, t]);
    for (const each of [+t, -t]) {
      equal(chanceOfDifference(each, runsAround(each, degreesOfFreedom)).toFixed(3), "0.050");
    }
  }
});

Deno.test("runs that agree exactly prove any difference but 0, and one run proves none", () => {
  equal(chanceOfDifference(5, [5, 5, 5]), 0);
  equal(chanceOfDifference(0, [0, 0, 0]), 1);
  equal(chanceOfDifference(5, [5]), 1);
});
