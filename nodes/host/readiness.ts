/**
 * Judges whether a node is ready, from one table of reasons. Each reason says which form of
 * `/ready` it fails, and which requests the node refuses meanwhile.
 *
 * Plain `/ready` fails only on evidence of the node's own fault, so an outage of its peers takes no
 * node out of a load balancer. `/ready?quorum` and `/ready?started` gate a rolling update.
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
}

/** The reason why a node is not ready, as the title and detail of the HTTP problem. */
interface Unready {
  readonly title: string;
  readonly detail: string;
}

/**
 * The kinds of requests that a node can refuse.
 *
 * - `keys`: clients' requests to `/kv`, as they arrive.
 * - `writes`: puts and deletes of clients, also forwarded ones, just before they are carried out.
 * - `operations`: an operator's changes, repairs, imports and listings.
 * - `exports`: pages of the node's records.
 * - `peers`: the calls of other nodes.
 */
const REQUEST_KINDS = ["keys", "writes", "operations", "exports", "peers"] as const;
type RequestKind = typeof REQUEST_KINDS[number];

/** The quorums that a write has asked for, in place of the node's defaults. */
type WriteQuorums = Partial<Pick<ClusterConfig, "w" | "pw">>;

interface Reason {
  readonly title: string;
  /** The mildest form of `/ready` that fails. If `plain` fails, so does `quorum`. */
  readonly fails: "plain" | "quorum";
  readonly refuses: readonly RequestKind[];
  /** Returns the detail while the reason holds for `w` acknowledgements, and otherwise null. */
  readonly why: (node: OwnNode, w: number) => string | null;
}

/** If several reasons hold, the first is reported. */
const REASONS: readonly Reason[] = [
  {
    title: "The node is stopping",
    fails: "plain",
    refuses: [],
    why: ({ state }) => state === "draining" ? "the node is about to stop" : null,
  },
  {
    title: "The node has left the cluster",
    fails: "plain",
    refuses: [],
    why: ({ memberStatus }) => memberStatus === "left" ? "the node has left the cluster" : null,
  },
  {
    title: "The node was removed from the cluster",
    fails: "plain",
    refuses: [],
    why: ({ memberStatus }) =>
      memberStatus === "removed" ? "the node was removed from the cluster" : null,
  },
  {
    title: "The node is stopping",
    fails: "plain",
    refuses: ["keys", "operations", "exports", "peers"],
    why: ({ state }) => state === "stopping" ? "the node is stopping" : null,
  },
  {
    title: "The node is starting",
    fails: "plain",
    refuses: ["keys", "operations", "exports"],
    why: ({ replica }) =>
      replica.isReady ? null : "the node is asking its peers what they remember of it",
  },
  {
    title: "Another cluster claims the node",
    fails: "plain",
    refuses: ["keys", "operations"],
    why: ({ contacts }) => contacts.claim,
  },
  {
    title: "The node waits for a restore",
    fails: "plain",
    refuses: [],
    why: ({ replica }) => replica.restoring && replica.diskSuspicion,
  },
  {
    title: "The node's disk may be outdated",
    fails: "plain",
    refuses: [],
    why: ({ replica }) => replica.diskSuspicion,
  },
  {
    title: "The node and its peers have different secrets",
    fails: "plain",
    refuses: [],
    why: (node) => whyAtFault(node, "secret"),
  },
  {
    title: "A certificate is refused between the node and its peers",
    fails: "plain",
    refuses: [],
    why: (node) => whyAtFault(node, "certificate"),
  },
  {
    title: "The node's peers take it for a node of another cluster",
    fails: "plain",
    refuses: [],
    why: (node) => whyAtFault(node, "identity"),
  },
  {
    title: "The node may not serve keys without a token",
    fails: "plain",
    refuses: ["keys"],
    why: ({ gate }) => gate.whyClosed,
  },
  {
    title: "The node's storage fails",
    fails: "plain",
    refuses: [],
    why: ({ store: { failure } }) => failure && `the storage fails: ${failure}`,
  },
  {
    // This is no proof of the node's own fault: a peer with a wrong secret turns well nodes away.
    title: "Too many members turn the node away",
    fails: "quorum",
    refuses: ["writes"],
    why: ({ contacts }, w) => contacts.refusals.whyTooFew(w),
  },
  {
    title: "The node's disk is not confirmed or complete",
    fails: "quorum",
    refuses: [],
    why: ({ replica: { recovery: { status, waitingFor } } }) =>
      status === "settled"
        ? null
        : `reads do not use the node's disk yet: it waits for ${waitingFor.join(", ")}`,
  },
  {
    title: "Too few members are within reach",
    fails: "quorum",
    refuses: [],
    why: whyTooFewInReach,
  },
  {
    title: "No peer reaches the node",
    fails: "quorum",
    refuses: [],
    why: (node) => peersToCall(node).length === 0 ? null : node.reachability.whyUnreached,
  },
];

