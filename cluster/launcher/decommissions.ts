/**
 * Ends the processes of nodes that leave the cluster. A leaving node hands its data over while it
 * still serves. Its process is ended once it has left, holds no more data, and every running node
 * knows that. While all other nodes are down, the leaving node must keep running: it may be the
 * only one that knows who owns its ranges now.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { type ClusterClient, memberStatusIn, pollDelay } from "../client/cluster_client.ts";
import { asFailure, ClusterError } from "../client/cluster_error.ts";
import { DEAD, type NodeProcess } from "./supervised_node.ts";

export class Decommissions {
  private readonly watches = new Map<NodeId, Promise<void>>();

  constructor(
    private readonly nodes: () => readonly NodeProcess[],
    private readonly client: ClusterClient,
    private readonly closing: AbortSignal,
    /** Called when a node has left, so that its process can be ended for good. */
    private readonly onLeft: (id: NodeId) => Promise<void>,
  ) {}

  /**
   * Starts polling a leaving node until it has left. Does nothing if the node is already being
   * watched.
   */
  watch(id: NodeId): void {
    if (this.watches.has(id)) return;
    this.watches.set(id, this.untilLeft(id).finally(() => this.watches.delete(id)));
  }

  /** Resolves when no node is watched any more, which is soon after `closing`. */
  async stopped(): Promise<void> {
    await Promise.all(this.watches.values());
  }

  private async untilLeft(id: NodeId): Promise<void> {
    while (!this.closing.aborted) {
      const leaving = this.nodes().find((node) => node.id === id);
      // The node was removed meanwhile, so there is no process left to end.
      if (leaving === undefined) return;
      if (await this.hasLeft(leaving)) {
        await this.onLeft(id);
        return;
      }
      await pollDelay(this.closing).catch(() => {});
    }
  }

  private async hasLeft(leaving: NodeProcess): Promise<boolean> {
    const { id, state } = leaving;
    // A paused or starting node has not left yet. A dead node has left if the others say so;
    // otherwise it must come back and hand its data over.
    if (state !== "running" && !DEAD.includes(state)) return false;
    const all = this.nodes().filter((node) => node.id !== id);
    const others = all.filter((node) => node.state === "running");
    // With no other node running, the node must stay, unless it is this launcher's only node. That
    // node can have left a cluster whose other members were started by hand.
    if (others.length === 0 && (state !== "running" || all.length > 0)) return false;
    if (state === "running") {
      const own = await this.client.transfers(leaving, this.closing).catch(asFailure);
      if (own instanceof ClusterError || own.orphanedReplicas || own.hints > 0) return false;
      if (memberStatusIn(own, id) !== "left") return false;
    }
    const memberStatuses = await this.client.memberStatusesAt(others, id, this.closing);
    return memberStatuses.every((memberStatus) => memberStatus === "left");
  }
}
