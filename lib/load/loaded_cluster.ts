/** Describes the cluster that a load test measured, as it was when the load began. */
import { plural } from "../text/format.ts";

export interface LoadedCluster {
  readonly nodes: number;
  readonly n: number;
  /** The R and W that the load's requests used. They may differ from the cluster's defaults. */
  readonly r: number;
  readonly w: number;
  /** The spec of the latency that is injected between nodes, or null if there is none. */
  readonly latency: string | null;
  /** The share of messages between nodes that are lost on purpose. */
  readonly loss: number;
  /**
   * Descriptions of the nodes that were down and the faults that were active, as far as they are
   * known.
   */
  readonly faults: readonly string[];
}

/** Returns the cluster's size and quorums as text, such as "8 nodes, N=4, R=1, W=3". */
export function describeQuorums({ nodes, n, r, w }: LoadedCluster): string {
  return `${plural(nodes, "node")}, N=${n}, R=${r}, W=${w}`;
}

/**
 * Returns the cluster's settings as text, such as "8 nodes, N=4, R=1, W=3, injected latency 10
 * (ms)". Injected loss and faults follow if there are any.
 */
export function describeCluster(cluster: LoadedCluster): string {
  const { latency, loss, faults } = cluster;
  return [
    describeQuorums(cluster),
    latency === null ? "no injected latency" : `injected latency ${latency} (ms)`,
    ...(loss === 0 ? [] : [`injected loss ${Number((100 * loss).toPrecision(6))}%`]),
    ...faults,
  ].join(", ");
}
