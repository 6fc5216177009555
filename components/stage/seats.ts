/**
 * Where nodes stand on the stage's ring, in turns from the key at the top. Only their order matters to
 * a walk, so the founders are evenly spaced. Whoever comes or goes leaves the others where they are.
 */

/** Clockwise. */
export type Seats = ReadonlyMap<string, number>;

/** The key's label keeps the founders this far away. */
const KEY_GAP = 0.055;
/** Nodes that are closer could not be read, or would touch the key's label. */
const GAP_MIN = 0.03;
const KEY_GAP_MIN = 0.04;

/** The key takes a seat of its own, since newcomers land on both sides of it. */
export function evenSeats(ids: readonly string[], hasKey: boolean): Seats {
  const gap = Math.max(KEY_GAP, hasKey ? 1 / (ids.length + 1) : 0.5 / ids.length);
  const step = (1 - 2 * gap) / Math.max(1, ids.length - 1);
  return new Map(ids.map((id, i) => [id, gap + i * step]));
}

/** The seats, with one more for each newcomer among the nodes that the walk meets in this order. */
export function seatsAfter(seats: Seats, order: readonly string[]): Seats {
  return order.reduce((all, id, i) => all.has(id) ? all : withSeat(all, id, order[i - 1]), seats);
}

/** Half way from its predecessor to the next node. If that gap is full, neighbours give way. */
function withSeat(seats: Seats, id: string, predecessor: string | undefined): Seats {
  const [ids, turns] = [[...seats.keys()], [...seats.values()]];
  const place = ids.indexOf(predecessor ?? "") + 1;
  ids.splice(place, 0, id);
  turns.splice(place, 0, ((turns[place - 1] ?? 0) + (turns[place] ?? 1)) / 2);
  const least = Math.min(GAP_MIN, 0.5 / ids.length);
  for (const [i, turn] of turns.entries()) {
    const latest = 1 - KEY_GAP_MIN - (turns.length - 1 - i) * least;
    turns[i] = Math.min(latest, Math.max(turn, KEY_GAP_MIN, (turns[i - 1] ?? 0) + least));
  }
  return new Map(ids.map((each, i) => [each, turns[i] as number]));
}
