/** Parts of the ring as a listing meets them. It goes from zero to the top, so a span never wraps. */
import type { Position } from "./position.ts";
import type { Ring } from "./ring.ts";

export const ZERO: Position = "0".repeat(32);

/** From `start` up to `end`, which is not included. An end of null is the top of the ring. */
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

/** From the position to the end of its range. */
export function restOfRange(ring: Ring, start: Position): Span {
  const { end } = ring.range(ring.rangeAt(start));
  return { start, end: end > start ? end : null };
}

/**
 * The roundest position that is above `lower` and not above `upper`: between 3a17… and 3c52… it is 3c00….
 * A page ends there and not at a key's own position, which would let the holder of a cursor test guesses
 * of that key.
 */
export function positionBetween(lower: Position, upper: Position): Position {
  const differsAt = [...upper].findIndex((digit, i) => digit !== lower[i]);
  return upper.slice(0, differsAt + 1).padEnd(ZERO.length, "0");
}
