/**
 * Builds the table that puts published figures beside the measured ones. A pair that is far apart
 * is marked, with a reason if a known one explains the gap.
 */
import type { Experiment, Row } from "../experiment.ts";
import { columnHead } from "./column_heads.ts";
import type { Comparison, Result } from "./result.ts";

/** The relative error above which a measured figure is marked as far from the published one. */
const FAR = 0.2;

export function publishedRows(
  { reference, columns, parameters = {} }: Partial<Experiment>,
  comparisons: readonly Comparison[],
  values: Result["parameters"] = {},
): readonly Row[] {
  // The published figures correspond to the default parameters, so a changed parameter may explain
  // a gap.
  const changed = Object.entries(parameters)
    .filter(([name, each]) => name in values && `${values[name]}` !== `${each.default}`)
    .map(([name]) => name);
  const unexplained = changed.length === 0
    ? "▲ far, and no reason is known"
    : `▲ far; this run changes ${changed.join(", ")}`;
  const isFar = ({ relativeError }: Comparison) => (relativeError ?? 0) > FAR;
  const remarkOn = (comparison: Comparison) => {
    if (!isFar(comparison)) return "";
    const why = reference?.whyFar?.[comparison.column];
    if (typeof why === "string") return `▲ far, and not comparable: ${why}`;
    return why?.accountsFor(comparison) === true
      ? `▲ far, as expected: ${why.reason}`
      : unexplained;
  };
  const remarks = comparisons.some(isFar);
  return comparisons.map((comparison) => {
    const { row, column, published, measured, relativeError } = comparison;
    return {
      ...row,
      figure: columnHead(column, columns?.[column]),
      published,
      measured,
      "relative error": relativeError === null ? null : `${(100 * relativeError).toFixed(1)}%`,
      ...(remarks ? { remark: remarkOn(comparison) } : {}),
    };
  });
}
