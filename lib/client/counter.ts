/**
 * A counter that goes up and down (the PN-counter of Shapiro et al., 2011). Each writer has a total
 * of increments and a total of decrements, and raises only its own. So of two copies of a total,
 * the larger is the newer.
 */
import {
  type Counts,
  countsOf,
  countsOfWriters,
  type Mergeable,
  mergeCounts,
  pairsOf,
} from "./mergeable.ts";

export interface CounterState {
  readonly up: Counts;
  readonly down: Counts;
}

export const COUNTER: Mergeable<CounterState> = {
  type: "counter",
  empty: { up: new Map(), down: new Map() },
  merge: (a, b) => ({ up: mergeCounts(a.up, b.up), down: mergeCounts(a.down, b.down) }),
  writersOf: ({ up, down }) => [...new Set([...up.keys(), ...down.keys()])],
  partOf: ({ up, down }, writers) => ({
    up: countsOfWriters(up, writers),
    down: countsOfWriters(down, writers),
  }),
  fieldsOf: ({ up, down }) => ({ up: pairsOf(up), down: pairsOf(down) }),
  stateOf(fields) {
    const up = countsOf(fields["up"]);
    const down = countsOf(fields["down"]);
    return up === null || down === null ? null : { up, down };
  },
};

/**
 * Returns the state with `amount` added by `writer`. `state` must include all of the writer's
 * earlier changes, or a merge would drop this amount. Throws {@link RangeError} unless the amount
 * and the writer's new total are safe integers.
 */
export function withAmount(state: CounterState, writer: string, amount: number): CounterState {
  if (!Number.isSafeInteger(amount)) {
    throw new RangeError(`amount must be a safe integer: it is ${typeof amount} ${amount}`);
  }
  if (amount === 0) return state;
  const side = amount > 0 ? "up" : "down";
  const total = (state[side].get(writer) ?? 0) + Math.abs(amount);
  if (!Number.isSafeInteger(total)) {
    throw new RangeError(`Cannot add ${amount}: a writer's total must stay below 2^53`);
  }
  return { ...state, [side]: new Map(state[side]).set(writer, total) };
}

/**
 * Returns the counter's value. It is exact if it is a safe integer, even if partial sums are not.
 */
export function totalOf({ up, down }: CounterState): number {
  const sum = (counts: Counts) => [...counts.values()].reduce((all, n) => all + BigInt(n), 0n);
  return Number(sum(up) - sum(down));
}
