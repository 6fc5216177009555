/** Checks that a figure moves in one direction, apart from sampling noise. */
import { type Check, checkThat } from "../experiment.ts";

/**
 * Returns a check that passes if no figure moves against `direction` by more than `slack`, compared
 * with any earlier figure. A single figure shows no trend, so it gets no check.
 */
export function trendChecks(
  name: string,
  figures: readonly number[],
  direction: "never falls" | "never rises",
  slack: number,
): Check[] {
  if (figures.length < 2) return [];
  const sign = direction === "never falls" ? 1 : -1;
  const holds = figures.every((figure, i) =>
    figures.slice(0, i).every((before) => sign * (figure - before) >= -slack)
  );
  const accepted = `${direction} by more than ${Number(slack.toPrecision(2))}`;
  return [checkThat(name, holds, figures.join(" → "), accepted)];
}
