/**
 * Takes the autoscaler's samples of a running cluster.
 *
 * The cluster's load is what clients offer to all nodes. A client may send everything to one node, which
 * forwards it. So each node is charged its share of the work as a replica, and only a hot key, not a
 * client's choice of address, makes a node stand out.
 */
import type { Sample } from "../../lib/autoscale/signal.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { ClusterError } from "../client/cluster_error.ts";
import type { RunningCluster } from "../launcher/running_cluster.ts";

const STATUS_TIMEOUT_MS = 3_000;

export class LoadSampler {
  private last = new Map<NodeId, NodeStatus>();

  constructor(private readonly cluster: Pick<RunningCluster, "client" | "nodes" | "transfers">) {}

  /** Rates count from the previous call. Throws `ClusterError` if no member answers. */
  async sample(): Promise<{ sample: Sample; members: readonly Member[] }> {
    const view = await this.cluster.transfers();
    const members = view.members.filter(({ memberStatus }) => memberStatus === "member");
    // A node that leaves takes requests until its process ends.
    const leaving = view.members.filter(({ id, memberStatus }) =>
      memberStatus === "leaving" ||
      memberStatus === "left" && this.cluster.nodes.some((node) => node.id === id)
    );
    const statuses = await this.statusesOf([...members, ...leaving]);
    const ids = members.map(({ id }) => id);
    const isHealthy = (id: NodeId) =>
      statuses.get(id)?.ready === true && statuses.get(id)?.recovery.status === "settled" &&
      ids.every((peer) => statuses.get(peer)?.peers[id]?.up !== false);
    const sample = {
      atMs: performance.now(),
      members: ids,
      offeredPerSecond: offeredTo(ids, statuses, this.last),
      isTransferring: view.left > 0 || leaving.length > 0,
      unhealthy: ids.filter((id) => !isHealthy(id)),
    };
    this.last = statuses;
    return { sample, members };
  }

  /** A node that does not answer has no entry. */
  private async statusesOf(nodes: readonly Member[]): Promise<Map<NodeId, NodeStatus>> {
    const answers = await this.cluster.client
      .askEach(nodes, "GET /status", { timeoutMs: STATUS_TIMEOUT_MS });
    return new Map(
      [...answers].flatMap(([id, each]) => each instanceof ClusterError ? [] : [[id, each]]),
    );
  }
}

function offeredTo(
  members: readonly NodeId[],
  statuses: ReadonlyMap<NodeId, NodeStatus>,
  earlier: ReadonlyMap<NodeId, NodeStatus>,
): Record<NodeId, number> {
  const rates = [...statuses].flatMap(([id, now]) => {
    const before = earlier.get(id);
    // A new process counts from 0, and is measured from the next sample on.
    if (before === undefined || before.pid !== now.pid || now.uptimeMs <= before.uptimeMs) {
      return [];
    }
    const rateOf = (name: "offered" | "asReplica") =>
      Math.max(0, (now.requests[name] ?? 0) - (before.requests[name] ?? 0)) * 1_000 /
      (now.uptimeMs - before.uptimeMs);
    return [{ id, offered: rateOf("offered"), work: rateOf("asReplica") }];
  });
  const offered = rates.reduce((sum, rate) => sum + rate.offered, 0);
  const charged = rates.filter(({ id }) => members.includes(id));
  const allWork = charged.reduce((sum, { work }) => sum + work, 0);
  return Object.fromEntries(
    charged.map((
      { id, work },
    ) => [id, offered * (allWork > 0 ? work / allWork : 1 / charged.length)]),
  );
}
