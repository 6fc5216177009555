/**
 * Takes the autoscaler's samples of a running cluster.
 *
 * The cluster's load is what clients offer to all nodes. A client may send everything to one node, which
 * forwards it. So each node is charged its share of the work as a replica, and only a hot key, not a
 * client's choice of address, makes a node stand out.
 */
import type { Sample } from "../../lib/autoscale/signal.ts";
import { askForJson } from "../../lib/client/node_requests.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { RunningCluster } from "../launcher/running_cluster.ts";

/** The part of `GET /status` that is used. */
interface Status {
  readonly pid: number;
  readonly uptimeMs: number;
  readonly ready: boolean;
  readonly recovery: { readonly status: string };
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
  /** A node of an earlier release does not count these. */
  readonly requests: { readonly offered?: number; readonly asReplica?: number };
}

const STATUS_TIMEOUT_MS = 3_000;

export class LoadSampler {
  private last = new Map<NodeId, Status>();

  constructor(
    private readonly cluster: Pick<RunningCluster, "nodes" | "transfers">,
    private readonly fetchFrom: typeof fetch,
  ) {}

  /** Rates count from the previous call. Throws `LaunchError` if no member answers. */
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
  private async statusesOf(nodes: readonly Member[]): Promise<Map<NodeId, Status>> {
    const statuses = new Map<NodeId, Status>();
    await Promise.allSettled(nodes.map(async ({ id, url }) => {
      const request = { url: `${url}/status`, timeoutMs: STATUS_TIMEOUT_MS };
      statuses.set(id, await askForJson<Status>(request, this.fetchFrom));
    }));
    return statuses;
  }
}

function offeredTo(
  members: readonly NodeId[],
  statuses: ReadonlyMap<NodeId, Status>,
  earlier: ReadonlyMap<NodeId, Status>,
): Record<NodeId, number> {
  const rates = [...statuses].flatMap(([id, now]) => {
    const before = earlier.get(id);
    // A new process counts from 0, and is measured from the next sample on.
    if (before === undefined || before.pid !== now.pid || now.uptimeMs <= before.uptimeMs) {
      return [];
    }
    const rateOf = (name: keyof Status["requests"]) =>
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
