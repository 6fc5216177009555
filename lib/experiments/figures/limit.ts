/** Finds what limits the throughput of a point: the load that is offered, or the cluster. */
import { rounded, type Row } from "../experiment.ts";
import type { MeasuredRun } from "./measured_run.ts";
import { workBetween } from "./work.ts";

export type Limit =
  | "rate"
  | "clients"
  | "nodes"
  | "links"
  | "failures"
  | "clients or links"
  | "clients or machine";

/** How hard one run has worked the cluster. Shares are from 0 to 1. */
export interface Strain {
  readonly isOpenLoop: boolean;
  /** The share of the time in which the busiest node worked; NaN on real processes. */
  readonly busy: number;
  /**
   * The traffic of all links over the bandwidth of one, so no link can be full below 1. It is 0
   * without a limit of bandwidth.
   */
  readonly traffic: number;
  /** The throughput, as a share of the requests sent in a second. */
  readonly keptUp: number;
  readonly served: number;
  /** The share of the requests that a node refused as an overload. */
  readonly refused: number;
  /** The mean number of requests that were waiting for their answer. */
  readonly inProgress: number;
}

/** From this share on, a node or a link counts as full, and a cluster as keeping up. */
const NEARLY_ALL = 0.9;

export function strainOf(run: MeasuredRun): Strain {
  const { operations, outcome: { scenario: { workload, network, faults }, history, work } } = run;
  const { tally, counts } = run.sample("all");
  const lastStartUs = operations.reduce((last, { startedAt }) => Math.max(last, startedAt), 0);
  const sendingUs = lastStartUs - history.measuredFrom;
  const { busyUs, bytes } = workBetween(work, history.measuredFrom, lastStartUs);
  const bytesPerSecond = Math.min(
    network.bytesPerSecond ?? Infinity,
    ...faults.flatMap((fault) => fault.kind === "bandwidth" ? fault.bytesPerSecond : []),
  );
  const throughput = counts.completed / counts.seconds;
  return {
    isOpenLoop: workload.kind !== "mix" || workload.openLoop === true,
    busy: busyUs.length === 0 ? NaN : Math.min(1, Math.max(...busyUs) / sendingUs || 0),
    traffic: 1e6 * bytes / sendingUs / bytesPerSecond,
    keptUp: throughput * sendingUs / 1e6 / tally.attempted,
    served: tally.ok / tally.attempted,
    refused: operations.filter(({ reason }) => reason === "overloaded").length / tally.attempted,
    inProgress: throughput * (tally.latency.meanMs ?? 0) / 1_000,
  };
}

/** Combines the runs of one point into its row of the series `limits`. */
export function limitRow(runs: readonly Strain[]): Row {
  const mean = (name: Exclude<keyof Strain, "isOpenLoop">): number =>
    runs.reduce((sum, run) => sum + run[name], 0) / runs.length;
  const limitOf = (): Limit => {
    const mayFillLink = mean("traffic") >= NEARLY_ALL;
    const isOpenLoop = runs[0]?.isOpenLoop;
    if (isOpenLoop && mean("keptUp") >= NEARLY_ALL && mean("busy") !== 1) return "rate";
    if (mean("busy") >= NEARLY_ALL || mean("refused") > 1 - NEARLY_ALL) return "nodes";
    if (!isOpenLoop && Number.isNaN(mean("busy"))) return "clients or machine";
    if (!isOpenLoop) return mayFillLink ? "clients or links" : "clients";
    if (mayFillLink) return "links";
    return mean("served") < NEARLY_ALL ? "failures" : "nodes";
  };
  return {
    limitedBy: limitOf(),
    busy: rounded(100 * mean("busy"), 3),
    inProgress: rounded(mean("inProgress"), 3),
  };
}
