/** What the axes of all plots share. */
import { formatMs } from "../../lib/text/format.ts";
import { axisTicks } from "./waterfall.ts";

export interface Axis {
  /** Where a value is, from 0 at the start of the axis to 1 at its end. */
  readonly place: (value: number) => number;
  readonly ticks: readonly { readonly value: number; readonly text: string }[];
}

/** From 0 to `end`, with at most `stepsMax` steps between round ticks. */
export function linearAxis(end: number, stepsMax: number, format: (value: number) => string): Axis {
  return {
    place: (value) => value / end,
    ticks: axisTicks(end, stepsMax).map((value) => ({ value, text: format(value) })),
  };
}

/** The start of an axis needs no unit. */
export function formatTickMs(ms: number): string {
  return ms === 0 ? "0" : formatMs(ms);
}

/** The class of a tick's text at this place of the axis, so that it is not cut off at an end. */
export function tickClass(place: number): string {
  return `axis-text ${place < 0.04 ? "at-start" : place > 0.94 ? "at-end" : ""}`;
}
