/** Samples the load and the membership of a running cluster for the autoscaler. */
import { type Sample, Sampler } from "../../lib/autoscale/sample.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import type { NodeAddress } from "../client/cluster_client.ts";
import { ClusterError } from "../client/cluster_error.ts";
import type { RunningCluster } from "../launcher/running_cluster.ts";

const STATUS_TIMEOUT_MS = 3_000;

export class LoadSampler {
  private readonly sampler = new Sampler();

  constructor(private readonly cluster: Pick<RunningCluster, "client" | "nodes" | "transfers">) {}

  /**
   * Takes a sample, whose rates cover the time since the previous call. Throws `ClusterError` if no
   * member answers.
   */
  async sample(): Promise<{ sample: Sample; members: readonly Member[] }> {
    const view = await this.cluster.transfers();
    const known = view.members.filter(({ memberStatus }) => memberStatus === "member");
    // Launched nodes that are missing from `view` are asked too, as the member that reported it may
    // not have heard of the latest joins.
    const unknown = this.cluster.nodes.filter(({ id }) =>
      view.members.every((each) => each.id !== id)
    );
    // Leaving nodes are sampled too, as they take requests until their processes end.
    const leaving = view.members.filter(({ id, memberStatus }) =>
      memberStatus === "leaving" ||
      memberStatus === "left" && this.cluster.nodes.some((node) => node.id === id)
    );
    const reports = await this.statusesOf([...known, ...unknown, ...leaving]);
    const members = [
      ...known,
      ...unknown.flatMap(({ id }) =>
        reports.get(id)?.members.filter((each) =>
          each.id === id && each.memberStatus === "member"
        ) ?? []
      ),
    ];
    const sample = this.sampler.take({
      atMs: performance.now(),
      members: members.map(({ id }) => id),
      zones: Object.fromEntries(members.flatMap(({ id, zone }) => zone ? [[id, zone]] : [])),
      leaving: leaving.map(({ id }) => id),
      receivers: view.moves.map(({ to }) => to),
      reports,
    });
    return { sample, members };
  }

  /** Returns the status of each node that answers, by id. */
  private async statusesOf(nodes: readonly NodeAddress[]): Promise<Map<NodeId, NodeStatus>> {
    const answers = await this.cluster.client
      .askEach(nodes, "GET /status", { timeoutMs: STATUS_TIMEOUT_MS });
    return new Map(
      [...answers].flatMap(([id, each]) => each instanceof ClusterError ? [] : [[id, each]]),
    );
  }
}