const OWN_FAULTS = REASONS.filter(({ fails }) => fails === "plain");
/** The reasons that refuse each kind of request. Every request checks them, so they are listed. */
const REFUSING = new Map(
  REQUEST_KINDS.map((kind) => [kind, REASONS.filter(({ refuses }) => refuses.includes(kind))]),
);

export class Readiness {
  /** True if the check of `/ready?quorum` has passed at least once since the start. */
  private hasHadQuorum = false;

  constructor(private readonly node: OwnNode) {}

  /** Returns the reason why the node refuses requests of this kind; null if it serves them. */
  whyRefused(kind: RequestKind, write?: WriteQuorums): string | null {
    return this.firstOf(REFUSING.get(kind) ?? [], write)?.detail ?? null;
  }

  /** `/ready`: the fault for which clients should prefer other nodes; null if the node has none. */
  get plain(): Unready | null {
    return this.firstOf(OWN_FAULTS);
  }

  /**
   * `/ready?quorum`: null only if `/ready` passes, and the default quorums can be met with this
   * node's help.
   */
  get quorum(): Unready | null {
    const why = this.firstOf(REASONS);
    if (why === null) this.hasHadQuorum = true;
    return why;
  }

  /**
   * `/ready?started`: the same as `/ready?quorum` until that has passed once, and then the same as
   * `/ready`.
   */
  get started(): Unready | null {
    return this.hasHadQuorum ? this.plain : this.quorum;
  }

  /**
   * The reason why the members that this node reaches cannot meet the default quorums; null if they
   * can.
   */
  get whyTooFewInReach(): string | null {
    return whyTooFewInReach(this.node);
  }

  /**
   * Must be called often. Records a passing quorum check even if nobody requests `/ready`, and
   * checks whether peers can reach the node.
   */
  poll(): Promise<void> {
    this.hasHadQuorum ||= this.quorum === null;
    return this.node.reachability.poll(() => peersToCall(this.node));
  }

  private firstOf(reasons: readonly Reason[], write?: WriteQuorums): Unready | null {
    const { config } = this.node;
    const w = Math.max(write?.w ?? config.w, write?.pw ?? config.pw);
    for (const { title, why } of reasons) {
      const detail = why(this.node, w);
      if (detail !== null) return { title, detail };
    }
    return null;
  }
}

function whyTooFewInReach(node: OwnNode): string | null {
  const { config, membership, replica, boot: { self } } = node;
  const peers = peersUp(node);
  const up = new Set([...peers, ...membership.isActive(self) ? [self] : []]);
  return whyNoQuorum(config, membership.ring, up, peers.filter((id) => replica.isRefilling(id)));
}

function peersUp({ replica, members }: OwnNode): NodeId[] {
  const { peers } = replica.stats();
  return members.map(({ id }) => id).filter((id) => peers[id]?.up);
}

/**
 * Returns the peers that should be calling this node: none if it is not a member, because nobody
 * calls a non-member.
 */
function peersToCall(node: OwnNode): NodeId[] {
  return node.membership.isActive(node.boot.self) ? peersUp(node) : [];
}

/**
 * Returns the detail of a refusal of this kind that seems to be this node's own fault, or null.
 * Either this node's calls are refused, or no peer has reached the node since its start and a
 * peer's call back to it was refused.
 */
function whyAtFault({ contacts, reachability }: OwnNode, kind: Refusal["kind"]): string | null {
  const refusal = contacts.refusals.ownFault;
  if (refusal !== null) return refusal.kind === kind ? refusal.reason : null;
  const { wasReached, failures, whyUnreached } = reachability;
  const [first] = wasReached ? [] : failures.flatMap(({ reason }) => refusalIn(reason) ?? []);
  return first === kind ? whyUnreached : null;
}
