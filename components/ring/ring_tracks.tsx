/**
 * The tracks of a ring, one for each replica: around the stage, and from near. The page
 * needs an `OwnerPatterns` with the same marks.
 */
import { useMemo, useRef } from "preact/hooks";
import { bandPath } from "./ring_geometry.ts";
import { arcKey, type Span, type TrackArc } from "./track_geometry.ts";
import { ownerFill } from "../owner.tsx";

export interface TrackRoom {
  readonly outer: number;
  readonly width: number;
  readonly centre: number;
}

const GAP = 2;

interface RingTracksProps {
  readonly arcs: readonly TrackArc[];
  /** The mark of each node; -1 of one that is not a member any more. */
  readonly markOf: (id: string) => number;
  readonly room: TrackRoom;
  /** The node whose arcs stand out; null if all are equal. */
  readonly selected: string | null;
}

/** Arcs that the ring did not have a moment ago appear slowly, so that the eye finds the change. */
export function RingTracks({ arcs, markOf, room, selected }: RingTracksProps) {
  const shown = useRef<ReadonlySet<string> | null>(null);
  const changed = useMemo(() => {
    const keys = new Set(arcs.map(arcKey));
    const before = shown.current ?? keys;
    shown.current = keys;
    return new Set([...keys].filter((key) => !before.has(key)));
  }, [arcs]);
  return (
    <g class={selected !== null ? "tracks-dimmed" : ""} aria-hidden="true">
      {arcs.map((arc) => {
        const key = arcKey(arc);
        const lit = arc.owner === selected ? "arc-lit" : "";
        return (
          <path
            key={key}
            class={`arc ${lit} ${changed.has(key) ? "arc-new" : ""}`}
            d={trackPath(arc, arc.track, room)}
            fill={ownerFill(markOf(arc.owner))}
          />
        );
      })}
    </g>
  );
}

export function trackPath(span: Span, track: number, { outer, width, centre }: TrackRoom): string {
  const edge = outer - track * width;
  return bandPath(span, edge - width + GAP, edge, centre);
}
