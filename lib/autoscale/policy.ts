/** The autoscaler's policy, which the operator sets, and its validation. */

export interface Policy {
  readonly kind: "reactive" | "predictive";
  /**
   * The lower and the upper bound on the number of nodes. They have no defaults, because a wrong
   * load signal must not start machines without end.
   */
  readonly nodesMin: number;
  readonly nodesMax: number;
  /**
   * The cluster's N. The cluster never shrinks below N nodes, and one key loads at most N nodes.
   */
  readonly n: number;
  /** The client requests a second that one node adds to the cluster's capacity. */
  readonly capacityPerSecond: number;
  /** The share of its capacity that a node should use, above 0 and at most 1. */
  readonly targetShare: number;
  /** The time over which the load is averaged. With 0, only the last sample counts. */
  readonly loadWindowMs: number;
  /** The cluster shrinks only if fewer nodes would have been enough throughout this much time. */
  readonly downWindowMs: number;
  /** For a `predictive` policy, the time after which the load repeats, such as a day. */
  readonly periodMs: number;
  /**
   * For a `predictive` policy, how far ahead the load is forecast. It should be longer than a join
   * takes.
   */
  readonly leadMs: number;
}

/** Returns a sentence that says why the policy is invalid, or null if it is valid. */
export function policyProblem(policy: Policy): string | null {
  const { kind, nodesMin, nodesMax, n, capacityPerSecond, targetShare, periodMs, leadMs } = policy;
  const windows = [policy.loadWindowMs, policy.downWindowMs, periodMs, leadMs];
  const rules: readonly (readonly [boolean, string])[] = [
    [
      kind === "reactive" || kind === "predictive",
      `the policy must be reactive or predictive: current value is ${kind}`,
    ],
    [
      [nodesMin, nodesMax].every(Number.isInteger) && 1 <= nodesMin && nodesMin <= nodesMax,
      "the bounds must be whole numbers from 1, the lower one first: " +
      `current value is ${nodesMin}..${nodesMax}`,
    ],
    [nodesMax >= n, `the upper bound must be at least N=${n}: current value is ${nodesMax}`],
    [
      capacityPerSecond > 0 && Number.isFinite(capacityPerSecond),
      `a node's capacity must be above 0: current value is ${capacityPerSecond}`,
    ],
    [
      targetShare > 0 && targetShare <= 1,
      `the target must be above 0 and at most 1: current value is ${targetShare}`,
    ],
    [
      windows.every((ms) => ms >= 0 && Number.isFinite(ms)),
      `each window must be 0 ms or more: current values are ${windows.join(", ")}`,
    ],
    [
      kind !== "predictive" || leadMs < periodMs,
      `the lead must be shorter than the period of ${periodMs} ms: current value is ${leadMs} ms`,
    ],
  ];
  const broken = rules.find(([holds]) => !holds);
  return broken === undefined ? null : `Cannot autoscale as ${broken[1]}.`;
}

/**
 * Returns how far back the autoscaler needs samples. A caller must keep those of this time and one
 * older sample, and may drop the rest.
 */
export function historyMs(policy: Policy): number {
  const { kind, loadWindowMs, downWindowMs, periodMs, leadMs } = policy;
  const pastMs = kind === "predictive" ? periodMs + leadMs : 0;
  return loadWindowMs + Math.max(loadWindowMs, downWindowMs, pastMs);
}
