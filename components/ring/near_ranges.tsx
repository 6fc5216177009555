/** A part of the hash space from near: a track for each replica, and each range with its owners. */
import { Fragment } from "preact";
import { useMemo } from "preact/hooks";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { OwnerPatterns } from "../owner.tsx";
import { CENTRE, SIZE } from "../stage/layout.ts";
import { turnUnder } from "../stage/partitions.tsx";
import { pointAt } from "./ring_geometry.ts";
import { RingTracks, trackPath, type TrackRoom } from "./ring_tracks.tsx";
import {
  isWithinSpan,
  rangesInView,
  type RingZoom,
  type Span,
  type TrackArc,
  tracksOf,
} from "./track_geometry.ts";

const BAND_OUTER = 268;
const BAND_WIDTH = 72;
const TRACK_WIDTH_MAX = 26;

interface NearRangesProps {
  readonly ring: Ring;
  readonly marks: ReadonlyMap<string, number>;
  readonly zoom: RingZoom;
  readonly selected: string | null;
  readonly marked: Span | null;
  readonly onSelectTurn: (turn: number) => void;
}

export function NearRanges({ ring, marks, zoom, selected, marked, onSelectTurn }: NearRangesProps) {
  const arcs = useMemo(() => tracksOf(ring), [ring]);
  const width = Math.min(TRACK_WIDTH_MAX, BAND_WIDTH / ring.n);
  const room: TrackRoom = { outer: BAND_OUTER, width, centre: CENTRE };
  const size = SIZE / zoom.factor;
  const { x, y } = pointAt(zoom.turn, BAND_OUTER - width * ring.n / 2, CENTRE);
  return (
    <svg
      class="plot ring-near"
      viewBox={`${x - size / 2} ${y - size / 2} ${size} ${size}`}
      role="img"
      aria-label={`A part of the ring, ${zoom.factor} times nearer`}
    >
      <OwnerPatterns marks={[...marks.values()]} />
      <g class="tracks" onClick={(event) => onSelectTurn(turnUnder(event))}>
        <RingTracks
          arcs={arcs}
          markOf={(id) => marks.get(id) ?? -1}
          room={room}
          selected={selected}
        />
      </g>
      {marked && (
        <path class="range-marked" d={trackPath(marked, 0, { ...room, width: width * ring.n })} />
      )}
      <NamedRanges named={rangesInView(ring, zoom)} arcs={arcs} room={room} factor={zoom.factor} />
    </svg>
  );
}

/** Each range with its number, and on each track with its owner. */
function NamedRanges(
  { named, arcs, room, factor }: {
    readonly named: ReturnType<typeof rangesInView>;
    readonly arcs: readonly TrackArc[];
    readonly room: TrackRoom;
    readonly factor: number;
  },
) {
  const size = 15 / factor;
  return (
    <>
      {named.map(({ range, fromTurn, toTurn }) => {
        const middle = (fromTurn + toTurn) / 2;
        const owned = arcs.filter((arc) => isWithinSpan(middle % 1, arc));
        const from = pointAt(fromTurn, room.outer + size, CENTRE);
        const to = pointAt(fromTurn, room.outer - room.width * owned.length, CENTRE);
        const name = pointAt(middle, room.outer + size * 1.4, CENTRE);
        return (
          <Fragment key={range}>
            <path class="range-edge" d={`M${from.x} ${from.y}L${to.x} ${to.y}`} />
            <text class="range-name" x={name.x} y={name.y} font-size={size}>{range}</text>
            {owned.map(({ track, owner }) => {
              const at = pointAt(middle, room.outer - room.width * (track + 0.5), CENTRE);
              return (
                <text key={track} class="range-name" x={at.x} y={at.y} font-size={size}>
                  {owner}
                </text>
              );
            })}
          </Fragment>
        );
      })}
    </>
  );
}
