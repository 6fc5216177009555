/**
 * Draws the hash space as a ring, with a labelled disc for the node at each token (SOSP 2007,
 * Figure 2).
 */
import { ownerClass, ownerFill, OwnerPatterns } from "../../components/owner.tsx";
import { bandPath, type Point, pointAt, turnOf } from "../../components/ring/ring_geometry.ts";
import { spanOf } from "../../components/ring/track_geometry.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Token } from "../../lib/dynamo/ring/ring_state.ts";
import { CENTRE, Disc, span } from "./parts.tsx";

/** The most tokens that get a disc. More discs would overlap. */
export const DISCS_MAX = 24;
const DISC_ROOM = 35;

/** Builds a ring from these tokens, in which a key belongs to the first `n` nodes clockwise. */
export function ringOfTokens(unsorted: readonly Token[], n: number = 1): Ring {
  const tokens = unsorted.toSorted((a, b) => turnOf(a.position) - turnOf(b.position));
  const members = [...new Set(tokens.map(({ owner }) => owner))].map((id) => ({ id, weight: 1 }));
  return new Ring({ partitioning: "random-tokens", partitions: 0, tokens, members }, n);
}

/** The centre of each token's disc in the drawing, by the token's position on the ring. */
type Discs = ReadonlyMap<string, Point>;

/**
 * Places each token's disc at the nearest free spot, beside the token or further inwards. Earlier
 * tokens are placed first, so a joining node moves no other disc. `top` is the turn of the ring
 * that is drawn at the top.
 */
export function discsOf(tokens: readonly Token[], radius: number, top: number = 0): Discs {
  const discs = new Map<string, Point>();
  const distance = (a: Point, b: Point) => Math.hypot(a.x - b.x, a.y - b.y);
  const isFree = (place: Point) =>
    [...discs.values()].every((disc) => distance(disc, place) >= DISC_ROOM);
  for (const { position } of tokens) {
    const turn = turnOf(position) - top;
    const best = pointAt(turn, radius, CENTRE);
    const places = span(0, 2).flatMap((lane) =>
      span(-16, 16).map((step) => pointAt(turn + step / 200, radius - lane * DISC_ROOM, CENTRE))
    ).toSorted((a, b) => distance(a, best) - distance(b, best));
    discs.set(position, places.find(isFree) ?? best);
  }
  return discs;
}

interface TokenRingProps {
  readonly ring: Ring;
  /** The ids of the nodes. A node's index in this list selects its colour. */
  readonly ids: readonly string[];
  readonly radius: number;
  readonly down?: readonly string[];
  readonly top?: number;
  /**
   * Where to draw the discs. By default they are drawn on the ring, or not at all if there are too
   * many.
   */
  readonly discs?: Discs;
}

/**
 * Draws each range in the colour and pattern of the token that ends it, and a line from each token
 * to its disc.
 */
export function TokenRing({ ring, ids, radius, down = [], top = 0, discs }: TokenRingProps) {
  const tokens = ring.state.tokens.toSorted((a, b) => ids.indexOf(a.owner) - ids.indexOf(b.owner));
  const places = discs ?? discsOf(tokens.length <= DISCS_MAX ? tokens : [], radius, top);
  const drawn = tokens.filter(({ position }) => places.has(position));
  const arcs = (id: string) =>
    ring.rangesOf(id).map((range) => bandPath(spanOf(ring, range), radius - 6, radius + 6, CENTRE));
  return (
    <>
      <OwnerPatterns marks={[...ids.keys()]} />
      <g transform={`rotate(${-360 * top} ${CENTRE} ${CENTRE})`}>
        {ids.map((id, i) => <path key={id} fill={ownerFill(i)} d={arcs(id).join("")} />)}
      </g>
      {drawn.map(({ position, owner }) => {
        const token = pointAt(turnOf(position) - top, radius, CENTRE);
        const disc = places.get(position);
        return (
          <g key={position} class={`picture-token ${ownerClass(ids.indexOf(owner))}`}>
            <line x1={token.x} y1={token.y} x2={disc?.x} y2={disc?.y} />
            <circle cx={token.x} cy={token.y} r="7" />
          </g>
        );
      })}
      {drawn.map(({ position, owner }) => (
        <Disc
          key={position}
          {...places.get(position) as Point}
          id={owner}
          mark={ids.indexOf(owner)}
          isDown={down.includes(owner)}
        />
      ))}
    </>
  );
}

interface KeyProps extends Point {
  readonly name: string;
  /** The index of the colour of the key's node. */
  readonly mark: number;
  readonly fill: "plain" | "tinted" | "filled";
}

export function Key({ x, y, name, mark, fill }: KeyProps) {
  return (
    <g class={`picture-item ${ownerClass(mark)} is-${fill}`}>
      <circle cx={x} cy={y} r="12.5" />
      <text x={x} y={y} font-size={name.length > 2 ? 11.5 : 14}>{name.slice(0, 4)}</text>
    </g>
  );
}
