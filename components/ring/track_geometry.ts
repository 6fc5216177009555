/**
 * Lays out the owners of the ring's ranges on N concentric *tracks*, so that each range has one
 * owner on each track. An owner stays on its track from range to range, so that its data shows as a
 * few long arcs instead of many short ones.
 */
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { turnOf } from "./ring_geometry.ts";

/**
 * The most segments that a track is divided into. A ring with more ranges is sampled, because
 * thinner arcs would be invisible.
 */
const SEGMENTS_MAX = 1_024;

/**
 * A part of the circle, in turns. `toTurn` is always the larger: it exceeds 1 if the span crosses
 * the top.
 */
export interface Span {
  readonly fromTurn: number;
  readonly toTurn: number;
}

/**
 * A segment of the circle with its owners: one range, or one sample of a ring with too many ranges.
 */
interface Segment extends Span {
  readonly owners: readonly NodeId[];
}

/** An arc on one track, which covers adjacent ranges with the same owner. */
interface TrackArc extends Span {
  /** The index of the track. Track 0 is the outermost. */
  readonly track: number;
  readonly owner: NodeId;
}

/** Returns the arcs of all tracks, in clockwise order. */
export function tracksOf(ring: Ring): TrackArc[] {
  const arcs: TrackArc[] = [];
  let open: (TrackArc | null)[] = Array.from({ length: ring.n }, () => null);
  for (const { fromTurn, toTurn, owners } of segmentsOf(ring)) {
    const assigned = assignTracks(owners, open.map((arc) => arc?.owner ?? null));
    open = assigned.map((owner, track) => {
      const before = open[track] ?? null;
      if (before !== null && before.owner === owner) return { ...before, toTurn };
      if (before !== null) arcs.push(before);
      return owner === null ? null : { track, owner, fromTurn, toTurn };
    });
  }
  return [...arcs, ...open.filter((arc) => arc !== null)]
    .toSorted((a, b) => a.fromTurn - b.fromTurn || a.track - b.track);
}

/**
 * Assigns a range's owners to tracks. Owners of the previous range keep their tracks, and the
 * others fill the free tracks in order.
 */
function assignTracks(
  owners: readonly NodeId[],
  before: readonly (NodeId | null)[],
): (NodeId | null)[] {
  const arriving = owners.filter((owner) => !before.includes(owner));
  return before.map((owner) =>
    owner !== null && owners.includes(owner) ? owner : arriving.shift() ?? null
  );
}

function segmentsOf(ring: Ring): Segment[] {
  if (ring.rangeCount > SEGMENTS_MAX) {
    return Array.from({ length: SEGMENTS_MAX }, (_, slot) => {
      const range = ring.rangeAt(positionAt((slot + 0.5) / SEGMENTS_MAX));
      return {
        fromTurn: slot / SEGMENTS_MAX,
        toTurn: (slot + 1) / SEGMENTS_MAX,
        owners: ring.primaries(range),
      };
    });
  }
  return Array.from({ length: ring.rangeCount }, (_, range) => ({
    ...spanOf(ring, range),
    owners: ring.primaries(range),
  }));
}

export function spanOf(ring: Ring, range: number): Span {
  const { start, end } = ring.range(range);
  const fromTurn = turnOf(start);
  const toTurn = turnOf(end);
  return { fromTurn, toTurn: toTurn > fromTurn ? toTurn : toTurn + 1 };
}

export function isWithinSpan(turn: number, { fromTurn, toTurn }: Span): boolean {
  return (turn >= fromTurn && turn < toTurn) || turn + 1 < toTurn;
}

/**
 * Returns a string that identifies an arc, so that an unchanged arc has the same key in two
 * drawings.
 */
export function arcKey({ track, owner, fromTurn, toTurn }: TrackArc): string {
  return `${track} ${owner} ${fromTurn} ${toTurn}`;
}

// Zoom --------------------------------------------------------------------------------------------

/**
 * The part of the ring that is drawn: the whole ring if `factor` is 1, or else the area around
 * `turn`, magnified.
 */
export interface RingZoom {
  readonly factor: number;
  readonly turn: number;
}

export const WHOLE_RING: RingZoom = { factor: 1, turn: 0 };
const FACTOR_MAX = 32;

/**
 * Doubles or halves the zoom factor. A factor of 2 would gain nothing, so the first step is from 1
 * to 4.
 */
export function zoomed({ factor, turn }: RingZoom, isNearer: boolean, place: number): RingZoom {
  if (factor === 1) return isNearer ? { factor: 4, turn: place } : WHOLE_RING;
  const next = isNearer ? Math.min(FACTOR_MAX, factor * 2) : factor / 2;
  return next < 4 ? WHOLE_RING : { factor: next, turn };
}

/** Pans the zoomed view along the ring by about a third of its width. */
export function moved({ factor, turn }: RingZoom, isClockwise: boolean): RingZoom {
  const step = 0.12 / factor;
  return { factor, turn: (turn + (isClockwise ? step : -step) + 1) % 1 };
}

/**
 * Returns the ranges in the zoomed view with their spans, or none if there are too many to label.
 */
export function rangesInView(ring: Ring, { factor, turn }: RingZoom): (Span & { range: number })[] {
  if (factor === 1) return [];
  const half = 0.2 / factor;
  const first = ring.rangeAt(positionAt(turn - half));
  const seen: (Span & { range: number })[] = [];
  for (let step = 0; step < Math.min(ring.rangeCount, NAMED_MAX); step++) {
    const range = (first + step) % ring.rangeCount;
    const span = spanOf(ring, range);
    seen.push({ range, ...span });
    if (isWithinSpan((turn + half + 1) % 1, span)) return seen;
  }
  return ring.rangeCount <= NAMED_MAX ? seen : [];
}

/** The most ranges that are labelled at once. More labels would overlap. */
const NAMED_MAX = 24;

/** Converts turns to a ring position. Only the position's first 52 bits are set. */
export function positionAt(turn: number): string {
  const wrapped = (turn % 1 + 1) % 1;
  return Math.floor(wrapped * 2 ** 52).toString(16).padStart(13, "0").padEnd(32, "0");
}
