/**
 * The current owners of all ranges in a running cluster, and the progress of membership changes.
 * Every node's status contains its ring version. Only if a version differs from the known one are
 * nodes asked for more, so a cluster without membership changes causes no such requests.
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
  /** Where the members are, also those that the launcher has not started. */
  members: readonly NodeAddress[] = [];
  #version: string;

  constructor(private readonly cluster: WatchedCluster) {
    const { ring, config } = cluster.initialConfig;
    this.ring = ring;
    this.#version = Ring.over(ring, config.n).version;
  }

  /** Given the running nodes and their ring versions, fetches what has changed and returns it. */
  async look(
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

  /** The most advanced unknown ring; null if all of them are behind the known one. */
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

/** The sum of all epochs. Epochs only increase: of two rings, the later has the larger sum. */
function epochSum({ segments = [] }: Pick<RingState, "segments">): number {
  return segments.reduce((sum, { epoch }) => sum + epoch, 0);
}

function viewOf({ left, members }: ClusterTransfers, before: TransfersView): TransfersView {
  const leaving = members.filter(({ memberStatus }) => memberStatus === "leaving")
    .map(({ id }) => id);
  // `before.most` is 0 if nothing was under way.
  const most = left === 0 && leaving.length === 0 ? 0 : Math.max(left, before.most);
  return { left, most, leaving };
}
