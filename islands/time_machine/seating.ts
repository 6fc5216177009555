/** The seats of a run's nodes. A join adds one, and a node that has left keeps its own. */
import { evenSeats, type Seats, seatsAfter } from "../../components/stage/seats.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import type { Frame } from "../../lib/simulation/time_machine/frame.ts";
import type { RunView } from "./protocol.ts";

export function seatsOf(
  { replication, processes }: RunView,
  frame: Frame,
  key: string | null,
): Seats {
  const present = frame.nodes.filter(({ state }) => state !== "spare").map(({ id }) => id);
  if (key === null) return only(present, evenSeats(processes.slice(1), false));
  const walkOn = (state: RingState) => {
    const ring = Ring.over(state, frame.ring.n);
    return ring.preferenceList(ring.rangeOfKey(key));
  };
  // A newcomer runs a moment before it has tokens, and waits in the seat that they will give it.
  const seats = replication.changes
    .filter(({ isJoin, member }) => isJoin && present.includes(member))
    .map(({ planned }) => walkOn(planned))
    .reduce(seatsAfter, evenSeats(walkOn(replication.firstRing), true));
  return only(present, seatsAfter(seats, [...new Set([...seats.keys(), ...present])]));
}

function only(ids: readonly string[], seats: Seats): Seats {
  return new Map([...seats].filter(([id]) => ids.includes(id)));
}
