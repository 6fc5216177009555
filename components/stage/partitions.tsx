/** A layer around the stage: the hash space, turned so that the key is on top. */
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { ownerFill, OwnerPatterns } from "../owner.tsx";
import { turnOf } from "../ring/ring_geometry.ts";
import { RingTracks, trackPath } from "../ring/ring_tracks.tsx";
import { type Span, spanOf, tracksOf } from "../ring/track_geometry.ts";
import { CENTRE, type Layout } from "./layout.ts";

/** The band's inner and outer radius. */
export const BAND = [CENTRE + 2, CENTRE + 40] as const;

/** So few ranges can be counted, and neighbours of one owner are drawn apart. */
const EDGES_MAX = 32;

export function degreesOf(key: string | null): number {
  return key === null ? 0 : -360 * turnOf(positionOf(key));
}

/** `name` is the key. The children are drawn with the hash 0 on top. */
export function Band({ name, children }: { name: string | null; children: ComponentChildren }) {
  return (
    <>
      <g transform={`rotate(${degreesOf(name)} ${CENTRE} ${CENTRE})`}>{children}</g>
      {name !== null && <path class="key-mark" d={`M${CENTRE} 0l-8 22h16Z`} />}
    </>
  );
}

interface PartitionsProps {
  readonly layout: Layout;
  readonly ring: Ring;
  /** The colour and pattern of each node. */
  readonly marks: ReadonlyMap<string, number>;
  readonly name: string | null;
  /** The node whose partitions stand out. */
  readonly selected: string | null;
  readonly marked?: Span | null;
  /** A place on the tracks was chosen, in turns. */
  readonly onSelectTurn?: (turn: number) => void;
  readonly children?: ComponentChildren;
}

/** A track for each replica, and at each node a patch of its colour. */
export function Partitions(props: PartitionsProps) {
  const { layout, ring, marks, name, selected, marked, onSelectTurn, children } = props;
  const markOf = (id: string) => marks.get(id) ?? -1;
  const room = { outer: BAND[1], width: (BAND[1] - BAND[0]) / ring.n, centre: CENTRE };
  const whole = { ...room, width: BAND[1] - BAND[0] };
  // The stage is drawn many times a second, and the ring hardly ever changes.
  const tracks = useMemo(() => (
    <>
      <OwnerPatterns marks={[...marks.values()]} />
      <RingTracks arcs={tracksOf(ring)} markOf={markOf} room={room} selected={selected} />
      {ring.rangeCount <= EDGES_MAX &&
        Array.from(
          ring.ranges,
          (range) => (
            <path key={range} class="range-gap" d={trackPath(spanOf(ring, range), 0, whole)} />
          ),
        )}
    </>
  ), [ring, [...marks].join(), selected]);
  return (
    <g aria-hidden="true">
      <Band name={name}>
        <g class={onSelectTurn && "tracks"} onClick={(event) => onSelectTurn?.(turnUnder(event))}>
          {tracks}
        </g>
        {marked && (
          <path
            class="range-marked"
            d={trackPath(marked, 0, whole)}
          />
        )}
        {children}
      </Band>
      {layout.ids.map((id) => {
        const { x, y } = layout.pointOf(id);
        const [cx, cy] = [x - 0.85 * layout.radius, y - 0.7 * layout.radius];
        return (
          <circle key={id} cx={cx} cy={cy} r={12 * layout.scale} fill={ownerFill(markOf(id))} />
        );
      })}
    </g>
  );
}

/** Where the pointer is on the circle, in turns. */
export function turnUnder(event: MouseEvent & { readonly currentTarget: SVGGElement }): number {
  const toDrawing = event.currentTarget.getScreenCTM()?.inverse();
  const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(toDrawing);
  return (Math.atan2(x - CENTRE, CENTRE - y) / (2 * Math.PI) + 1) % 1;
}
