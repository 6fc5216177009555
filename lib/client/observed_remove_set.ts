/**
 * A set of strings in which a removal undoes only the additions that it has seen, so a concurrent
 * addition wins (Bieniusa et al., An Optimized Conflict-free Replicated Set, 2012).
 *
 * Each addition gets a dot: its writer, and that writer's next number. If a state lacks a dot that
 * its clock covers, it has removed that addition. If the clock does not cover the dot, the state
 * has not seen the addition yet. So a removed element needs no tombstone.
 */
import {
  type Counts,
  countsOf,
  countsOfWriters,
  mapOf,
  type Mergeable,
  mergeCounts,
  pairsOf,
} from "./mergeable.ts";

export interface SetState {
  /** For each writer, the number of its additions that this state has seen. */
  readonly clock: Counts;
  /** The dots of each element's additions: at least one, and at most one per writer. */
  readonly elements: ReadonlyMap<string, Counts>;
}

export const OBSERVED_REMOVE_SET: Mergeable<SetState> = {
  type: "observed-remove-set",
  empty: { clock: new Map(), elements: new Map() },
  merge(a, b) {
    const elements = new Map<string, Counts>();
    for (const element of new Set([...a.elements.keys(), ...b.elements.keys()])) {
      const dots = new Map([...survivingDots(element, a, b), ...survivingDots(element, b, a)]);
      if (dots.size > 0) elements.set(element, dots);
    }
    return { clock: mergeCounts(a.clock, b.clock), elements };
  },
  writersOf: ({ clock }) => [...clock.keys()],
  partOf: ({ clock, elements }, writers) => ({
    clock: countsOfWriters(clock, writers),
    elements: new Map(
      [...elements].map(([element, dots]) => [element, countsOfWriters(dots, writers)] as const)
        .filter(([, dots]) => dots.size > 0),
    ),
  }),
  fieldsOf: ({ clock, elements }) => ({
    clock: pairsOf(clock),
    elements: pairsOf(elements).map(([element, dots]) => [element, pairsOf(dots)]),
  }),
  stateOf(fields) {
    const clock = countsOf(fields["clock"]);
    if (clock === null) return null;
    const elements = mapOf(fields["elements"], (pairs) => {
      const dots = countsOf(pairs);
      if (dots === null || dots.size === 0) return null;
      return [...dots].every((dot) => covers(clock, dot)) ? dots : null;
    });
    return elements === null ? null : { clock, elements };
  },
};

/**
 * Returns the state with elements added by `writer`. `state` must include all of the writer's
 * earlier changes, or two additions would share a dot.
 */
export function withElements(state: SetState, writer: string, added: readonly string[]): SetState {
  const clock = new Map(state.clock);
  const elements = new Map(state.elements);
  for (const element of added) {
    const number = (clock.get(writer) ?? 0) + 1;
    clock.set(writer, number);
    elements.set(element, new Map([[writer, number]]));
  }
  return { clock, elements };
}

export function withoutElements(state: SetState, removed: readonly string[]): SetState {
  const elements = new Map(state.elements);
  for (const element of removed) elements.delete(element);
  return { clock: state.clock, elements };
}

/** Returns the set's elements in sorted order. */
export function elementsOf({ elements }: SetState): string[] {
  return [...elements.keys()].sort();
}

/**
 * Returns the element's dots in `own` that survive a merge: `other` has them, or never saw them.
 */
function survivingDots(element: string, own: SetState, other: SetState): [string, number][] {
  const others = other.elements.get(element);
  return [...own.elements.get(element) ?? []]
    .filter((dot) => others?.get(dot[0]) === dot[1] || !covers(other.clock, dot));
}

function covers(clock: Counts, [writer, number]: readonly [string, number]): boolean {
  return number <= (clock.get(writer) ?? 0);
}
