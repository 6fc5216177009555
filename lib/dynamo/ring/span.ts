/**
 * Spans are the parts of the ring that a listing of keys reads. A listing goes from position zero
 * to the top of the ring, so a span never wraps around.
 */
import type { Position } from "./position.ts";
import type { Ring } from "./ring.ts";

export const ZERO: Position = "0".repeat(32);

/** The positions from `start` up to, but not including, `end`. Null is the top of the ring. */
export interface Span {
  readonly start: Position;
  readonly end: Position | null;
}

export function isBelow(position: Position, end: Span["end"]): boolean {
  return end === null || position < end;
}

export function earlierEnd(one: Span["end"], other: Span["end"]): Span["end"] {
  return one !== null && isBelow(one, other) ? one : other;
}

/** Returns the span from `start` to the end of its range, but at most to the ring's top. */
export function restOfRange(ring: Ring, start: Position): Span {
  const { end } = ring.range(ring.rangeAt(start));
  return { start, end: end > start ? end : null };
}

/**
 * Returns a position above `lower` and not above `upper`, with as many trailing zeros as possible.
 * For 3a17… and 3c52… the result is 3c00…. A listing's page is cut between two keys at such a
 * position. A key's exact position would let anyone who sees the cursor test guesses of that key.
 */
export function positionBetween(lower: Position, upper: Position): Position {
  const differsAt = [...upper].findIndex((digit, i) => digit !== lower[i]);
  return upper.slice(0, differsAt + 1).padEnd(ZERO.length, "0");
}
