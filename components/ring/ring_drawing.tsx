/**
 * The ring: hash space outside with a track for each replica, nodes inside. What the selected node
 * holds is highlighted. The preference list of a key is numbered, and lines lead to its replicas.
 */
import { Fragment } from "preact";
import type { FaultOrder } from "../../contract/api.ts";
import { plural, shorten, wordFor } from "../../lib/text/format.ts";
import {
  type KeyOnRing,
  nodeTurns,
  type Point,
  pointAt,
  type RankedNode,
  type RingNode,
} from "./ring_geometry.ts";
import {
  isWithinSpan,
  linesFrom,
  type RingZoom,
  type Span,
  type TrackArc,
} from "./track_geometry.ts";
import { type HeldHints, hintLabel, isDown } from "./ring_words.ts";
import { ownerClass, ownerFill, OwnerPatterns } from "../owner.tsx";
import { DiskFaults, LinkFaults } from "./ring_faults.tsx";
import { HintMarks } from "./ring_hints.tsx";
import { RingTracks, trackPath, type TrackRoom } from "./ring_tracks.tsx";

export const SIZE = 600;
const CENTRE = SIZE / 2;
const BAND_OUTER = 268;
const BAND_WIDTH = 72;
const TRACK_WIDTH_MAX = 26;
const NODES_RADIUS = 138;
const NODE_RADIUS_MAX = 36;
const QUARTERS = ["0", "¼", "½", "¾"];

/** A range that is drawn by itself. */
interface NamedRange extends Span {
  readonly range: number;
}

/** A range that a planned change gives to a node. */
export interface GhostArc extends Span {
  readonly to: string;
}

interface RingDrawingProps {
  readonly arcs: readonly TrackArc[];
  readonly nodes: readonly RingNode[];
  readonly n: number;
  readonly partitions: number;
  readonly selected: string | null;
  readonly place: KeyOnRing | null;
  /** The key's range. */
  readonly placeSpan: Span | null;
  /** The selected range. */
  readonly marked: Span | null;
  readonly ghosts: readonly GhostArc[];
  readonly faults: readonly FaultOrder[];
  readonly hints?: HeldHints;
  readonly zoom: RingZoom;
  /** The ranges that are named, when the drawing shows a part of the ring. */
  readonly named: readonly NamedRange[];
  readonly onSelect?: ((id: string) => void) | undefined;
  /** A place on the tracks was chosen, in turns. */
  readonly onSelectTurn?: ((turn: number) => void) | undefined;
}

export function RingDrawing(props: RingDrawingProps) {
  const { arcs, nodes, selected, place, placeSpan, zoom, hints = [] } = props;
  const marks = new Map(nodes.map((node) => [node.id, node.mark]));
  const markOf = (id: string) => marks.get(id) ?? -1;
  /** A node that only joins with the plan. */
  const newcomer = Math.max(-1, ...marks.values()) + 1;
  const turns = nodeTurns(nodes.map((node) => node.id));
  const pointOf = (id: string) => pointAt(turns.get(id) ?? 0, NODES_RADIUS, CENTRE);
  const radius = discRadius(nodes.length);
  const faulty = { faults: props.faults, discs: discPoints(nodes.map(({ id }) => id)), radius };
  const ranked = (id: string) => place?.preferenceList.find((entry) => entry.id === id) ?? null;
  const room: TrackRoom = {
    outer: BAND_OUTER,
    width: trackWidth(props.n),
    centre: CENTRE,
  };
  const inner = room.outer - room.width * props.n;
  const view = viewOf(zoom, props.n);
  return (
    <svg
      class={`plot ring ${zoom.factor > 1 ? "ring-near" : ""}`}
      viewBox={`${view.x} ${view.y} ${view.size} ${view.size}`}
      role="group"
      aria-label={`The ring: ${plural(props.partitions, "partition")} on ${
        plural(nodes.length, "node")
      }`}
    >
      <OwnerPatterns marks={nodes.map((node) => node.mark)} />
      <g
        class="tracks"
        onClick={(event) => {
          const turn = turnUnder(event);
          if (turn !== null) props.onSelectTurn?.(turn);
        }}
      >
        <RingTracks
          arcs={arcs}
          markOf={markOf}
          room={room}
          selected={place === null ? selected : null}
          isDimmed={place !== null}
        />
      </g>
      <g aria-hidden="true">
        {props.ghosts.map((ghost) => (
          <path
            key={`${ghost.to} ${ghost.fromTurn}`}
            class={`ghost ${ownerClass(marks.get(ghost.to) ?? newcomer)}`}
            d={trackPath(ghost, 0, { outer: BAND_OUTER + 12, width: 12, centre: CENTRE })}
          />
        ))}
        {props.marked !== null && (
          <path
            class="range-marked"
            d={trackPath(props.marked, 0, { ...room, width: room.width * props.n })}
          />
        )}
        {zoom.factor === 1 && <Quarters hidden={place?.turn ?? null} />}
        {place !== null && placeSpan !== null && (
          <KeyOnTracks
            turn={place.turn}
            span={placeSpan}
            arcs={arcs}
            markOf={markOf}
            room={room}
          />
        )}
        {zoom.factor > 1 && (
          <NamedRanges named={props.named} arcs={arcs} room={room} factor={zoom.factor} />
        )}
        {place !== null && <KeyMark turn={place.turn} factor={zoom.factor} />}
        {place !== null && (
          <KeyLines
            place={place}
            markOf={markOf}
            turnOf={(id) => turns.get(id)}
            down={nodes.filter(isDown).map(({ id }) => id)}
            from={inner}
            to={NODES_RADIUS + radius}
          />
        )}
        <LinkFaults {...faulty} />
        <Middle place={place} n={props.n} partitions={props.partitions} />
      </g>
      {nodes.map((node) => (
        <NodeDisc
          key={node.id}
          node={node}
          index={node.mark}
          at={pointOf(node.id)}
          radius={radius}
          selected={selected === node.id}
          ranked={ranked(node.id)}
          hints={hintLabel(hints, node.id)}
          onSelect={props.onSelect}
        />
      ))}
      <g class="badges" aria-hidden="true">
        <DiskFaults {...faulty} />
        <HintMarks hints={hints} discs={faulty.discs} radius={radius} />
        {nodes.map((node) => (
          <NodeBadges
            key={node.id}
            node={node}
            at={pointOf(node.id)}
            radius={radius}
            ranked={ranked(node.id)}
          />
        ))}
      </g>
    </svg>
  );
}

