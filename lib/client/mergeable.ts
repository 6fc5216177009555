/**
 * A state whose copies can always be merged (a state-based CRDT), and how it is stored. Merging is
 * commutative, associative and idempotent, so siblings may arrive in any order, and more than once.
 */
import type { Sibling } from "./values.ts";

export interface Mergeable<State> {
  /** The type's name. It is stored with the state, so that no other value is mistaken for one. */
  readonly type: string;
  readonly empty: State;
  merge(a: State, b: State): State;
  /** Returns the ids of all writers that appear in the state. */
  writersOf(state: State): string[];
  /**
   * Returns the part of the state that these writers made. All writers' parts merge to the whole.
   */
  partOf(state: State, writers: ReadonlySet<string>): State;
  /** Returns the JSON fields that store a state. Equal states must have equal fields. */
  fieldsOf(state: State): Record<string, unknown>;
  /** Reads a state from its stored JSON fields. Returns null if they are malformed. */
  stateOf(fields: Record<string, unknown>): State | null;
}

/** A stored value is not a valid state. The message reveals no data, so it is safe to log. */
export class StateError extends TypeError {
  override name = "StateError";
}

export function encode<State>(kind: Mergeable<State>, state: State): string {
  return JSON.stringify({ type: kind.type, ...kind.fieldsOf(state) });
}

/**
 * Encodes a state as one or more values of at most `bytesMax` each, which merge to that state. The
 * largest value comes last.
 */
export function encodeInParts<State>(
  kind: Mergeable<State>,
  state: State,
  bytesMax: number,
): string[] {
  const whole = encode(kind, state);
  const writers = kind.writersOf(state);
  // A single writer's part always fits, because that writer once stored it in one value.
  if (bytesOf(whole) <= bytesMax || writers.length < 2) return [whole];
  const middle = Math.floor(writers.length / 2);
  return [writers.slice(0, middle), writers.slice(middle)]
    .flatMap((half) => encodeInParts(kind, kind.partOf(state, new Set(half)), bytesMax))
    .sort((a, b) => a.length - b.length);
}

export function bytesOf(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** Parses a stored state. Throws {@link StateError} if the text is not a state of this kind. */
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

/** Merges the states in all siblings. Throws {@link StateError} if one is not of this kind. */
export function mergeSiblings<State>(kind: Mergeable<State>, siblings: readonly Sibling[]): State {
  return siblings.map(({ value }) => decode(kind, new TextDecoder().decode(value)))
    .reduce(kind.merge, kind.empty);
}

/** A number for each writer id. A writer's number never decreases. */
export type Counts = ReadonlyMap<string, number>;

export function mergeCounts(a: Counts, b: Counts): Counts {
  const merged = new Map(a);
  for (const [writer, count] of b) merged.set(writer, Math.max(count, a.get(writer) ?? 0));
  return merged;
}

export function countsOfWriters(counts: Counts, writers: ReadonlySet<string>): Counts {
  return new Map([...counts].filter(([writer]) => writers.has(writer)));
}

/** Returns a map as sorted pairs for storing. An object would mistreat the name `__proto__`. */
export function pairsOf<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => a < b ? -1 : 1);
}

/** Reads stored pairs into a map. Returns null if a name repeats, or `read` rejects a value. */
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
