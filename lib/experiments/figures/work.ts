/**
 * Counters of the work that the nodes of a run have done. The simulated and the live engine both
 * read them periodically.
 */

interface Work {
  /** The number of requests and replies that nodes have received from each other. */
  readonly messages: number;
  readonly bytes: number;
  readonly repairBytes: number;
  readonly hints: number;
  /**
   * The number of events that each machine has handled: the founding nodes first, then the spares.
   * Timers are not counted, because a real process handles many of them as one event.
   */
  readonly steps: readonly number[];
  /** The time that each machine has spent on its events, in µs. Empty on real processes. */
  readonly busyUs: readonly number[];
}

/** The counters of all work from the start of the run until `atUs`. */
export interface WorkReading extends Work {
  readonly atUs: number;
}

/**
 * Returns true if a call between nodes serves read repair, handoff, anti-entropy, or the copying of
 * a range.
 */
export function isRepair(method: string, purpose = "replicate"): boolean {
  return purpose !== "replicate" || method.startsWith("tree.") || method === "range.keys";
}

/**
 * Returns the work done between two times, interpolating linearly between the readings. Without any
 * readings, every counter is NaN.
 */
export function workBetween(readings: readonly WorkReading[], fromUs: number, toUs: number): Work {
  const at = (us: number, count: (work: Work) => number): number => {
    const last = Math.max(0, readings.findLastIndex(({ atUs }) => atUs <= us));
    const earlier = readings[last];
    const later = readings[last + 1];
    if (earlier === undefined) return NaN;
    if (later === undefined || us <= earlier.atUs) return count(earlier);
    const share = (us - earlier.atUs) / (later.atUs - earlier.atUs);
    return count(earlier) + share * (count(later) - count(earlier));
  };
  const added = (count: (work: Work) => number): number =>
    Math.round(at(toUs, count) - at(fromUs, count));
  return {
    messages: added((work) => work.messages),
    bytes: added((work) => work.bytes),
    repairBytes: added((work) => work.repairBytes),
    hints: added((work) => work.hints),
    steps: readings[0]?.steps.map((_, i) => added((work) => work.steps[i] ?? 0)) ?? [],
    busyUs: readings[0]?.busyUs.map((_, i) => added((work) => work.busyUs[i] ?? 0)) ?? [],
  };
}
