/**
 * The settings of a live cluster's autoscaler. The flags, the API and the web form are all built
 * from this one table.
 */
import type { Policy } from "./policy.ts";

/**
 * The autoscaler's settings as a user gives them: a policy without N, which comes from the cluster.
 */
export interface AutoscaleSettings extends Omit<Policy, "n"> {
  /** True if decisions are only reported, and not carried out. */
  readonly dryRun: boolean;
}

export const POLICY_KINDS = ["reactive", "predictive"] as const;

export const AUTOSCALE_DEFAULTS: Omit<AutoscaleSettings, "nodesMin" | "nodesMax"> = {
  kind: "reactive",
  dryRun: false,
  capacityPerSecond: 1_000,
  targetShare: 0.7,
  loadWindowMs: 10_000,
  downWindowMs: 60_000,
  periodMs: 86_400_000,
  leadMs: 60_000,
};

const WEEK_MS = 604_800_000;

export const AUTOSCALE_NUMBERS = {
  capacityPerSecond: {
    flag: "--capacity <rate>",
    label: "Capacity, 1/s",
    about: "the requests a second that one node adds to the cluster's capacity",
    least: 1,
    most: 1_000_000,
  },
  targetShare: {
    flag: "--target <share>",
    label: "Target",
    about: "the share of its capacity that a node should use",
    least: 0.01,
    most: 1,
  },
  loadWindowMs: {
    flag: "--load-window-ms <ms>",
    label: "Load window, ms",
    about: "the load is the mean over this time",
    least: 0,
    most: WEEK_MS,
  },
  downWindowMs: {
    flag: "--down-window-ms <ms>",
    label: "Down window, ms",
    about: "a node leaves only if fewer were enough for this time",
    least: 0,
    most: WEEK_MS,
  },
  periodMs: {
    flag: "--period-ms <ms>",
    label: "Period, ms",
    about: "predictive: the time after which the load repeats",
    least: 1,
    most: WEEK_MS,
  },
  leadMs: {
    flag: "--lead-ms <ms>",
    label: "Lead, ms",
    about: "predictive: how far it looks ahead",
    least: 0,
    most: WEEK_MS,
  },
} as const;

export type AutoscaleNumber = keyof typeof AUTOSCALE_NUMBERS;
export const AUTOSCALE_NUMBER_NAMES = Object.keys(AUTOSCALE_NUMBERS) as AutoscaleNumber[];

export const ONE_MACHINE_NOTE =
  "All nodes share this machine, so more processes add no capacity. Use this to try a policy.";

/** One decision of a live cluster's autoscaler, as the API reports it. */
export interface LiveDecision {
  /** The time of the decision, in ms since 1970. */
  readonly at: number;
  /** The number of members at the time of the decision. `wish` is the desired number. */
  readonly nodes: number;
  readonly wish: number;
  readonly reason: string;
  readonly dryRun: boolean;
}
