/**
 * The replicas of the ring's ranges as concentric tracks: as many as there are replicas, and in each
 * place of the circle one owner on each. An owner stays on its track from range to range, so that what
 * it holds is a few long arcs instead of many short ones.
 */
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { turnOf } from "./ring_geometry.ts";

/** The maximum number of places. A ring of more ranges is sampled: thinner arcs would not be visible. */
const PLACES_MAX = 1_024;

/** A part of the circle, in turns. `toTurn` is larger, also where the part lies over the top. */
export interface Span {
  readonly fromTurn: number;
  readonly toTurn: number;
}

/** One range, or one sample of many. */
interface Place extends Span {
  readonly owners: readonly NodeId[];
}

/** Neighbouring ranges with one owner on one track. */
interface TrackArc extends Span {
  /** 0 is the outermost. */
  readonly track: number;
  readonly owner: NodeId;
}

/** The arcs of all tracks, in ring order. */
export function tracksOf(ring: Ring): TrackArc[] {
  const arcs: TrackArc[] = [];
  let open: (TrackArc | null)[] = Array.from({ length: ring.n }, () => null);
  for (const { fromTurn, toTurn, owners } of placesOf(ring)) {
    const seated = seat(owners, open.map((arc) => arc?.owner ?? null));
    open = seated.map((owner, track) => {
      const before = open[track] ?? null;
      if (before !== null && before.owner === owner) return { ...before, toTurn };
      if (before !== null) arcs.push(before);
      return owner === null ? null : { track, owner, fromTurn, toTurn };
    });
  }
  return [...arcs, ...open.filter((arc) => arc !== null)]
    .toSorted((a, b) => a.fromTurn - b.fromTurn || a.track - b.track);
}

/** The owners on their tracks: who was there before stays, the others take the free ones in order. */
function seat(
  owners: readonly NodeId[],
  before: readonly (NodeId | null)[],
): (NodeId | null)[] {
  const arriving = owners.filter((owner) => !before.includes(owner));
  return before.map((owner) =>
    owner !== null && owners.includes(owner) ? owner : arriving.shift() ?? null
  );
}

function placesOf(ring: Ring): Place[] {
  if (ring.rangeCount > PLACES_MAX) {
    return Array.from({ length: PLACES_MAX }, (_, slot) => {
      const range = ring.rangeAt(positionAt((slot + 0.5) / PLACES_MAX));
      return {
        fromTurn: slot / PLACES_MAX,
        toTurn: (slot + 1) / PLACES_MAX,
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

/** Names an arc: two drawings of a ring have the same arc where nothing has changed. */
export function arcKey({ track, owner, fromTurn, toTurn }: TrackArc): string {
  return `${track} ${owner} ${fromTurn} ${toTurn}`;
}

// Zoom --------------------------------------------------------------------------------------------

/** The part of the ring that is drawn: everything at 1, the surroundings of a place above. */
export interface RingZoom {
  readonly factor: number;
  readonly turn: number;
}

export const WHOLE_RING: RingZoom = { factor: 1, turn: 0 };
const FACTOR_MAX = 32;

/** Twice as near, or half. At 2 nothing would be gained, so the first step is 4. */
export function zoomed({ factor, turn }: RingZoom, isNearer: boolean, place: number): RingZoom {
  if (factor === 1) return isNearer ? { factor: 4, turn: place } : WHOLE_RING;
  const next = isNearer ? Math.min(FACTOR_MAX, factor * 2) : factor / 2;
  return next < 4 ? WHOLE_RING : { factor: next, turn };
}

/** Along the ring, by a third of what is seen. */
export function moved({ factor, turn }: RingZoom, isClockwise: boolean): RingZoom {
  const step = 0.12 / factor;
  return { factor, turn: (turn + (isClockwise ? step : -step) + 1) % 1 };
}

/** The ranges that are seen, with their spans; none if they would be too many to name. */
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

/** More names at once would lie over each other. */
const NAMED_MAX = 24;

/** The beginning of the position at this place of the circle, in turns. */
export function positionAt(turn: number): string {
  const wrapped = (turn % 1 + 1) % 1;
  return Math.floor(wrapped * 2 ** 52).toString(16).padStart(13, "0").padEnd(32, "0");
}
