/**
 * The launcher's changes to the membership of its running cluster. Each has two steps: a plan shows
 * what would move, and a commit carries out that plan (SOSP 2007, section 4.8.1: joins and leaves
 * are explicit).
 *
 * A new node must run before a plan can include it (`joining_node.ts`). A leaving node first hands
 * over its data, and its process ends when the others know that it has left (`decommissions.ts`).
 * The launcher also polls the members, to learn of changes that somebody requested directly at a
 * node.
 */
import type { ActName, PlanFields } from "../../lib/client/node_requests.ts";
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import type { Member, MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import {
  type ClusterClient,
  memberStatusIn,
  type NodeAddress,
  onceBelievedDown,
  pollDelay,
} from "../client/cluster_client.ts";
import { ClusterError } from "../client/cluster_error.ts";
import { Decommissions } from "./decommissions.ts";
import { JoiningNode } from "./joining_node.ts";
import { LaunchError } from "./launch_error.ts";
import {
  type StoredMemberList,
  withChange,
  withGone,
  withLeaving,
  withoutChange,
} from "./member_list.ts";
import { DEAD, type NodeProcess, type SupervisedNode } from "./supervised_node.ts";

export type ChangeRequest =
  | {
    readonly kind: "add";
    readonly weight?: number | undefined;
    readonly zone?: string | undefined;
  }
  /**
   * With `remove`, a running node leaves, and a dead node is removed. With `replace`, a new node
   * takes the place of a dead one. `force` allows either even if it can destroy acknowledged writes.
   */
  | {
    readonly kind: "remove" | "replace";
    readonly node: NodeId;
    readonly force?: boolean | undefined;
  };

export interface ChangePlan
  extends Pick<Shape<"Plan">, "planId" | "moves" | "bytes" | "balance" | "lost" | "atRisk"> {
  readonly act: ActName;
  /** The id of the node that joins, or null if none does. */
  readonly comes: NodeId | null;
  /** The node that leaves, is removed or is replaced; null if there is none. */
  readonly goes: NodeId | null;
}

/** The operations on a running cluster that its membership changes need. */
export interface ChangingCluster {
  /** Returns the processes of the members. */
  nodes(): readonly NodeProcess[];
  /** The stored list of the nodes to run, which a later launcher reads too. */
  readonly memberList: StoredMemberList;
  readonly client: ClusterClient;
  /**
   * Creates a node with a free port, an empty disk and an id that is not `taken`, but does not
   * start it.
   */
  createJoiningNode(taken: readonly NodeId[]): Promise<SupervisedNode>;
  /**
   * True if the launcher follows changes that were requested at the nodes, and ends the processes
   * of nodes that are gone.
   */
  readonly followsMembers: boolean;
  /** Adds a node that has joined to the cluster's list of nodes. */
  addJoined(node: SupervisedNode): void;
  /** Ends a node's process for good, and removes the node from the cluster's list. */
  removeNode(id: NodeId): Promise<void>;
  /** Ends a node that has not joined, and removes its data. */
  discardJoiningNode(node: SupervisedNode): Promise<void>;
}

interface PendingPlan {
  readonly plan: ChangePlan;
  /** The member that made the plan, which is the only one that can commit it. */
  readonly via: NodeAddress;
  readonly joiningNode: SupervisedNode | null;
  readonly member: Member | null;
}

/** The time between two polls of the membership. Each poll is one small request to one node. */
const WATCH_MS = 1_000;

export class MembershipChanges {
  private readonly pending = new Map<string, PendingPlan>();
  private readonly client: ClusterClient;
  private readonly closing = new AbortController();
  private readonly decommissions: Decommissions;
  private watching: Promise<void> = Promise.resolve();
  private readonly joiningNode: JoiningNode;
  /**
   * The end of the queue of operations. They run one at a time, because each changes the membership
   * that the next is planned for.
   */
  private last: Promise<unknown> = Promise.resolve();

  constructor(private readonly cluster: ChangingCluster) {
    this.client = cluster.client;
    this.joiningNode = new JoiningNode(cluster, this.closing.signal, () => {
      // This fails only if the cluster is closing, which ends the waiting node anyway.
      this.enqueue(() => this.expirePlans()).catch(() => {});
    });
    this.decommissions = new Decommissions(
      () => cluster.nodes(),
      this.client,
      this.closing.signal,
      (id) => this.forgetGone(id),
    );
  }

  /** Plans a change; nothing moves. Throws {@link ClusterError}. */
  plan(request: ChangeRequest): Promise<ChangePlan> {
    return this.enqueue(() => this.makePlan(request));
  }

  /**
   * Commits a plan. Resolves when the cluster has accepted it and any new node knows that it is a
   * member; data may still be moving. Throws {@link ClusterError}, for example if the membership
   * has changed since the plan was made.
   */
  commit(planId: string): Promise<ChangePlan> {
    return this.enqueue(async () => {
      const pending = this.pending.get(planId);
      if (pending === undefined) {
        throw new LaunchError(
          "refused",
          `There is no plan '${planId}': it, or another change, was committed. Make a new plan`,
        );
      }
      // A commit makes all other plans outdated.
      this.pending.clear();
      await this.carryOut(pending);
      return pending.plan;
    });
  }

  /** Discards a plan, and ends the joining node if no other plan needs it. */
  discard(planId: string): Promise<void> {
    return this.enqueue(async () => {
      this.pending.delete(planId);
      const isNeeded = [...this.pending.values()].some(({ joiningNode }) => joiningNode !== null);
      if (!isNeeded) await this.joiningNode.discard();
    });
  }

  /**
   * Resumes watching the nodes that were leaving under an earlier launcher, and starts following
   * changes that others request.
   */
  resume(): void {
    for (const id of this.cluster.memberList.current.leaving) this.decommissions.watch(id);
    if (this.cluster.followsMembers) this.watching = this.watch();
  }

  /**
   * Cancels the pending operations and the polling, and discards a node that is waiting to join.
   */
  async close(): Promise<void> {
    this.closing.abort(new LaunchError("failed", "The cluster is closed"));
    await this.watching;
    await this.last;
    await this.decommissions.stopped();
    await this.joiningNode.discard();
  }

  // Planning ---------------------------------------------------------------------------------------

  private async makePlan(request: ChangeRequest): Promise<ChangePlan> {
    switch (request.kind) {
      case "add": {
        const via = this.memberToAsk(null);
        const joiningNode = await this.startJoiningNode(via);
        const { weight, zone } = request;
        const fields = { url: joiningNode.process.url, weight, zone };
        return this.requestPlan(via, "join", fields, { joiningNode, goes: null });
      }
      case "remove": {
        const { node, force } = request;
        const act = this.actOfRemoval(node);
        const via = this.memberToAsk(node);
        return this.requestPlan(via, act, { node, force }, { joiningNode: null, goes: node });
      }
      case "replace": {
        const { node, force } = request;
        this.requireDead("replace", node);
        const via = this.memberToAsk(node);
        const joiningNode = await this.startJoiningNode(via);
        const fields = { node, url: joiningNode.process.url, force };
        return this.requestPlan(via, "replace", fields, { joiningNode, goes: node });
      }
    }
  }

  private async requestPlan(
    via: NodeAddress,
    act: ActName,
    fields: PlanFields,
    { joiningNode, goes }: { joiningNode: SupervisedNode | null; goes: NodeId | null },
  ): Promise<ChangePlan> {
    const answer = await this.onceNoticed(goes, () => this.client.plan(via, act, fields));
    const { planId, moves, bytes, balance, lost, atRisk } = answer;
    const comes = joiningNode?.process.id ?? null;
    const risks = { ...lost && { lost }, ...atRisk && { atRisk } };
    const plan = { planId, moves, bytes, balance, act, comes, goes, ...risks };
    const member = joiningNode === null ? null : newMember(joiningNode.process, fields);
    this.pending.set(planId, { plan, via, joiningNode, member });
    return plan;
  }

  /**
   * Runs a plan or commit step. If the departing node is dead, the step is retried until the asked
   * member has noticed that.
   */
  private onceNoticed<T>(goes: NodeId | null, step: () => Promise<T>): Promise<T> {
    const isDead = () => goes !== null && DEAD.includes(this.process(goes).state);
    return onceBelievedDown(step, isDead, this.closing.signal);
  }

  private actOfRemoval(id: NodeId): "leave" | "remove" {
    const { state } = this.process(id);
    if (state === "running") return "leave";
    if (DEAD.includes(state)) return "remove";
    throw new LaunchError(
      "unfit",
      `Cannot remove node ${id} while it is ${state}: a running node leaves, and a stopped ` +
        "or crashed one is removed",
    );
  }

  private requireDead(act: string, id: NodeId): void {
    const { state } = this.process(id);
    if (DEAD.includes(state)) return;
    throw new LaunchError(
      "unfit",
      `Cannot ${act} node ${id}: it must be ${DEAD.join(" or ")}, and it is ${state}. ` +
        "A running node can leave instead",
    );
  }

  private process(id: NodeId): NodeProcess {
    const found = this.cluster.nodes().find((node) => node.id === id);
    if (found !== undefined) return found;
    const ids = this.cluster.nodes().map((node) => node.id).join(", ");
    throw new LaunchError("unfit", `There is no node '${id}': there are ${ids}`);
  }

  private running(): NodeProcess[] {
    return this.cluster.nodes().filter(({ state }) => state === "running");
  }

  /**
   * Returns a running member to plan and commit the change. Departing nodes are avoided, as they
   * may stop before the change is complete.
   */
  private memberToAsk(goes: NodeId | null): NodeAddress {
    const { leaving } = this.cluster.memberList.current;
    const running = this.running().filter(({ id }) => id !== goes);
    const staying = running.find(({ id }) => !leaving.includes(id)) ?? running[0];
    if (staying !== undefined) return staying;
    throw new LaunchError(
      "unfit",
      "Cannot change the membership: no other node is running to carry it out",
    );
  }

  /**
   * Starts a node under an id that the member `via` has never seen, or reuses the node that is
   * already waiting to join.
   */
  private async startJoiningNode(via: NodeAddress): Promise<SupervisedNode> {
    // The member is asked for the ids in use, as nodes that this launcher did not start have ids
    // too.
    const { members } = await this.client.transfers(via);
    return await this.joiningNode.start(members.map(({ id }) => id));
  }

  private async expirePlans(): Promise<void> {
    for (const [planId, { joiningNode }] of this.pending) {
      if (joiningNode !== null) this.pending.delete(planId);
    }
    await this.joiningNode.discard();
  }

  // Committing -------------------------------------------------------------------------------------

  private async carryOut({ plan, via, joiningNode, member }: PendingPlan): Promise<void> {
    const { act, goes, planId } = plan;
    if (joiningNode !== null && joiningNode.process.state !== "running") {
      throw new LaunchError("failed", `Node ${plan.comes} ended before its plan was committed`);
    }
    const { cluster } = this;
    const change = { act, goes, member };
    // The member list is saved before the commit, so that if this launcher dies in between, the
    // next one starts a node that has joined.
    await cluster.memberList.update((list) => withChange(list, change));
    try {
      await this.onceNoticed(goes, () => this.client.commit(via, act, planId));
    } catch (error) {
      if (!await this.wasCommitted(error, plan)) {
        await cluster.memberList.update((list) => withoutChange(list, change));
        throw error;
      }
    }
    if (joiningNode !== null) cluster.addJoined(this.joiningNode.release(joiningNode));
    await this.joiningNode.discard();
    if (act === "leave" && goes !== null) this.decommissions.watch(goes);
    else if (goes !== null) await cluster.removeNode(goes);
    if (joiningNode !== null) await this.untilAdmitted(joiningNode);
  }

  /**
   * Polls the membership until the cluster closes. The running nodes are asked in turn, so that one
   * silent node does not hide what the others know.
   */
  private async watch(): Promise<void> {
    const { signal } = this.closing;
    for (let turn = 0; !signal.aborted; turn++) {
      try {
        await pollDelay(signal, WATCH_MS);
        const running = this.running();
        const node = running[turn % running.length];
        if (node === undefined) continue;
        const view = await this.client.transfers(node, signal);
        // The update waits in the queue, because a commit in progress already handles the nodes
        // that it changes.
        await this.enqueue(() => this.learn(view));
      } catch {
        // A node did not answer, or the launcher's disk failed: the next poll tries again.
      }
    }
  }

  /**
   * Applies what a member reports, whoever requested the change: watches leaving nodes and ends the
   * processes of removed ones.
   */
  private async learn(view: TransfersState): Promise<void> {
    const { cluster } = this;
    for (const { id } of cluster.nodes()) {
      switch (memberStatusIn(view, id)) {
        case "leaving":
        case "left":
          if (!cluster.memberList.current.leaving.includes(id)) {
            await cluster.memberList.update((list) => withLeaving(list, id));
          }
          this.decommissions.watch(id);
          break;
        case "removed":
          await this.forgetGone(id);
      }
    }
  }

  /** Stores in the member list that a node has left or was removed, and ends its process. */
  private async forgetGone(id: NodeId): Promise<void> {
    const { cluster } = this;
    await cluster.memberList.update((list) => withGone(list, id));
    // A leaving node may also have been removed, and its process ended already.
    if (cluster.nodes().some((node) => node.id === id)) await cluster.removeNode(id);
  }

  /**
   * True if a commit took effect although its request failed. The asked member may have failed
   * after committing, and gossip may have told the others of the change.
   */
  private async wasCommitted(error: unknown, { act, comes, goes }: ChangePlan): Promise<boolean> {
    if (!(error instanceof ClusterError) || error.isRefusal) return false;
    const changed = comes ?? goes as NodeId;
    const departedStatus: MemberStatus = act === "leave" ? "leaving" : "removed";
    const wanted: MemberStatus = comes !== null ? "member" : departedStatus;
    return (await this.client.memberStatusesAt(this.running(), changed)).includes(wanted);
  }

  /** Waits until the new node itself knows that it is a member. */
  private async untilAdmitted(node: SupervisedNode): Promise<void> {
    const { id } = node.process;
    for (;;) {
      const { state } = node.process;
      if (state !== "running") {
        throw new LaunchError(
          "failed",
          `Node ${id} is ${state}: the cluster admitted it, but it ended before it learnt so`,
        );
      }
      if ((await this.client.memberStatusesAt([node.process], id)).includes("member")) return;
      await pollDelay(this.closing.signal);
    }
  }

  /** Runs `work` after all earlier operations have ended, unless the cluster has closed by then. */
  private enqueue<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.last.then(() => {
      this.closing.signal.throwIfAborted();
      return work();
    });
    this.last = turn.catch(() => {});
    return turn;
  }
}

function newMember({ id, url }: NodeProcess, { weight = 1, zone }: PlanFields): Member {
  return zone === undefined ? { id, url, weight } : { id, url, weight, zone };
}
