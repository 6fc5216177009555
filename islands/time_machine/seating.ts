/**
 * Assigns the seats of a run's nodes on the stage. A join adds a seat, and a node that has left
 * keeps its seat.
 */
import { turnOf } from "../../components/ring/ring_geometry.ts";
import type { Scene } from "../../components/stage/scene.ts";
import {
  evenSeats,
  type Seats,
  seatsAnywhere,
  seatsInOrder,
  seatsOnlyOf,
} from "../../components/stage/seats.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Token } from "../../lib/dynamo/ring/ring_state.ts";
import { CART, shoppersOf } from "./client_names.ts";
import type { RunView } from "./protocol.ts";

/** The gap that the key's label needs between two nodes, in turns. */
const KEY_ROOM = 0.12;

export type Seating = Pick<Scene, "seats" | "keyTurn">;

/**
 * Returns the ring position that pictures show at the top, in turns: the cart's if there are
 * shoppers, or else 0.
 */
export function topOf({ scenario }: RunView): number {
  return shoppersOf(scenario).length > 0 ? turnOf(positionOf(CART)) : 0;
}

/**
 * Returns the nodes' seats and the key's position. `present` are the machines that have been
 * started so far.
 */
export function seatingOf(run: RunView, present: readonly string[], key: string | null): Seating {
  const { firstRing: { partitioning, members, tokens }, changes } = run.replication;
  const joins = changes.filter(({ isJoin, member }) => isJoin && present.includes(member));
  if (partitioning !== "random-tokens" || tokens.length !== members.length) {
    const founders = run.processes.filter((id) => members.some((member) => member.id === id));
    const seats = seatsAnywhere(evenSeats(founders), [...startsOf(run), ...present]);
    return { seats: seatsOnlyOf(present, seats), keyTurn: null };
  }

  // Each node has one token, so the nodes are seated in ring order. A joining node starts just
  // before it has a token, and is already drawn in the seat that its token will give it.
  const top = topOf(run);
  const every = [...tokens];
  let seats = evenSeats(ownersFrom(top, every));
  for (const { member, planned } of joins) {
    every.push(...planned.tokens.filter(({ owner }) => owner === member));
    seats = seatsInOrder(seats, ownersFrom(top, every));
  }
  seats = seatsOnlyOf(present, seatsInOrder(seats, [...new Set([...seats.keys(), ...present])]));
  const [next] = key === null ? [] : ownersFrom(turnOf(positionOf(key)), every);
  return { seats, keyTurn: next === undefined ? null : gapBefore(next, seats) };
}

/**
 * Returns the joining nodes in the order in which they start, so that a later one never moves an
 * earlier one.
 */
function startsOf({ scenario }: RunView): string[] {
  return scenario.faults.toSorted((a, b) => a.atMs - b.atMs)
    .flatMap((fault) => fault.kind === "join" ? [fault.node] : []);
}

/** Returns the nodes in the order in which a clockwise walk from `turn` meets their tokens. */
function ownersFrom(turn: number, tokens: readonly Token[]): string[] {
  const distanceTo = ({ position }: Token) => (turnOf(position) - turn + 1) % 1;
  return [
    ...new Set(tokens.toSorted((a, b) => distanceTo(a) - distanceTo(b)).map(({ owner }) => owner)),
  ];
}

/**
 * Returns the middle of the gap before the node's seat, or null if the key's label would not fit
 * there.
 */
function gapBefore(id: string, seats: Seats): number | null {
  const ids = [...seats.keys()];
  const last = seats.get(ids[ids.indexOf(id) - 1] ?? "");
  const own = seats.get(id) ?? 0;
  if (last === undefined) return 0;
  return own - last < KEY_ROOM ? null : (last + own) / 2;
}
