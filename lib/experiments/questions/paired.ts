/**
 * Compares two points of a question. Points share their seeds, so what chance does to one run it
 * does to the same run of both points. The differences between those runs therefore show an effect
 * that the points' own intervals may hide.
 */
import { chanceOfDifference } from "../../stats/student.ts";
import type { Row, Series } from "../experiment.ts";
import { type Figure, FIGURES } from "../figures/figures.ts";
import type { Definition } from "./definition.ts";
import { OPERATION } from "./varied.ts";

/** The series with the figures of single runs, for all kinds of operations together. */
export const RUNS_OF_ALL = "runs-all";
/** From this p-value up, a difference counts as chance. */
const CHANCE_MIN = 0.01;
/**
 * The cap on the number of comparisons in the Bonferroni correction. 100 values make 4,950 pairs,
 * but those are not independent.
 */
const PAIRS_MAX = 50;

/** Returns true if two rows differ in the figure by more than chance. */
type Differ = (figure: Figure, a: Row, b: Row) => boolean;

export function comparerOf({ varied, points }: Definition, series: Series): Differ {
  const pairs = Math.min(PAIRS_MAX, points.length * (points.length - 1) / 2);
  const columns = [OPERATION, ...varied.map(({ column }) => column)];
  const keyOf = (row: Row): string => JSON.stringify(columns.map((column) => row[column]));
  const runs = Map.groupBy([...series.runs ?? [], ...series[RUNS_OF_ALL] ?? []], keyOf);
  return (figure, a, b) => {
    const differenceOf = (x: Row, y?: Row): number =>
      Number(x[figure] ?? NaN) - Number(y?.[figure] ?? NaN);
    // A value beside none is a difference, and so are two intervals that a table shows apart.
    if (Number.isNaN(differenceOf(a, b)) || areApart(figure, a, b)) return true;
    const isLoss = FIGURES[figure].kind === "loss";
    if (isLoss && areApart("runsWithLoss", a, b)) return true;
    const others = new Map(runs.get(keyOf(b))?.map((row) => [row.run, row]));
    const differences = (runs.get(keyOf(a)) ?? [])
      .map((row) => differenceOf(row, others.get(row.run))).filter(Number.isFinite);
    // A loss is all or nothing in a run, so only the number of runs that differ is evidence (the
    // sign test). Three such runs would otherwise agree perfectly.
    const least = isLoss ? 2 / 2 ** differences.filter(Boolean).length : 0;
    const chance = Math.max(least, chanceOfDifference(differenceOf(a, b), differences));
    return pairs * chance < CHANCE_MIN;
  };
}

export function areApart(figure: Figure, a: Row, b: Row): boolean {
  const isBelow = (x: Row, y: Row): boolean =>
    Number(x[`${figure}High`] ?? NaN) < Number(y[`${figure}Low`] ?? NaN);
  return isBelow(a, b) || isBelow(b, a);
}
