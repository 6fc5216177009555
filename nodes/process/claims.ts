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
 * | has peers                                        | `ignore`: it only refuses the callers       |
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { belongsTo, type ClusterAnswer, membershipIn, type StartFacts } from "./cluster_choice.ts";
import type { DiskMemory } from "./disk_memory.ts";
import type { NodeFlags } from "./flags.ts";
import { decideStart, withoutCluster } from "./start_decision.ts";

export interface ClaimFacts extends StartFacts {
  /** With the node's present membership. */
  readonly disk: DiskMemory & { readonly initialConfig: ClusterAnswer["initialConfig"] };
  readonly answer: ClusterAnswer;
  /** The store has no record, waits for none, and can be set aside. */
  readonly isEmpty: boolean;
}

type Reaction = "follow" | "start-over" | "refuse-clients" | "ignore";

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
    // The nodes that stay behind claim this one in turn. Only the larger cluster wins, so no node
    // goes back and forth. A new store is needed because the first founder's data id is its cluster's
    // id: with the old one, each cluster would accept the other's nodes.
    const theirs = membershipIn(answer, id);
    const isPart = own.entries().length < theirs.entries().length &&
      own.entries().every(({ member }) => theirs.entry(member.id) !== undefined);
    if (facts.isEmpty && isPart && own.isActive(id)) return "start-over";
  }
  return isAlone ? "refuse-clients" : "ignore";
}

/** False if `--cluster` names another cluster: then the operator wants a second one. */
export function mayBelongTo({ config }: NodeFlags, cluster: string): boolean {
  return (config.cluster ?? cluster) === cluster;
}