/** Where the discs of the nodes are. */
export function discPoints(ids: readonly string[]): Map<string, Point> {
  return new Map(
    [...nodeTurns(ids)].map(([id, turn]) => [id, pointAt(turn, NODES_RADIUS, CENTRE)]),
  );
}

export function discRadius(nodes: number): number {
  return Math.min(NODE_RADIUS_MAX, 350 / nodes);
}

/** Where the pointer is on the circle, in turns; null if the drawing has no place on the screen. */
function turnUnder(event: MouseEvent & { readonly currentTarget: SVGGElement }): number | null {
  const toDrawing = event.currentTarget.getScreenCTM()?.inverse();
  if (toDrawing === undefined) return null;
  const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(toDrawing);
  return (Math.atan2(x - CENTRE, CENTRE - y) / (2 * Math.PI) + 1) % 1;
}

/** The square of the drawing that is seen. */
export function viewOf({ factor, turn }: RingZoom, n: number): Point & { readonly size: number } {
  if (factor === 1) return { x: 0, y: 0, size: SIZE };
  const size = SIZE / factor;
  const { x, y } = pointAt(turn, BAND_OUTER - trackWidth(n) * n / 2, CENTRE);
  return { x: x - size / 2, y: y - size / 2, size };
}

function trackWidth(n: number): number {
  return Math.min(TRACK_WIDTH_MAX, BAND_WIDTH / n);
}

