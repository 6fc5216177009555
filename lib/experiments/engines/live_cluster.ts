/**
 * What the experiments need from a cluster of real processes. `nodes/` starts clusters. This room
 * only declares the interface, because it also runs in browsers.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";

export interface LiveClusterPlan {
  readonly nodes: number;
  /** The zone of each node. */
  readonly zones?: readonly string[];
  readonly config: Partial<ClusterConfig>;
  /** A latency spec, injected at the caller of each message. */
  readonly latency?: string;
  readonly seed?: string;
  readonly allowFaults?: boolean;
}

export interface LiveCluster {
  readonly nodes: readonly { readonly id: string; readonly url: string }[];
  /** Cuts the groups of node ids off from each other; no groups heal it. Needs `allowFaults`. */
  partition?(groups: readonly (readonly string[])[]): Promise<void>;
  /** Ends the node's process at once. */
  kill(id: string): Promise<void>;
  close(): Promise<void>;
}

/** Starts a cluster. Resolves when every node serves requests. */
export type ClusterLauncher = (plan: LiveClusterPlan) => Promise<LiveCluster>;
