/**
 * Inspects what each running node of a launched cluster stores and knows. Tests, the soak and live
 * scenarios use this view to check the nodes' disks rather than a quorum's answers.
 */
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Losses } from "../../lib/health/losses.ts";
import type { NodeApi, NodeStatus, Shape } from "../../lib/node_api/routes.ts";
import { type ClusterClient, type NodeAddress, ringStateOf } from "./cluster_client.ts";
import { asFailure, ClusterError } from "./cluster_error.ts";
import { acceptOnMembers, type Survey, survey } from "./loss.ts";
import { findMembers } from "./members.ts";

/** The membership as one node knows it. */
export interface MembershipView {
  readonly node: NodeId;
  /** The status of every current and former member. */
  readonly memberStatuses: ReadonlyMap<NodeId, MemberStatus>;
  readonly ring: Ring;
  readonly transfersLeft: number;
  /**
   * True if some ranges must still change owners, or former owners must still drop their copies.
   */
  readonly isMoving: boolean;
}

export type HeldRecord = Shape<"HeldRecord">;

interface HeldKeys {
  readonly keys: string[];
  readonly hints: { readonly key: string; readonly for: readonly NodeId[] }[];
}

interface ViewedCluster {
  readonly client: ClusterClient;
  readonly nodes: readonly (NodeAddress & { readonly state: string })[];
  node(id: NodeId): NodeAddress;
}

const PAGE_KEYS = 1_000;

export class ClusterView {
  private readonly client: ClusterClient;

  /**
   * `followed` provides the current ring, if the caller keeps track of it. A key's primaries are
   * then computed locally, without asking a node.
   */
  constructor(
    private readonly cluster: ViewedCluster,
    private readonly followed?: { readonly ring: Ring },
  ) {
    this.client = cluster.client;
  }

  /** The ids of the nodes that are running now. */
  get running(): NodeId[] {
    return this.cluster.nodes.filter(({ state }) => state === "running").map(({ id }) => id);
  }

  async status(id: NodeId): Promise<NodeStatus> {
    return await this.client.ask(this.cluster.node(id), "GET /status");
  }

  /** Returns the total number of hints on all running nodes. */
  async hints(): Promise<number> {
    return (await this.hintsByHolder()).reduce((sum, { count }) => sum + count, 0);
  }

  /**
   * Returns the number of hints for each pair of the node that holds them and the target that they
   * are meant for.
   */
  async hintsByHolder(): Promise<{ node: NodeId; target: NodeId; count: number }[]> {
    const statuses = await Promise.all(this.running.map((id) => this.status(id)));
    return statuses.flatMap(({ id, hints }) =>
      Object.entries(hints).filter(([, count]) => count > 0)
        .map(([target, count]) => ({ node: id, target, count }))
    );
  }

  /**
   * Returns the membership as the node `id` knows it, and the ring that follows from that
   * membership.
   */
  async membership(id: NodeId): Promise<MembershipView> {
    const node = this.cluster.node(id);
    const [ring, transfers] = await Promise.all([
      this.client.ask(node, "GET /ring"),
      this.client.transfers(node),
    ]);
    return {
      node: id,
      memberStatuses: new Map(transfers.members.map((each) => [each.id, each.memberStatus])),
      ring: new Ring(ringStateOf(ring), ring.n),
      transfersLeft: transfers.left,
      isMoving: transfers.left > 0 || transfers.orphanedReplicas,
    };
  }

  /** Returns the node's own record of the key, or null if it has none. */
  async record(id: NodeId, key: string): Promise<HeldRecord | null> {
    return await this.client.record(this.cluster.node(id), key);
  }

  /**
   * Returns every key that the node stores. Keys stored as hints for other nodes are listed
   * separately.
   */
  async keys(id: NodeId): Promise<HeldKeys> {
    const held: HeldKeys = { keys: [], hints: [] };
    for (let query: NodeApi["GET /debug/keys"]["query"] = { limit: PAGE_KEYS };;) {
      const page: Shape<"KeyPage"> = await this.client
        .ask(this.cluster.node(id), "GET /debug/keys", { query });
      held.keys.push(...page.keys.map(({ key }) => key));
      for (const hint of page.hints) {
        held.hints.push({ key: hint.key, for: hint.for.map(({ node }) => node) });
      }
      if (page.next === null) return held;
      query = { ...query, after: page.next };
    }
  }

  /**
   * Returns a key's primaries, from the caller's ring if there is one, or else from the first
   * running node.
   */
  async primaries(key: string): Promise<readonly NodeId[]> {
    if (this.followed !== undefined) return this.followed.ring.primariesOfKey(key);
    const [running] = this.running;
    if (running === undefined) throw new Error("Cannot find a key's primaries: no node is running");
    const place = await this.client.ask(this.cluster.node(running), "GET /ring/{key}", { key });
    return place.preferenceList.filter(({ primary }) => primary).map(({ id }) => id);
  }

  /**
   * Tells a node to compare its data with its co-owners, or to pause or resume anti-entropy, as
   * `body` says. Resolves when that is done.
   */
  async antiEntropy(
    id: NodeId,
    body: NodeApi["POST /anti-entropy"]["body"] = {},
  ): Promise<Shape<"AntiEntropy">> {
    return await this.client.ask(this.cluster.node(id), "POST /anti-entropy", { body });
  }

  /**
   * Returns the ranges that are lost or in doubt. Null while no member answers, or the members
   * disagree about the ring.
   */
  async losses(): Promise<Losses | null> {
    return (await this.survey())?.losses ?? null;
  }

  /**
   * Runs one round of `admin accept-loss`. Returns the start positions of the ranges that were lost
   * or in doubt.
   */
  async acceptLoss(): Promise<Record<"lost" | "doubtful", readonly Position[]>> {
    const found = await this.survey();
    const lost = found?.losses.lost.starts ?? [];
    const doubtful = found?.losses.doubtful.starts ?? [];
    await acceptOnMembers(this.client, found?.cluster.reached ?? [], lost, doubtful);
    return { lost, doubtful };
  }

  /**
   * Surveys the members and the ring. Returns null while no member answers, or the members disagree
   * about the ring.
   */
  private async survey(): Promise<Survey | null> {
    const { up = [], down = [] } = Object.groupBy(
      this.cluster.nodes,
      ({ state }) => state === "running" ? "up" : "down",
    );
    const urlsOf = (nodes: readonly NodeAddress[]) => nodes.map(({ url }) => url);
    const found = await findMembers(this.client, urlsOf(up), urlsOf(down))
      .then((members) => survey(this.client, members)).catch(asFailure);
    if (found instanceof ClusterError) return null;
    const versions = new Set(found.cluster.reached.map(({ status }) => status.ringVersion));
    return versions.size === 1 ? found : null;
  }
}

/** Returns the record's versions as canonical text, so that equal records have equal texts. */
export function contentsOf(record: HeldRecord | null): string {
  if (record === null) return "";
  const versions = record.siblings.map(({ value, valueBase64, deleted, clock, dot, dots = [] }) =>
    JSON.stringify({ dot, clock, dots, value, valueBase64, deleted })
  );
  return versions.toSorted().join("\n");
}
