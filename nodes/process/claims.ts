/**
 * What a running node does about a *claim*: a member of another cluster has called it, and that
 * cluster, when asked, lists the node's id as a member. Usually the node is that member, and has
 * founded a cluster because its directory was empty.
 *
 * | the node                                         | reaction                                    |
 * | ------------------------------------------------ | ------------------------------------------- |
 * | has no peers, and has acknowledged no write      | `follow`: it becomes that member            |
 * | is empty, and its cluster is part of the other   | `start-over`: likewise, with a new store    |
 * | has no peers, and cannot become that member      | `refuse-clients` while the claim lasts      |
 * | has peers                                        | `report`: it serves, but is not healthy     |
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
  /** With the node's present membership. */
  readonly disk: DiskMemory & { readonly initialConfig: ClusterAnswer["initialConfig"] };
  readonly answer: ClusterAnswer;
  /** The store has no record, waits for none, and can be set aside. */
  readonly isEmpty: boolean;
  /** The answers of all its peers. They matter only if it is empty. */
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
  if (file === undefined && decideStart(asNew).kind === "start") {
    const isUnused = own.entries().length === 1 && !disk.holdsWrites;
    if (isUnused && flags.peers === undefined) return "follow";
    // A new store is needed because the first founder's data id is its cluster's id: with the old
    // one, each cluster would accept the other's nodes.
    const theirs = membershipIn(answer, id);
    const isPart = own.entries().every(({ member }) => theirs.entry(member.id) !== undefined);
    // The nodes that stay behind claim this one in turn. So that no node goes back and forth, the
    // larger cluster wins, and of two with the same members, one with keys wins over one without.
    const givesWay = own.entries().length < theirs.entries().length ||
      (answer.hasKeys === true && !mayPeersHaveKeys(facts));
    if (facts.isEmpty && isPart && givesWay && own.isActive(id)) return "start-over";
  }
  return isAlone ? "refuse-clients" : "report";
}

/** A peer that does not say so may have keys. One that is in another cluster has none of this one. */
function mayPeersHaveKeys({ disk, peers }: ClaimFacts): boolean {
  return peers.some((peer) =>
    peer.kind !== "cluster" || (belongsTo(disk, peer) && peer.hasKeys !== false)
  );
}

/** False if `--cluster` names another cluster: then the operator wants a second one. */
export function mayBelongTo({ config }: NodeFlags, cluster: string): boolean {
  return (config.cluster ?? cluster) === cluster;
}
