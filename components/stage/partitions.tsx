/** Draws the hash space as a band around the stage, rotated so that the key is at the top. */
import type { ComponentChildren } from "preact";
import { useMemo, useRef } from "preact/hooks";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { ownerFill, OwnerPatterns } from "../owner.tsx";
import { bandPath, turnOf } from "../ring/ring_geometry.ts";
import { arcKey, type Span, spanOf, tracksOf } from "../ring/track_geometry.ts";
import { CENTRE, type Layout } from "./layout.ts";

/** The band's inner and outer radius. */
export const BAND = [CENTRE + 2, CENTRE + 40] as const;

/**
 * Up to this many ranges, a gap is drawn between adjacent ranges, so that the user can count them.
 */
const EDGES_MAX = 32;
const GAP = 2;

export function degreesOf(key: string | null): number {
  return key === null ? 0 : -360 * turnOf(positionOf(key));
}

/**
 * Rotates its children, which are drawn with hash 0 at the top, so that the key `name` is at the
 * top.
 */
export function Band({ name, children }: { name: string | null; children: ComponentChildren }) {
  return (
    <>
      <g transform={`rotate(${degreesOf(name)} ${CENTRE} ${CENTRE})`}>{children}</g>
      {name !== null && <path class="key-mark" d={`M${CENTRE} 0l-8 22h16Z`} />}
    </>
  );
}

export interface TracksProps {
  readonly ring: Ring;
  /** The index of each node's colour and pattern, by node id. */
  readonly marks: ReadonlyMap<string, number>;
  /** The node whose partitions are highlighted, or null. */
  readonly selected: string | null;
  readonly marked: Span | null;
  /** Is called when the user clicks the tracks, with the position of the click in turns. */
  readonly onSelectTurn?: (turn: number) => void;
}

interface PartitionsProps extends TracksProps {
  readonly layout: Layout;
  readonly name: string | null;
  readonly children?: ComponentChildren;
}

/** Draws the tracks of owners, and around each node a rim in its colour and pattern. */
export function Partitions({ layout, name, children, ...tracks }: PartitionsProps) {
  return (
    <g aria-hidden="true">
      <Band name={name}>
        <Tracks {...tracks} />
        {children}
      </Band>
      {layout.ids.map((id) => {
        const { x, y } = layout.pointOf(id);
        const width = 11 * layout.scaleOf(id);
        return (
          <circle
            key={id}
            cx={x}
            cy={y}
            r={layout.radiusOf(id) + 0.7 * width}
            fill="none"
            stroke={ownerFill(tracks.marks.get(id) ?? -1)}
            stroke-width={width}
          />
        );
      })}
    </g>
  );
}

/**
 * Returns the radius of a track's centre line, in a band of `count` tracks. Track 0 is the
 * outermost.
 */
export function radiusOf(track: number, count: number): number {
  return BAND[1] - (track + 0.5) * (BAND[1] - BAND[0]) / count;
}

/**
 * Draws one track for each of the N copies. New arcs fade in, so that a change of owners is easy to
 * see.
 */
export function Tracks({ ring, marks, selected, marked, onSelectTurn }: TracksProps) {
  const shown = useRef<ReadonlySet<string> | null>(null);
  const arcs = useMemo(() => {
    const all = tracksOf(ring).map((arc) => ({ ...arc, key: arcKey(arc) }));
    const before = shown.current;
    shown.current = new Set(all.map(({ key }) => key));
    return all.map((arc) => ({ ...arc, isNew: before?.has(arc.key) === false }));
  }, [ring]);
  const half = ((BAND[1] - BAND[0]) / ring.n - GAP) / 2;
  // The tracks are memoised, because the stage is redrawn many times a second and the ring rarely
  // changes.
  const tracks = useMemo(() => (
    <g class={selected !== null ? "tracks-dimmed" : ""}>
      <OwnerPatterns marks={[...marks.values()]} />
      {arcs.map((arc) => {
        const radius = radiusOf(arc.track, ring.n);
        return (
          <path
            key={arc.key}
            class={`arc ${arc.owner === selected ? "arc-lit" : ""} ${arc.isNew ? "arc-new" : ""}`}
            d={bandPath(arc, radius - half, radius + half, CENTRE)}
            fill={ownerFill(marks.get(arc.owner) ?? -1)}
          />
        );
      })}
      {ring.rangeCount <= EDGES_MAX &&
        [...ring.ranges].map((range) => (
          <path key={range} class="range-gap" d={bandPath(spanOf(ring, range), ...BAND, CENTRE)} />
        ))}
    </g>
  ), [arcs, [...marks].join(), selected]);
  return (
    <g class={onSelectTurn && "tracks"} onClick={(event) => onSelectTurn?.(turnUnder(event))}>
      {tracks}
      {marked && <path class="range-marked" d={bandPath(marked, ...BAND, CENTRE)} />}
    </g>
  );
}

/** Returns the pointer's angle around the centre of the stage, in turns. */
function turnUnder(event: MouseEvent & { readonly currentTarget: SVGGElement }): number {
  const toDrawing = event.currentTarget.getScreenCTM()?.inverse();
  const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(toDrawing);
  return (Math.atan2(x - CENTRE, CENTRE - y) / (2 * Math.PI) + 1) % 1;
}
