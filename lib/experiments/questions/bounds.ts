/** Reads and evaluates the `checks` of a question file: the bounds that its figures must meet. */
import type { Fields } from "../../config/fields.ts";
import {
  type Check,
  type NotChecked,
  notCheckedForLag,
  type Row,
  type Series,
} from "../experiment.ts";
import {
  type Figure,
  FIGURE_NAMES,
  FIGURES,
  isRepairTime,
  type RepairTime,
} from "../figures/figures.ts";
import { describeDistortingLag } from "../figures/lag.ts";
import { saysRepairNeverEnded } from "../figures/timing.ts";
import { gapsIn, hasTooFew, TOO_FEW_NOTE, WHY_EMPTY } from "../report/estimates.ts";
import { columnNamed, OPERATION, type Point, type Value, type Varied } from "./varied.ts";

/** A lower and an upper limit on a figure. They apply to every row whose cells match `where`. */
export interface Bound {
  readonly figure: Figure;
  readonly where: Point;
  readonly min: number;
  readonly max: number;
}

/** The text that a check shows instead of a time if the repair never ended. */
const NEVER: Readonly<Record<RepairTime, string>> = {
  convergeMs: "never equal",
  recoverMs: "never recovered",
};

export function readBound(fields: Fields, varied: readonly Varied[]): Bound {
  const columns = [...varied.map(({ column }) => column), OPERATION];
  const where = fields.object("where");
  const cells = Object.fromEntries(
    where.names().map((name) => {
      const column = columnNamed(name, varied);
      const value = where.raw(name);
      if (!columns.includes(column)) {
        where.fail(name, `left out, as the columns are ${columns.join(", ")}`);
      }
      if (!["string", "number", "boolean"].includes(typeof value)) {
        where.fail(name, "a text, a number or a boolean");
      }
      return [column, value as Value];
    }),
  );
  const bound = {
    figure: fields.oneOf("figure", FIGURE_NAMES),
    where: cells,
    min: fields.number("least", -Number.MAX_VALUE, Number.MAX_VALUE, -Number.MAX_VALUE),
    max: fields.number("most", -Number.MAX_VALUE, Number.MAX_VALUE, Number.MAX_VALUE),
  };
  if (!fields.has("least") && !fields.has("most")) fields.fail("most", "given, or least");
  fields.refuseOthers();
  return bound;
}

/**
 * Returns a check that passes if the bound holds in every row that it applies to. The check fails
 * if there is no such row. A repair that never ended counts as infinitely long.
 *
 * The bound is listed as not checked if it holds but some points have no value, or if the lag of
 * real processes may have distorted the figure.
 */
export function checkOf(
  bound: Bound,
  points: readonly Point[],
  rows: readonly Row[],
  series: Series,
): Check | NotChecked {
  const { figure, where, min, max } = bound;
  const cells = Object.entries(where);
  const isAbout = (row: Row): boolean => cells.every(([name, value]) => row[name] === value);
  const about = (where[OPERATION] === "all" ? series.all ?? [] : rows).filter(isAbout);
  const values = about.map((row) => row[figure]).filter((value) => typeof value === "number");
  const excessOf = (value: number): number => Math.max(min - value, value - max);
  const outside = values.filter((value) => excessOf(value) > 0).sort((a, b) =>
    excessOf(b) - excessOf(a)
  );
  const measured = outside[0] ??
    (max < Number.MAX_VALUE ? Math.max(...values) : Math.min(...values));
  const bounds = [
    ...(min > -Number.MAX_VALUE ? [`at least ${min}`] : []),
    ...(max < Number.MAX_VALUE ? [`at most ${max}`] : []),
  ];
  const place = cells.map(([name, value]) => `${name} ${value}`).join(", ");
  const check = {
    name: place === "" ? figure : `${figure} at ${place}`,
    passed: values.length > 0 && outside.length === 0,
    measured: values.length === 0 ? "no such row" : measured,
    accepted: bounds.join(" and ") +
      (about.some((row) => hasTooFew(row, figure)) ? `; ${TOO_FEW_NOTE}` : ""),
  };
  if (isRepairTime(figure) && values.length < about.length && outside.length === 0) {
    // Rows saved by older releases give no reason for an empty time. In a simulated run, recognised
    // by having no series `lag`, the reason was always that the repair never ended.
    const isNever = (row: Row): boolean =>
      WHY_EMPTY in row
        ? saysRepairNeverEnded(`${row[WHY_EMPTY]}`, figure)
        : series.lag === undefined;
    return about.some(isNever)
      ? { ...check, passed: max === Number.MAX_VALUE, measured: NEVER[figure] }
      : { name: check.name, reason: "the time could not be measured" };
  }
  if (check.passed && gapsIn(about, figure) > 0) {
    return {
      name: check.name,
      reason: "it holds where it was measured, but at some points nothing succeeded",
    };
  }
  const lags = series.lag?.filter(({ point }) => isAbout({ ...where, ...points[point as number] }));
  // A bound of no stale reads tests a guarantee. A slow machine is no excuse for breaking it.
  const effect = figure === "stale" && max === 0 ? null : FIGURES[figure].lagEffect;
  const hasLagged = about.length > 0 && effect !== null && describeDistortingLag(lags, effect);
  return hasLagged ? notCheckedForLag(check) : check;
}
