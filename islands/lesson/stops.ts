/** A *stop* is a time at which a lesson's run pauses, and a sentence about it is shown. */
import type { Mark, MarkKind } from "../../lib/simulation/time_machine/marks.ts";

export interface Stop {
  /** The time of the stop, in virtual µs. */
  readonly atUs: number;
  readonly text: string;
}

/** The fields of a lesson that determine its stops. */
export interface StopPlan {
  /**
   * The stops that the lesson defines. If there are none, stops are derived from the run's marks.
   */
  readonly stops: readonly { readonly atMs: number; readonly text: string }[];
  /** The kinds of marks that the lesson says its run contains, each at least once. */
  readonly shows: readonly MarkKind[];
}

const MARKED_STOPS_MAX = 4;

/**
 * True if the mark is of this kind. In a lesson, `fault` includes joins and leaves, as it does in a
 * scenario.
 */
export function isOfKind(mark: Mark, kind: string): boolean {
  return mark.kind === kind || (kind === "fault" && mark.kind === "change");
}

/**
 * Returns the lesson's stops in order of time. If the lesson defines none, it stops at the first
 * mark of each kind, up to a limit. The kinds in `shows` have priority.
 */
export function stopsOf(
  { stops, shows }: StopPlan,
  marks: readonly Mark[],
): Stop[] {
  const firsts = [
    ...shows.flatMap((kind) => marks.find((mark) => isOfKind(mark, kind)) ?? []),
    ...[...Map.groupBy(marks, ({ kind }) => kind).values()].flatMap((each) => each.slice(0, 1)),
  ];
  const found = stops.length > 0
    ? stops.map(({ atMs, text }) => ({ atUs: Math.round(atMs * 1_000), text }))
    : [...new Set(firsts)].slice(0, MARKED_STOPS_MAX)
      .map(({ at, text }) => ({ atUs: at, text }));
  return found.toSorted((a, b) => a.atUs - b.atUs);
}
