/** The cluster that a load measured, as it was when the load began. */
import { plural } from "../text/format.ts";

export interface LoadedCluster {
  readonly nodes: number;
  readonly n: number;
  /** The quorums of the load's requests, which may differ from the cluster's own. */
  readonly r: number;
  readonly w: number;
  /** The specification of the injected latency; null if there is none. */
  readonly latency: string | null;
  /** The share of messages between nodes that are lost on purpose. */
  readonly loss: number;
  /** Nodes that were down and faults that were active, in words, as far as they are known. */
  readonly faults: readonly string[];
}

/** "8 nodes, N=4, R=1, W=3" */
export function describeQuorums({ nodes, n, r, w }: LoadedCluster): string {
  return `${plural(nodes, "node")}, N=${n}, R=${r}, W=${w}`;
}

/** "8 nodes, N=4, R=1, W=3, injected latency 10 (ms)", then loss and faults if there are any. */
export function describeCluster(cluster: LoadedCluster): string {
  const { latency, loss, faults } = cluster;
  return [
    describeQuorums(cluster),
    latency === null ? "no injected latency" : `injected latency ${latency} (ms)`,
    ...(loss === 0 ? [] : [`injected loss ${Number((100 * loss).toPrecision(6))}%`]),
    ...faults,
  ].join(", ");
}
