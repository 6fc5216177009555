/**
 * Makes a scenario's membership changes on real processes, as an operator would. Each attempt asks
 * a random running member to plan and commit the change, until one commits it, the change has
 * become impossible, or the attempts run out. `lib/simulation/world/membership_orders.ts` does the
 * same in virtual time.
 */
import type { PlanFields } from "../../lib/client/node_requests.ts";
import { afterRefusal, isMemberFor } from "../../lib/dynamo/membership/act_refusals.ts";
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { MembershipAct } from "../../lib/dynamo/types/membership_plan.ts";
import { shuffled } from "../../lib/dynamo/types/random.ts";
import { isForceNeeded } from "../../lib/health/removals.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { type ClusterClient, type NodeAddress, pollDelay } from "../client/cluster_client.ts";
import { asFailure } from "../client/cluster_error.ts";
import { LaunchError } from "../launcher/launch_error.ts";
import type { NodeProcess } from "../launcher/supervised_node.ts";

export type ActKind = MembershipAct["kind"];

/** The maximum number of attempts for one membership change. Attempts are 100 ms apart. */
const ATTEMPTS_MAX = 400;

/** The part of a `RunningCluster` that membership changes need. */
interface ChangedCluster {
  readonly nodes: readonly NodeProcess[];
  readonly client: ClusterClient;
}

interface ScenarioOrdersOptions {
  readonly cluster: ChangedCluster;
  readonly random: SeededRandom;
  readonly onCommitted: (act: MembershipAct) => void;
  /**
   * Called if a change is given up: it is impossible, it was made but the answer was lost, or the
   * attempts ran out. `isGone` is true if the node to remove or replace has in fact been removed.
   */
  readonly onDropped: (act: MembershipAct, isGone: boolean) => void;
  readonly onFailure: (error: unknown) => void;
}

type AttemptResult = "committed" | "given-up" | "again";

export class ScenarioOrders {
  /** The number of committed changes, by kind. */
  readonly committed: Partial<Record<ActKind, number>> = {};
  private readonly open = new Set<MembershipAct>();
  private readonly closing = new AbortController();

  constructor(private readonly options: ScenarioOrdersOptions) {}

  /** True if every requested membership change has been committed or given up. */
  get isIdle(): boolean {
    return this.open.size === 0;
  }

  /** True if a pending change removes or replaces this node. */
  isBeingRemoved(node: NodeId): boolean {
    return [...this.open].some((act) =>
      act.kind !== "join" && act.kind !== "leave" && act.node === node
    );
  }

  /**
   * Starts a membership change in the background, and retries until it is committed or given up.
   */
  request(act: MembershipAct): void {
    this.open.add(act);
    this.carryOut(act).catch((error) => {
      if (!this.closing.signal.aborted) this.options.onFailure(error);
    });
  }

  /** Stops retrying all pending membership changes. */
  close(): void {
    this.closing.abort(new LaunchError("failed", "The scenario is over"));
  }

  private async carryOut(act: MembershipAct): Promise<void> {
    let result: AttemptResult = "again";
    for (let attempts = 0; attempts < ATTEMPTS_MAX && result === "again"; attempts++) {
      if (attempts > 0) await pollDelay(this.closing.signal);
      result = await this.attempt(act);
    }
    const isGone = result !== "committed" && act.kind !== "join" && act.kind !== "leave" &&
      await this.anyNodeReports(act.node, (memberStatus) => memberStatus === "removed");
    this.closing.signal.throwIfAborted();
    this.open.delete(act);
    if (result === "committed") {
      this.committed[act.kind] = (this.committed[act.kind] ?? 0) + 1;
      this.options.onCommitted(act);
    } else this.options.onDropped(act, isGone);
  }

  private async attempt(act: MembershipAct): Promise<AttemptResult> {
    const target = act.kind === "join" ? act.member.id : act.node;
    const member = await this.memberOtherThan(target);
    if (member === null) return "again";
    const commit = (fields: PlanFields) =>
      this.options.cluster.client.planAndCommit(member, act.kind, fields);
    try {
      // A scenario's operator goes ahead however many members are down, as in the simulator. The
      // fault's own `force` is only needed for the last owner of a range.
      await commit(fieldsOf(act)).catch((error: unknown) => {
        if (!isForceNeeded(asFailure(error).message)) throw error;
        return commit({ ...fieldsOf(act), force: true });
      });
      return "committed";
    } catch (error) {
      const failure = asFailure(error);
      const refusal = failure.isRefusal ? failure : null;
      const isMember = await this.anyNodeReports(target, (status) => isMemberFor(act, status));
      // `afterRefusal` never returns "join-empty" here: in these runs a removed node loses its
      // disk, so it cannot try to join with its old data.
      return afterRefusal(act, refusal, isMember) === "ask-again" ? "again" : "given-up";
    }
  }

  /**
   * Returns a random running node other than `target` that considers itself a member, or null if
   * there is none.
   */
  private async memberOtherThan(target: NodeId): Promise<NodeAddress | null> {
    for (const node of shuffled(this.options.random, this.running)) {
      if (node.id === target) continue;
      const [memberStatus] = await this.options.cluster.client.memberStatusesAt([node], node.id);
      if (memberStatus === "member" || memberStatus === "leaving") return node;
    }
    return null;
  }

  /** True if any running node reports a member status for `id` that `matches` accepts. */
  private async anyNodeReports(
    id: NodeId,
    matches: (memberStatus: MemberStatus | null) => boolean,
  ): Promise<boolean> {
    return (await this.options.cluster.client.memberStatusesAt(this.running, id)).some(matches);
  }

  private get running(): NodeProcess[] {
    return this.options.cluster.nodes.filter(({ state }) => state === "running");
  }
}

function fieldsOf(act: MembershipAct): PlanFields {
  const node = act.kind === "join" ? {} : { node: act.node };
  if (act.kind === "remove" && act.force === true) return { ...node, force: true };
  if (act.kind === "leave" || act.kind === "remove") return node;
  const { url, weight, zone } = act.member;
  return { ...node, url, weight, zone };
}
