/**
 * Decides what a running node does about a *claim*: a member of another cluster has called the
 * node, and that cluster, when asked, lists the node's id as a member. Usually the node really is
 * that member, and founded a cluster of its own only because its directory was empty. No node can
 * tell which of the two clusters is the right one, so a node gives up its own cluster only if its
 * store is empty.
 *
 * | the node                                       | reaction                                   |
 * | ---------------------------------------------- | ------------------------------------------ |
 * | has no peers, and has acknowledged no write    | `follow`: it becomes that member           |
 * | is empty, and its cluster is part of the other | `start-over`: it does so with a new store  |
 * | has no peers, and cannot become that member    | `refuse-clients` while the claim lasts     |
 * | has peers                                      | `report`: it serves, but is not healthy    |
 *
 * A node with `--initial-config` or `--cluster-id` never changes its cluster.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import {
  belongsTo,
  type ClusterAnswer,
  membershipIn,
  type PeerAnswer,
  type StartFacts,
} from "./cluster_choice.ts";
import type { DiskMemory } from "./disk_memory.ts";
import type { NodeFlags } from "../config/flags.ts";
import { decideStart, withoutCluster } from "./start_decision.ts";

export interface ClaimFacts extends StartFacts {
  /** What the node's disk remembers, updated with the running node's current membership. */
  readonly disk: DiskMemory & { readonly initialConfig: ClusterAnswer["initialConfig"] };
  readonly answer: ClusterAnswer;
  /**
   * True if the store has no record, is not waiting for a refill, and is a file that can be set
   * aside.
   */
  readonly isEmpty: boolean;
  /** The answers of all the node's own peers. They are needed only if `isEmpty` is true. */
  readonly peers: readonly PeerAnswer[];
}

type Reaction = "follow" | "start-over" | "refuse-clients" | "report" | "ignore";

export function reactToClaim(facts: ClaimFacts, id: NodeId): Reaction {
  const { flags, file, disk, answer } = facts;
  if (belongsTo(disk, answer) || !mayBelongTo(flags, answer.initialConfig.config.cluster)) {
    return "ignore";
  }
  const own = membershipIn({ initialConfig: disk.initialConfig, ...disk.membership }, id);
  const isAlone = own.peers.length === 0;
  const asNew = { ...facts, disk: withoutCluster(disk), answers: [answer] };
  const mayChange = file === undefined && flags.clusterId === undefined;
  if (mayChange && decideStart(asNew).kind === "start") {
    const isUnused = own.entries().length === 1 && !disk.holdsWrites;
    if (isUnused && flags.peers === undefined) return "follow";
    // Starting over needs a new store, because a cluster's id is its first founder's data id. If
    // the node kept its data id, each cluster would accept the other's nodes.
    const theirs = membershipIn(answer, id);
    const isPart = own.entries().every(({ member }) => theirs.entry(member.id) !== undefined);
    // The nodes that stay behind will claim this node in turn. To keep it from switching back and
    // forth, the larger cluster wins. Of two clusters with the same members, one with keys wins
    // over one without.
    const givesWay = own.entries().length < theirs.entries().length ||
      (answer.hasKeys && !mayPeersHaveKeys(facts));
    if (facts.isEmpty && isPart && givesWay && own.isActive(id)) return "start-over";
  }
  return isAlone ? "refuse-clients" : "report";
}

/**
 * True if any of the node's peers may hold keys of its cluster. A peer is assumed to hold some
 * unless it reports that it has none, or belongs to another cluster.
 */
function mayPeersHaveKeys({ disk, peers }: ClaimFacts): boolean {
  return peers.some((peer) => peer.kind !== "cluster" || (belongsTo(disk, peer) && peer.hasKeys));
}

/**
 * True unless `--cluster` names a different cluster, in which case the operator wants a separate
 * one.
 */
export function mayBelongTo({ config }: NodeFlags, cluster: string): boolean {
  return (config.cluster ?? cluster) === cluster;
}
