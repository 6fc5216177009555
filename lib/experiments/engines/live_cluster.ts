/**
 * The interface through which experiments use a cluster of real processes. It is only declared
 * here, because `lib` also runs in browsers. The code that starts the processes is in `cluster`.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";

export interface LiveClusterPlan {
  readonly nodes: number;
  /** The zone of each node, in the order of the nodes. */
  readonly zones?: readonly string[];
  readonly config: Partial<ClusterConfig>;
  /** A latency spec, such as `exp(1)`. The calling node injects that delay into each message. */
  readonly latency?: string;
  readonly seed?: string;
  readonly allowFaults?: boolean;
}

export interface LiveCluster {
  readonly nodes: readonly { readonly id: string; readonly url: string }[];
  /**
   * Cuts the given groups of node ids off from each other. An empty list heals the partition. The
   * cluster must have been started with `allowFaults`.
   */
  partition?(groups: readonly (readonly string[])[]): Promise<void>;
  /** Ends the node's process at once. */
  kill(id: string): Promise<void>;
  close(): Promise<void>;
}

/** Starts a cluster. Resolves when every node serves requests. */
export type ClusterLauncher = (plan: LiveClusterPlan) => Promise<LiveCluster>;
