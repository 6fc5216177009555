/**
 * A cluster that the dashboard watches and did not launch. It has members but no processes, so it has
 * no means to stop a node or to delete its data.
 *
 * Nodes may disagree about the members for a while. Their views are merged as gossip merges them, so a
 * node that is cut off cannot bring back a member that has gone.
 */
import {
  ClusterClient,
  type ClusterTransfers,
  type NodeAddress,
} from "../../cluster/client/cluster_client.ts";
import type { Membership } from "../../lib/dynamo/membership/membership.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { initialConfigDifference } from "../../nodes/host/node_identity.ts";
import { askCluster, identityAt } from "../../nodes/process/ask_peers.ts";
import { type ClusterView, membershipIn } from "../../nodes/process/cluster_choice.ts";
import { attachedFetch, type Credentials } from "./attached_fetch.ts";
import type { WatchedCluster } from "./launched_cluster.ts";

const TIMEOUT_MS = 900;
/** How long the warning that a node refuses the secret is shown after its last refusal. */
const REFUSAL_MS = 10_000;

export class AttachedCluster implements WatchedCluster {
  readonly nodes = [];
  /**
   * The cluster's initial configuration, but with the ring as it was when the dashboard attached.
   */
  readonly initialConfig: InitialClusterConfig;
  readonly fetch: typeof fetch;
  readonly client: ClusterClient;
  readonly #membership: Membership;
  /** The list of members that each node last reported in its status, as JSON. */
  readonly #listed = new Map<NodeId, string>();
  readonly #silent = new Set<NodeId>();
  readonly #refusedAt = new Map<string, number>();

  constructor(
    private readonly view: ClusterView,
    private readonly credentials: Credentials,
    /** URLs to use in place of the members' own, such as forwarded ports, by node id. */
    private readonly urlOverrides: ReadonlyMap<NodeId, string>,
    private readonly lastingWarnings: readonly string[],
  ) {
    this.#membership = membershipIn(view, "");
    this.initialConfig = { ...view.initialConfig, ring: this.#membership.ring.state };
    this.fetch = attachedFetch(credentials, (origin) => this.#refusedAt.set(origin, Date.now()));
    this.client = new ClusterClient({ fetch: this.fetch, timeoutMs: TIMEOUT_MS });
  }

  get members(): readonly NodeAddress[] {
    return this.#membership.entries().filter(({ member }) => this.#membership.isActive(member.id))
      .map(({ member: { id, url } }) => ({ id, url: this.urlOverrides.get(id) ?? url }));
  }

  get warnings(): readonly string[] {
    const refusing = [...this.#refusedAt].filter(([, at]) => Date.now() - at < REFUSAL_MS);
    return [
      ...this.lastingWarnings,
      ...refusing.map(([origin]) =>
        `${origin} refuses the secret. Start the dashboard again with the current one.`
      ),
    ];
  }

  /**
   * Records a member's status, which is null if the member did not answer. If its list of members
   * has changed, fetches its membership and merges it.
   */
  async learn({ id, url }: NodeAddress, status: NodeStatus | null): Promise<void> {
    if (status === null) {
      this.#silent.add(id);
      return;
    }
    this.#silent.delete(id);
    const listed = JSON.stringify(status.members);
    if (listed === this.#listed.get(id)) return;
    const identity = await identityAt(url, this.credentials);
    if (identity === null) return;
    // Ignore a node of another cluster: a member that has lost its disk may have founded its own.
    const { initialConfig } = this.view;
    if (initialConfigDifference(initialConfig, this.#membership.state(), identity) !== null) return;
    const answer = await askCluster(url, this.credentials);
    if (answer.kind !== "cluster") return;
    if (answer.state !== undefined) this.#membership.merge(answer.state);
    this.#listed.set(id, listed);
  }

  transfers(): Promise<ClusterTransfers> {
    return this.client.slowestTransfers(this.members.filter(({ id }) => !this.#silent.has(id)));
  }

  onChange(): () => void {
    return () => {};
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
