/**
 * The geometry of the ring's drawing. Angles are measured in *turns*, from 0 to 1 clockwise from
 * the top, which correspond to the hash values from 0 to 2^128.
 */
import { type Position, positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeState } from "../../contract/api.ts";

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** A node in a key's preference list. */
interface RankedNode {
  readonly id: NodeId;
  readonly primary: boolean;
}

export interface KeyOnRing {
  readonly key: string;
  readonly position: Position;
  readonly partition: number;
  readonly preferenceList: readonly RankedNode[];
}

/**
 * Converts a ring position to turns, from 0 to 1. It uses the first 52 bits, which is enough for a
 * drawing.
 */
export function turnOf(position: Position): number {
  return parseInt(position.slice(0, 13), 16) / 2 ** 52;
}

function ownerOf(ring: Ring, range: number): NodeId {
  return ring.primaries(range)[0] ?? "";
}

/**
 * Returns for each node the share of the ring (0 to 1) and the number of ranges of which it is the
 * first owner.
 */
export function sharesOf(ring: Ring): Map<NodeId, { share: number; ranges: number }> {
  const shares = new Map(
    ring.state.members.map((member) => [member.id, { share: 0, ranges: 0 }]),
  );
  for (let index = 0; index < ring.rangeCount; index++) {
    const entry = shares.get(ownerOf(ring, index));
    if (entry === undefined) continue;
    entry.share += ring.shareOf(index);
    entry.ranges++;
  }
  return shares;
}

/** A node as the drawing of the ring shows it. */
export interface RingNode {
  readonly id: NodeId;
  /**
   * The node's state. `elsewhere` means that the ring lists this member but the dashboard's list of
   * nodes does not, so its state is unknown.
   */
  readonly state: NodeState | "elsewhere";
  /** The index of the node's colour and pattern. */
  readonly mark: number;
}

/**
 * Returns `nodes`, followed by the ring's other members, which get the state `elsewhere` and unused
 * marks.
 */
export function nodesOnRing(ring: Ring, nodes: readonly RingNode[]): RingNode[] {
  const others = ring.state.members.map(({ id }) => id)
    .filter((id) => nodes.every((node) => node.id !== id));
  const unused = Math.max(-1, ...nodes.map(({ mark }) => mark)) + 1;
  return [
    ...nodes,
    ...others.map((id, i) => ({ id, state: "elsewhere" as const, mark: unused + i })),
  ];
}

/** Computes a key's position and preference list in the page, without asking a node. */
export function placeOf(ring: Ring, key: string): KeyOnRing {
  const position = positionOf(key);
  const partition = ring.rangeAt(position);
  const primaries = ring.primaries(partition);
  const preferenceList = ring.preferenceList(partition).map((id) => ({
    id,
    primary: primaries.includes(id),
  }));
  return { key, position, partition, preferenceList };
}

export function pointAt(turn: number, radius: number, centre: number): Point {
  const angle = turn * 2 * Math.PI;
  return {
    x: round(centre + radius * Math.sin(angle)),
    y: round(centre - radius * Math.cos(angle)),
  };
}

/** Returns the SVG path of the segment of a ring between the radii `inner` and `outer`. */
export function bandPath(
  arc: { readonly fromTurn: number; readonly toTurn: number },
  inner: number,
  outer: number,
  centre: number,
): string {
  // SVG does not draw an arc with equal ends, so a full turn stops slightly short.
  const toTurn = Math.min(arc.toTurn, arc.fromTurn + 0.99999);
  const large = toTurn - arc.fromTurn > 0.5 ? 1 : 0;
  const a = pointAt(arc.fromTurn, outer, centre);
  const b = pointAt(toTurn, outer, centre);
  const c = pointAt(toTurn, inner, centre);
  const d = pointAt(arc.fromTurn, inner, centre);
  return `M${a.x} ${a.y}A${outer} ${outer} 0 ${large} 1 ${b.x} ${b.y}` +
    `L${c.x} ${c.y}A${inner} ${inner} 0 ${large} 0 ${d.x} ${d.y}Z`;
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}
