/**
 * Computes the answers of `/ready`, `/ready?quorum` and `/ready?started`. Plain `/ready` fails only
 * on evidence of the node's own fault, so an outage of its peers takes no node out of a load
 * balancer. The other two gate a rolling update.
 */
import type { Membership } from "../../lib/dynamo/membership/membership.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Member, MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import { whyNoQuorum } from "./fitness.ts";
import { type Refusal, refusalIn } from "./call_failures.ts";
import type { PeerContacts } from "./peer_contacts.ts";
import type { Reachability } from "./reachability.ts";

/**
 * The parts of the node that decide its readiness. They can change, so they are read for each
 * answer.
 */
interface OwnNode {
  readonly state: "serving" | "draining" | "stopping";
  readonly config: ClusterConfig;
  readonly boot: { readonly self: NodeId };
  readonly replica: Replica;
  readonly membership: Membership;
  readonly members: readonly Member[];
  readonly memberStatus: MemberStatus | null;
  readonly store: { readonly failure: string | null };
  readonly contacts: PeerContacts;
  readonly gate: { readonly whyClosed: string | null };
  readonly reachability: Reachability;
  whyNotServing(): string | null;
  whyNoExport(): string | null;
}

/** The reason why a node is not ready, as the title and detail of the HTTP problem. */
interface Unready {
  readonly title: string;
  readonly detail: string;
}

const REFUSALS: Readonly<Record<Refusal["kind"], string>> = {
  secret: "The node and its peers have different secrets",
  certificate: "A certificate is refused between the node and its peers",
  identity: "The node's peers take it for a node of another cluster",
};

export class Readiness {
  /** True if the check of `/ready?quorum` has passed at least once since the start. */
  private hasHadQuorum = false;

  constructor(private readonly node: OwnNode) {}

  /** `/ready`: the fault for which clients should prefer other nodes; null if the node has none. */
  get plain(): Unready | null {
    const { node } = this;
    const { state, memberStatus, store: { failure }, replica, contacts } = node;
    if (state === "draining") return unready("The node is stopping", "the node is about to stop");
    if (memberStatus === "left") return unready("The node has left the cluster");
    if (memberStatus === "removed") return unready("The node was removed from the cluster");
    return because("The node is stopping", node.whyNotServing()) ??
      because("The node is starting", node.whyNoExport()) ??
      because("Another cluster claims the node", contacts.claim) ??
      because("The node waits for a restore", replica.restoring && replica.diskSuspicion) ??
      because("The node's disk may be outdated", replica.diskSuspicion) ?? this.refusal ??
      because("The node may not serve keys without a token", node.gate.whyClosed) ??
      because("The node's storage fails", failure && `the storage fails: ${failure}`);
  }

  /**
   * `/ready?quorum`: null only if `/ready` passes, and the default quorums can be met with this
   * node's help.
   */
  get quorum(): Unready | null {
    const { replica, reachability } = this.node;
    const { status, waitingFor } = replica.recovery;
    const waits = `reads do not use the node's disk yet: it waits for ${waitingFor.join(", ")}`;
    const peers = this.peersToCall;
    const why = this.plain ??
      because(
        "The node's disk is not confirmed or complete",
        status === "settled" ? null : waits,
      ) ??
      because("Too few members are within reach", this.whyTooFewInReach) ??
      because("No peer reaches the node", peers.length === 0 ? null : reachability.whyUnreached);
    if (why === null) this.hasHadQuorum = true;
    return why;
  }

  /**
   * The reason why the members that this node reaches cannot meet the default quorums; null if they
   * can.
   */
  get whyTooFewInReach(): string | null {
    const { config, membership, replica, boot: { self } } = this.node;
    const up = new Set([...this.peersUp, ...membership.isActive(self) ? [self] : []]);
    const refilling = this.peersUp.filter((id) => replica.isRefilling(id));
    return whyNoQuorum(config, membership.ring, up, refilling);
  }

  /**
   * `/ready?started`: the same as `/ready?quorum` until that has passed once, and then the same as
   * `/ready`.
   */
  get started(): Unready | null {
    return this.hasHadQuorum ? this.plain : this.quorum;
  }

  /**
   * Must be called often. Records a passing quorum check even if nobody requests `/ready`, and
   * checks whether peers can reach the node.
   */
  poll(): Promise<void> {
    this.hasHadQuorum ||= this.quorum === null;
    return this.node.reachability.poll(() => this.peersToCall);
  }

  private get peersUp(): NodeId[] {
    const { peers } = this.node.replica.stats();
    return this.node.members.map(({ id }) => id).filter((id) => peers[id]?.up);
  }

  /**
   * The peers that should be calling this node: none if it is not a member, because nobody calls a
   * non-member.
   */
  private get peersToCall(): NodeId[] {
    return this.node.membership.isActive(this.node.boot.self) ? this.peersUp : [];
  }

  /**
   * The problem to report if this node's calls are refused, or if no peer has reached it since its
   * start and a peer's call back to it was refused; null otherwise.
   */
  private get refusal(): Unready | null {
    const { contacts: { refusal }, reachability: { wasReached, failures, whyUnreached } } =
      this.node;
    if (refusal !== null) return unready(REFUSALS[refusal.kind], refusal.reason);
    const [kind] = wasReached ? [] : failures.flatMap(({ reason }) => refusalIn(reason) ?? []);
    return kind === undefined ? null : because(REFUSALS[kind], whyUnreached);
  }
}

function unready(title: string, detail: string = title.toLowerCase()): Unready {
  return { title, detail };
}

function because(title: string, detail: string | null): Unready | null {
  return detail === null ? null : { title, detail };
}
