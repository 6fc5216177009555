/**
 * Works out which of a request's R or W slots are filled at a given time, from its coordinator's
 * record of the request. Times may be in any unit, as long as all use the same.
 */
import type { Quorum, ReplicaAnswer } from "./scene.ts";

interface Arrival extends ReplicaAnswer {
  readonly isOwner: boolean;
  readonly at: number;
  /** True if this answer arrived after the coordinator had answered the client. */
  readonly isLate: boolean;
}

interface RequestProgress extends Pick<Quorum, "kind" | "coordinator" | "client"> {
  readonly needed: number;
  readonly isServed: boolean;
  /** The time at which the request was served or failed. */
  readonly endedAt: number;
  readonly arrivals: readonly Arrival[];
}

/**
 * Returns the state of a request's quorum at the time `at`. The last slot fills exactly when the
 * request is served, and never if it fails. That may be later than the Rth or Wth answer: a
 * coordinator may still wait for its own disk, or for an owner if a stand-in has nothing.
 */
export function quorumAt(progress: RequestProgress, at: number): Quorum {
  const { kind, coordinator, client, needed, isServed, endedAt } = progress;
  const arrivals = progress.arrivals.toSorted((a, b) => a.at - b.at);
  // The answers that a coordinator insists on get their slots first.
  const weightOf = ({ node, isOwner, chips }: Arrival): number => {
    const isPreferred = kind === "W" ? node === coordinator : isOwner || chips.length > 0;
    return isPreferred ? 1 : 0;
  };
  const best = arrivals.filter(({ isLate }) => !isLate)
    .toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, isServed ? needed : needed - 1);
  const counted = arrivals.filter((each) => best.includes(each));
  const slots = Array.from({ length: needed }, (_, i) => {
    const arrival = counted[i];
    return arrival !== undefined && (i === needed - 1 ? endedAt : arrival.at) <= at
      ? arrival
      : null;
  });
  const others = arrivals.filter((each) => each.at <= at && !best.includes(each));
  const finalState = isServed ? "served" : "failed";
  const state = at < endedAt ? "waiting" : finalState;
  return { kind, coordinator, client, slots, others, state };
}
