/**
 * A magnified part of the ring's tracks, in which each range is labelled with its number and its
 * owners.
 */
import { useMemo } from "preact/hooks";
import { at, SIZE } from "../stage/layout.ts";
import { BAND, radiusOf, Tracks, type TracksProps } from "../stage/partitions.tsx";
import { isWithinSpan, rangesInView, type RingZoom, tracksOf } from "./track_geometry.ts";

export function ZoomedRanges({ zoom, ...tracks }: TracksProps & { readonly zoom: RingZoom }) {
  const { ring } = tracks;
  const arcs = useMemo(() => tracksOf(ring), [ring]);
  const size = SIZE / zoom.factor;
  const letters = Math.min(18 / zoom.factor, 0.7 * (BAND[1] - BAND[0]) / ring.n);
  const { x, y } = at(zoom.turn, radiusOf(0, 1));
  return (
    <svg
      class="plot ring-near"
      viewBox={`${x - size / 2} ${y - size / 2} ${size} ${size}`}
      role="img"
      aria-label={`A part of the ring, ${zoom.factor} times nearer`}
    >
      <Tracks {...tracks} />
      {rangesInView(ring, zoom).map(({ range, fromTurn, toTurn }) => {
        const middle = (fromTurn + toTurn) / 2;
        const from = at(fromTurn, BAND[1] + letters);
        const to = at(fromTurn, BAND[0]);
        return (
          <g key={range} font-size={letters}>
            <path class="range-edge" d={`M${from.x} ${from.y}L${to.x} ${to.y}`} />
            <text class="range-name" {...at(middle, BAND[1] + 1.4 * letters)}>{range}</text>
            {arcs.filter((arc) => isWithinSpan(middle % 1, arc)).map(({ track, owner }) => (
              <text key={track} class="range-name" {...at(middle, radiusOf(track, ring.n))}>
                {owner}
              </text>
            ))}
          </g>
        );
      })}
    </svg>
  );
}
