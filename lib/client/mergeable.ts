/**
 * A state whose copies can always be merged (a state-based CRDT), and how it is stored. Merging is
 * commutative, associative and idempotent, so siblings may arrive in any order, and more than once.
 */
import type { Sibling } from "./values.ts";

export interface Mergeable<State> {
  /** Stored with the state, so that another kind of value is never taken for one. */
  readonly type: string;
  readonly empty: State;
  merge(a: State, b: State): State;
  /** The ids of the writers that the state knows. */
  writersOf(state: State): string[];
  /** What the state says about these writers' changes. The parts of all writers merge to the whole. */
  partOf(state: State, writers: ReadonlySet<string>): State;
  /** Equal states give equal fields. */
  fieldsOf(state: State): Record<string, unknown>;
  /** Null if the fields are malformed. */
  stateOf(fields: Record<string, unknown>): State | null;
}

/** The message shows nothing of the value, so it is safe to log. */
export class StateError extends TypeError {
  override name = "StateError";
}

export function encode<State>(kind: Mergeable<State>, state: State): string {
  return JSON.stringify({ type: kind.type, ...kind.fieldsOf(state) });
}

/** The state as values of at most `bytesMax` each, which merge to the state. The largest is last. */
export function encodeInParts<State>(
  kind: Mergeable<State>,
  state: State,
  bytesMax: number,
): string[] {
  const whole = encode(kind, state);
  const writers = kind.writersOf(state);
  // One writer's part fits, as that writer has stored all of it in one value.
  if (bytesOf(whole) <= bytesMax || writers.length < 2) return [whole];
  return [writers.splice(0, writers.length >> 1), writers]
    .flatMap((half) => encodeInParts(kind, kind.partOf(state, new Set(half)), bytesMax))
    .sort((a, b) => a.length - b.length);
}

export function bytesOf(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** Throws {@link StateError} if the text is no state of this kind. */
export function decode<State>(kind: Mergeable<State>, text: string): State {
  const refusal = (why: string) => new StateError(`a stored value is no ${kind.type}: ${why}`);
  let fields: Record<string, unknown> | null;
  try {
    fields = JSON.parse(text);
  } catch {
    throw refusal("it is not JSON");
  }
  if (fields?.["type"] !== kind.type) throw refusal(`it lacks "type": "${kind.type}"`);
  const state = kind.stateOf(fields);
  if (state === null) throw refusal("its fields are malformed");
  return state;
}

/** Throws {@link StateError} if a sibling is no state of this kind. */
export function mergeSiblings<State>(kind: Mergeable<State>, siblings: readonly Sibling[]): State {
  return siblings.map(({ value }) => decode(kind, new TextDecoder().decode(value)))
    .reduce(kind.merge, kind.empty);
}

/** A number for each writer, which only grows. */
export type Counts = ReadonlyMap<string, number>;

export function mergeCounts(a: Counts, b: Counts): Counts {
  const merged = new Map(a);
  for (const [writer, count] of b) merged.set(writer, Math.max(count, a.get(writer) ?? 0));
  return merged;
}

export function countsOfWriters(counts: Counts, writers: ReadonlySet<string>): Counts {
  return new Map([...counts].filter(([writer]) => writers.has(writer)));
}

/** Maps are stored as sorted pairs and not as objects, where `__proto__` is no ordinary name. */
export function pairsOf<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => a < b ? -1 : 1);
}

/** Null unless `pairs` has distinct names, with values that `read` accepts. */
export function mapOf<T>(
  pairs: unknown,
  read: (value: unknown) => T | null,
): Map<string, T> | null {
  if (!Array.isArray(pairs)) return null;
  const map = new Map<string, T>();
  for (const pair of pairs) {
    if (!Array.isArray(pair) || typeof pair[0] !== "string" || map.has(pair[0])) return null;
    const value = read(pair[1]);
    if (value === null) return null;
    map.set(pair[0], value);
  }
  return map;
}

export function countsOf(pairs: unknown): Counts | null {
  return mapOf(pairs, (n) => typeof n === "number" && Number.isSafeInteger(n) && n > 0 ? n : null);
}
