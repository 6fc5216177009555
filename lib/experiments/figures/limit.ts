/** Finds what limits the throughput of a point: the load that is offered, or the cluster. */
import { isStopped } from "../../faults/fault_traits.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { singleFaults } from "../../faults/recurrence.ts";
import type { Operation } from "../../simulation/workload/history.ts";
import { rounded, type Row } from "../experiment.ts";
import type { MeasuredRun } from "./measured_run.ts";
import { workBetween } from "./work.ts";

export type Limit =
  | "rate"
  | "clients"
  | "nodes"
  | "busiest node"
  | "links"
  | "failures"
  | "late answers"
  | "failures or links"
  | "clients or links"
  | "clients or machine";

/** How hard one run has worked the cluster. Shares are from 0 to 1. */
export interface Strain {
  readonly isOpenLoop: boolean;
  /** The share of the time in which the busiest node worked; NaN on real processes. */
  readonly busy: number;
  /** The mean work of the running nodes, over that of the busiest; NaN on real processes. */
  readonly evenness: number;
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
  /** The time spent waiting for requests that failed, over the clients' measured time. */
  readonly wasted: number;
  /** The mean number of requests that were waiting for their answer. */
  readonly inProgress: number;
}

/** From this share on, a node or a link counts as full, and a cluster as keeping up. */
const NEARLY_ALL = 0.9;
/** From this share on, the whole offered rate is served, however busy a node is. */
const ALL = 0.98;
/** Below this evenness, the other nodes have time to spare, so more of them may not help. */
const EVENNESS_MIN = 2 / 3;
/** From this share of the clients' time on, failures hold a closed loop back. */
const WASTED_MAX = 0.5;

export function strainOf(run: MeasuredRun): Strain {
  const { operations, outcome: { scenario, history, work } } = run;
  const { nodes, workload, network, faults } = scenario;
  const { tally, counts } = run.sample("all");
  const lastStartUs = operations.reduce((last, { startedAt }) => Math.max(last, startedAt), 0);
  // If all requests were sent at one moment, the load lasts until the last answer.
  const untilUs = lastStartUs > history.measuredFrom ? lastStartUs : run.idleFromUs;
  const sendingUs = untilUs - history.measuredFrom;
  const { busyUs, bytes } = workBetween(work, history.measuredFrom, untilUs);
  const bytesPerSecond = Math.min(
    network.bytesPerSecond ?? Infinity,
    ...faults.flatMap((fault) => fault.kind === "bandwidth" ? fault.bytesPerSecond : []),
  );
  // A node counts unless it is stopped in the middle of the load, and a spare if it has worked.
  const middleMs = (untilUs - sendingUs / 2) / US_PER_MS;
  const single = singleFaults(scenario);
  const working = busyUs.filter((us, i) => {
    const node = nodes[i];
    return node === undefined ? us > 0 : !isStopped(single, node.id, middleMs);
  });
  const waitedUs = (some: readonly Operation[], toUs: number): number =>
    some.reduce((sum, { startedAt, endedAt }) => sum + Math.min(endedAt, toUs) - startedAt, 0);
  const failed = operations.filter(({ outcome }) => outcome !== "ok");
  const throughput = counts.completed / counts.seconds;
  return {
    isOpenLoop: workload.kind !== "mix" || workload.openLoop === true,
    busy: busyUs.length === 0 ? NaN : Math.min(1, Math.max(...busyUs) / sendingUs || 0),
    evenness: working.reduce((sum, us) => sum + us, 0) / working.length / Math.max(...working),
    traffic: 1e6 * bytes / sendingUs / bytesPerSecond,
    keptUp: throughput * (lastStartUs - history.measuredFrom) / 1e6 / tally.attempted,
    served: tally.ok / tally.attempted,
    refused: operations.filter(({ reason }) => reason === "overloaded").length / tally.attempted,
    wasted: waitedUs(failed, Infinity) / 1e6 / counts.seconds / workload.clients,
    inProgress: waitedUs(operations, untilUs) / sendingUs,
  };
}

/** Combines the runs of one point into its row of the series `limits`. */
export function limitRow(runs: readonly Strain[]): Row {
  const mean = (name: Exclude<keyof Strain, "isOpenLoop">): number =>
    runs.reduce((sum, run) => sum + run[name], 0) / runs.length;
  const limitOf = (): Limit => {
    const isOpenLoop = runs[0]?.isOpenLoop;
    if (isOpenLoop && mean("keptUp") >= ALL) return "rate";
    if (mean("busy") >= NEARLY_ALL || mean("refused") > 1 - ALL) {
      return mean("evenness") < EVENNESS_MIN ? "busiest node" : "nodes";
    }
    if (isOpenLoop && mean("keptUp") >= NEARLY_ALL) return "rate";
    const mayFillLink = mean("traffic") >= NEARLY_ALL;
    if (mean("served") < NEARLY_ALL || !isOpenLoop && mean("wasted") > WASTED_MAX) {
      return mayFillLink ? "failures or links" : "failures";
    }
    if (mayFillLink) return isOpenLoop ? "links" : "clients or links";
    if (Number.isNaN(mean("busy"))) return isOpenLoop ? "nodes" : "clients or machine";
    return isOpenLoop ? "late answers" : "clients";
  };
  return {
    limitedBy: limitOf(),
    busy: rounded(100 * mean("busy"), 3),
    inProgress: rounded(mean("inProgress"), 3),
  };
}