/** Each range with its number, and on each track with its owner. */
function NamedRanges(
  { named, arcs, room, factor }: {
    readonly named: readonly NamedRange[];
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

/** The key's range on all tracks. */
function KeyOnTracks(
  { turn, span, arcs, markOf, room }: {
    readonly turn: number;
    readonly span: Span;
    readonly arcs: readonly TrackArc[];
    readonly markOf: (id: string) => number;
    readonly room: TrackRoom;
  },
) {
  return (
    <>
      {arcs.filter((arc) => isWithinSpan(turn, arc)).map(({ owner, track }) => (
        <path
          key={owner}
          class="arc"
          d={trackPath(span, track, room)}
          fill={ownerFill(markOf(owner))}
        />
      ))}
    </>
  );
}

/** A triangle that points to the key's position, outside the ranges' names. */
function KeyMark({ turn, factor }: { readonly turn: number; readonly factor: number }) {
  const near = BAND_OUTER + (factor === 1 ? 2 : 34 / factor);
  const width = 0.008 / factor;
  const corners = [
    pointAt(turn, near, CENTRE),
    pointAt(turn - width, near + 18 / factor, CENTRE),
    pointAt(turn + width, near + 18 / factor, CENTRE),
  ];
  return <path class="key-mark" d={`M${corners.map(({ x, y }) => `${x} ${y}`).join("L")}Z`} />;
}

function KeyLines(
  { place, markOf, turnOf, down, from, to }: {
    readonly place: KeyOnRing;
    readonly markOf: (id: string) => number;
    readonly turnOf: (id: string) => number | undefined;
    readonly down: readonly string[];
    readonly from: number;
    readonly to: number;
  },
) {
  const ends = place.preferenceList.flatMap(({ id, primary }) => {
    const turn = turnOf(id);
    return primary && turn !== undefined ? [{ id, turn }] : [];
  });
  const lines = linesFrom(place.turn, ends, { from, lane: from - 6, to, centre: CENTRE });
  return (
    <>
      {[...lines].map(([id, path]) => (
        <path
          key={id}
          class={`walk ${ownerClass(Math.max(0, markOf(id)))} ${
            down.includes(id) ? "walk-down" : ""
          }`}
          d={path}
        />
      ))}
    </>
  );
}

/** The axis: shares of the hash space, from 0 to 2^128, clockwise. */
function Quarters({ hidden }: { readonly hidden: number | null }) {
  return (
    <>
      {QUARTERS.map((label, i) => {
        // Too close to the key's mark.
        const distance = hidden === null ? 0.5 : Math.abs(hidden - i / 4);
        if (Math.min(distance, 1 - distance) < 0.03) return null;
        const from = pointAt(i / 4, BAND_OUTER + 3, CENTRE);
        const to = pointAt(i / 4, BAND_OUTER + 10, CENTRE);
        const text = pointAt(i / 4, BAND_OUTER + 21, CENTRE);
        return (
          <Fragment key={label}>
            <line class="axis" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
            <text class="axis-text" x={text.x} y={text.y}>{label}</text>
          </Fragment>
        );
      })}
    </>
  );
}

function Middle(
  { place, n, partitions }: {
    readonly place: KeyOnRing | null;
    readonly n: number;
    readonly partitions: number;
  },
) {
  const [big, small, smaller] = place === null
    ? [String(partitions), wordFor(partitions, "partition"), `${n} replicas per key`]
    : [shorten(place.key, 11), `${place.position.slice(0, 8)}…`, `partition ${place.partition}`];
  return (
    <>
      <text class="middle-big" x={CENTRE} y={CENTRE - 10}>{big}</text>
      <text class="middle-small" x={CENTRE} y={CENTRE + 18}>{small}</text>
      <text class="middle-small" x={CENTRE} y={CENTRE + 42}>{smaller}</text>
    </>
  );
}

function NodeDisc(
  { node, index, at, radius, selected, ranked, hints, onSelect }: {
    readonly node: RingNode;
    readonly index: number;
    readonly at: Point;
    readonly radius: number;
    readonly selected: boolean;
    readonly ranked: RankedNode | null;
    readonly hints: string | null;
    readonly onSelect?: ((id: string) => void) | undefined;
  },
) {
  const rank = ranked === null ? "" : `, number ${ranked.rank} of the key’s preference list`;
  const select = () => onSelect?.(node.id);
  return (
    <g
      class={`ring-node ${ownerClass(index)} is-${node.state} ${selected ? "is-selected" : ""}`}
      role="button"
      // In lower case: SVG attributes are case-sensitive, and "tabIndex" is not one.
      tabindex={0}
      aria-pressed={selected}
      aria-label={`${node.id}, ${node.state}${rank}${hints === null ? "" : `, keeps ${hints}`}`}
      onClick={select}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        select();
      }}
    >
      <circle class="disc" cx={at.x} cy={at.y} r={radius} />
      <text
        class={`disc-id ${node.id.length > 4 ? "disc-id-long" : ""}`}
        x={at.x}
        y={node.state === "running" ? at.y : at.y - 8}
      >
        {node.id}
      </text>
    </g>
  );
}

/** The node's state and rank beside its disc. The disc's label has the same information. */
function NodeBadges(
  { node, at, radius, ranked }: {
    readonly node: RingNode;
    readonly at: Point;
    readonly radius: number;
    readonly ranked: RankedNode | null;
  },
) {
  const corner = { x: at.x + radius * 0.8, y: at.y - radius * 0.8 };
  return (
    <g class={`is-${node.state}`}>
      {node.state !== "running" && (
        <text class="disc-state" x={at.x} y={at.y + 11}>
          {node.state === "unreachable" ? "no reply" : node.state}
        </text>
      )}
      {ranked !== null && (
        <g class={ranked.primary ? "rank rank-primary" : "rank"}>
          <circle cx={corner.x} cy={corner.y} r="12" />
          <text x={corner.x} y={corner.y}>{ranked.rank}</text>
        </g>
      )}
    </g>
  );
}
