/**
 * Tracks the current owners of all ranges in a running cluster, and the progress of membership
 * changes. Every node's status contains its ring version. Nodes are asked for more only if a
 * version differs from the known one or a change is still in progress, so a cluster without
 * membership changes causes no such requests.
 */
import {
  type ClusterTransfers,
  type NodeAddress,
  ringStateOf,
} from "../../cluster/client/cluster_client.ts";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { LiveMessage, TransfersView } from "../../contract/api.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import type { WatchedCluster } from "./launched_cluster.ts";

export const NO_TRANSFERS: TransfersView = { left: 0, most: 0, leaving: [] };
const RING_TIMEOUT_MS = 2_000;

type RingAnswer = Shape<"Ring">;

export class MovesWatch {
  ring: RingState;
  transfers: TransfersView = NO_TRANSFERS;
  /** The addresses of the members, including those that the launcher has not started. */
  members: readonly NodeAddress[] = [];
  #version: string;

  constructor(private readonly cluster: WatchedCluster) {
    const { ring, config } = cluster.initialConfig;
    this.ring = ring;
    this.#version = Ring.over(ring, config.n).version;
  }

  /**
   * Fetches the ring and the transfers if they may have changed, and returns a message for each
   * change. `versions` has the ring version of each of the `nodes`, or null for one that did not
   * answer.
   */
  async poll(
    nodes: readonly NodeAddress[],
    versions: readonly (string | null)[],
  ): Promise<LiveMessage[]> {
    const ringChanged = versions.some((version) => version !== null && version !== this.#version);
    const { left, leaving } = this.transfers;
    if (!ringChanged && left === 0 && leaving.length === 0) return [];
    const [ring, transfers] = await Promise.all([
      ringChanged ? this.#askRing(nodes, versions) : null,
      this.cluster.transfers().catch(() => null),
    ]);
    const updates: LiveMessage[] = [];
    if (ring !== null) {
      this.ring = ringStateOf(ring);
      this.members = ring.members.filter(({ memberStatus }) =>
        memberStatus === "member" || memberStatus === "leaving"
      );
      this.#version = ring.ringVersion;
      updates.push({ event: "ring", data: this.ring });
    }
    if (transfers !== null) {
      const view = viewOf(transfers, this.transfers);
      if (JSON.stringify(view) !== JSON.stringify(this.transfers)) {
        this.transfers = view;
        updates.push({ event: "transfers", data: view });
      }
    }
    return updates;
  }

  /**
   * Fetches the rings whose version is not the known one, and returns the most advanced; null if no
   * node answers or all are behind the known ring.
   */
  async #askRing(
    nodes: readonly NodeAddress[],
    versions: readonly (string | null)[],
  ): Promise<RingAnswer | null> {
    const unknown = new Map<string, NodeAddress>();
    for (const [i, node] of nodes.entries()) {
      const version = versions[i] ?? null;
      if (version !== null && version !== this.#version) unknown.set(version, node);
    }
    const answers = await this.cluster.client
      .askEach([...unknown.values()], "GET /ring", { timeoutMs: RING_TIMEOUT_MS });
    let best: RingAnswer | null = null;
    let bestEpochs = epochSum(this.ring);
    for (const answer of answers.values()) {
      if (answer instanceof ClusterError || epochSum(answer) < bestEpochs) continue;
      bestEpochs = epochSum(answer);
      best = answer;
    }
    return best;
  }
}

/**
 * Returns the sum of a ring's epochs. Epochs only increase, so the later of two rings has the
 * larger sum.
 */
function epochSum({ segments = [] }: Pick<RingState, "segments">): number {
  return segments.reduce((sum, { epoch }) => sum + epoch, 0);
}

function viewOf({ left, members }: ClusterTransfers, before: TransfersView): TransfersView {
  const leaving = members.filter(({ memberStatus }) => memberStatus === "leaving")
    .map(({ id }) => id);
  // `most` is reset to 0 when all transfers have ended, so the next change counts from its own
  // start.
  const most = left === 0 && leaving.length === 0 ? 0 : Math.max(left, before.most);
  return { left, most, leaving };
}
