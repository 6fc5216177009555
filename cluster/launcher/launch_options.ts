/** The options for launching a cluster of local node processes. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialConfigOptions } from "../../nodes/config/cluster_config_file.ts";
import type { ZoneSpecs } from "../../lib/random/zone_latency.ts";

export interface LaunchOptions extends InitialConfigOptions {
  /**
   * The first node's port; the others use the following ports. 0 picks any free ports. If absent, a
   * stored cluster uses its previous ports, and a new cluster starts at `PORT_DEFAULT`.
   */
  readonly port?: number;
  /**
   * A directory that keeps the cluster's data, and from which the cluster can start again. If
   * absent, a temporary directory is used.
   */
  readonly dataDir?: string;
  /**
   * The name of a restore: set it if all nodes' directories in `dataDir` were put back from
   * snapshots.
   */
  readonly restored?: string;
  /** The share of messages between nodes that are lost, from 0 to `LOSS_MAX`. Default: none. */
  readonly loss?: number;
  /** Latencies between pairs of zones. For the zones that it names, it replaces `latency`. */
  readonly zoneMatrix?: ZoneSpecs | undefined;
  /** True if the nodes accept fault injection at `/faults`. */
  readonly allowFaults?: boolean;
  /** Lets clients list keys without the cluster's secret. */
  readonly listKeys?: boolean;
  /** Web origins whose pages may read the nodes' answers. */
  readonly allowOrigins?: readonly string[];
  /** A directory to which each node writes a CPU profile in V8's format when it ends. */
  readonly profileDir?: string;
  /**
   * The ids of spare nodes, which are neither members nor started. `restart` starts a spare, and
   * the caller lets it join. Spares are not stored for a later start. Passing `spares`, even an
   * empty list, makes the caller responsible for the membership: the launcher then keeps nodes that
   * have left or were removed.
   */
  readonly spares?: readonly NodeId[];
  /** Called with each line that a node writes to stderr. */
  readonly onOutput?: (id: NodeId, line: string) => void;
  /** Aborting this signal cancels a launch that is in progress. */
  readonly signal?: AbortSignal;
}
