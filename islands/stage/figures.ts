/**
 * Counts the outcomes of a run's requests up to a time. Each count has an example for its "Why?"
 * button.
 */
import type { Mark, MarkKind } from "../../lib/simulation/time_machine/marks.ts";
import { quantileOf } from "../../lib/stats/intervals.ts";
import { formatCount, formatMs } from "../../lib/text/format.ts";
import type { OperationView, RunView } from "../time_machine/protocol.ts";

interface Figure {
  readonly name: string;
  readonly about: string;
  readonly text: string;
  readonly example: Mark | OperationView | undefined;
}

const COUNTED: readonly (readonly [kind: MarkKind, name: string, about: string])[] = [
  ["refused", "Errors", "gets and puts; a put may still be stored"],
  ["stale", "Stale", "reads that missed an acknowledged write"],
  ["siblings", "Siblings", "reads that returned several versions"],
  ["lost", "Lost", "acknowledged writes that are gone"],
];

/** Returns the counts of outcomes and the p99 latency up to `at`, in virtual µs. */
export function figuresOf({ operations, marks }: RunView, at: number): readonly Figure[] {
  const served = operations
    .filter(({ client, outcome, endedAt }) => client >= 0 && outcome === "ok" && endedAt <= at);
  const times = served.map(({ startedAt, endedAt }) => endedAt - startedAt);
  const p99 = quantileOf(times, 0.99).measured;
  const counted = COUNTED.map(([kind, name, about]) => {
    const found = marks.filter((mark) => mark.kind === kind && mark.at <= at);
    return { name, about, text: formatCount(found.length), example: found.at(-1) };
  });
  return [
    {
      name: "Served",
      about: "gets and puts that succeeded",
      text: formatCount(served.length),
      example: served.at(-1),
    },
    ...counted,
    {
      name: "p99",
      about: "99% of the served took at most",
      text: formatMs(p99 / 1_000),
      example: served[times.indexOf(p99)],
    },
  ];
}
