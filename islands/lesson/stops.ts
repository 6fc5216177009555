/** The moments at which a lesson's run stands still, each with one sentence. */
import type { Mark, MarkKind } from "../../lib/simulation/time_machine/marks.ts";

export interface Stop {
  /** Virtual µs. */
  readonly atUs: number;
  readonly text: string;
}

/** The part of a lesson that decides its stops. */
export interface StopPlan {
  /** Without any, they are taken from the run's marks. */
  readonly stops: readonly { readonly atMs: number; readonly text: string }[];
  /** What happens in the run, at least once each. */
  readonly shows: readonly MarkKind[];
}

const MARKED_STOPS_MAX = 4;

/** A scenario lists a join or a leave among its faults, so in a lesson `fault` means those too. */
export function isOfKind(mark: Mark, kind: string): boolean {
  return mark.kind === kind || (kind === "fault" && mark.kind === "change");
}

/**
 * The lesson's stops in the order of time. A lesson without any stops at the first mark of each kind,
 * and the kinds that it says it shows are the last to be left out.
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
