/**
 * What replicas ask of each other, and what they answer. A host carries these as they are: over HTTP
 * they are the parameters and the results of JSON-RPC calls.
 *
 * A new field must be optional, because nodes of earlier releases neither send nor read it. The type
 * check then asks for its guard in `nodes/rpc/message_guards.ts`.
 */
import type { CountsText } from "../gossip/counts.ts";
import type { Digest, StateLine } from "../gossip/gossip_core.ts";
import type { MembershipDifference, PartDigests } from "../membership/membership_difference.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { TreeHash, TreeNode } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { Siblings } from "../versions/versions.ts";
import type { ClientReply, ClientRequest, ErrorReply } from "./client_messages.ts";
import type { DoubtRecord, MissingDisk } from "./doubt.ts";
import type { NodeId } from "./ids.ts";
import type { Life, LifeStatus } from "./life.ts";
import type { SliceReply, SliceRequest } from "./listing.ts";
import type { Caveat, KeyDigest, KeyPlace } from "./records.ts";

/**
 * What a peer asks of a replica. The names are the JSON-RPC methods; `peer_methods.ts` says what is
 * done for each.
 */
export type PeerRequest = Timed & Question;

/** The sender's timeline; absent while it is 0. See `timelines.ts`. */
export interface Timed {
  readonly timeline?: number;
}

export type Question =
  | {
    readonly method: "replica.get";
    readonly key: string;
    /**
     * Asked as a stand-in, which answers with what it keeps for others. Otherwise only an owner
     * answers.
     */
    readonly standIn?: true;
    /** For a delete without a context: a node that knows of a doubt answers `range-lost`. */
    readonly forDelete?: true;
    /** For repair: a recovering node answers too, with what it holds so far. */
    readonly purpose?: "repair";
    /** For a transfer: the `bootNumber` with which the key was listed. Another life refuses. */
    readonly listedBy?: number;
  }
  | {
    readonly method: "replica.put";
    readonly key: string;
    /** The sender's whole record, never one version alone: see `clock.ts`. */
    readonly siblings: Siblings;
    readonly purpose: "replicate" | "repair" | "handoff";
    /** Keep it for that node, which cannot be reached, and deliver it when it is back. */
    readonly hintFor?: NodeId;
    /** May be acknowledged from memory: another replica commits before it acknowledges. */
    readonly buffered?: true;
    /**
     * The sender's era before it read what it sends; absent while it is 0. A copy that is two eras
     * old is refused: see `reaping.ts`.
     */
    readonly era?: number;
  }
  | SliceRequest
  /**
   * A round of gossip begins: the heartbeats and writes that the sender knows, in the order of the
   * nodes' ids. The fingerprint is of all else that it knows of them.
   */
  | {
    readonly method: "gossip.counts";
    readonly fingerprint: string;
    readonly counts: CountsText;
    readonly membership: string;
    /** The sender's W, here and in boot checks; absent if that is 2 or less. See `doubts.ts`. */
    readonly w?: number;
  }
  /**
   * Push-pull, first half: what the sender knows of whom, and which view of the membership it has.
   * Answered with a reconciliation.
   */
  | { readonly method: "gossip"; readonly digest: Digest; readonly membership: string }
  /** Push-pull, second half: the states that were wanted. */
  | { readonly method: "gossip.states"; readonly states: readonly StateLine[] }
  /**
   * A node has started, and asks what the receiver remembers of it; the same message later tells
   * that it has recovered. Answered with that, and the receiver's membership where it differs.
   */
  | {
    readonly method: "boot.check";
    readonly life: Life;
    readonly status: LifeStatus;
    readonly membership: PartDigests;
    /** The sender's era; absent while it is 0. See `disk_age.ts`. */
    readonly era?: number;
    readonly doubts?: DoubtRecord;
    readonly w?: number;
  }
  /** The sender waits for a restore. It sends the digest of its view, and its own entry. */
  | {
    readonly method: "restore.check";
    readonly name: string;
    readonly digest: string;
    readonly state: MembershipState;
  }
  /**
   * News of the membership. With `parts`, the state is all that the sender knows in them, and is
   * answered with what the receiver knows there.
   */
  | {
    readonly method: "membership";
    readonly state: MembershipState;
    readonly parts?: readonly number[];
  }
  /** A receiver asks for the keys of a range that it takes over, page by page. */
  | {
    readonly method: "range.keys";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
    readonly after: KeyPlace | null;
    /**
     * The asker is an owner that recovers: another recovering owner answers with what it has so
     * far.
     */
    readonly purpose?: "recovery";
    /** The `bootNumber` with which the earlier pages came. Another life refuses. */
    readonly listedBy?: number;
    /** The missing disks that the asker makes up for. */
    readonly missing?: readonly MissingDisk[];
  }
  /** A receiver asks the sender to fence the range; answered once the fence is durable. */
  | {
    readonly method: "range.fence";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
  }
  /**
   * To the range's register writer: the sender has given way to the receiver. With both null it
   * lifts the fence of the node that asks.
   */
  | {
    readonly method: "range.advance";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
    readonly sender: NodeId | null;
    readonly receiver: NodeId | null;
  }
  /** A register writer's registers. Answered with `stored` once they are durable. */
  | { readonly method: "range.confirm"; readonly state: MembershipState }
  /** A former owner asks which of these records the receiver does not hold in the same state. */
  | { readonly method: "orphan.check"; readonly keys: readonly KeyDigest[] }
  /** The sender has a damaged record at the position, and cannot read its key. Answered with `found`. */
  | { readonly method: "key.lookup"; readonly position: Position; readonly ringVersion: string }
  /** Anti-entropy: the roots of the ranges that both own. Answered with those that differ. */
  | {
    readonly method: "tree.roots";
    /** Where the ring is cut: see `Ring.grid`. On another one, the numbers mean other ranges. */
    readonly grid: string;
    readonly roots: readonly TreeNode[];
    /**
     * Each root is that of so many neighbouring ranges together, as far as both own them: root 2 of
     * 256 begins with range 512. Left out for 1.
     */
    readonly rangesEach?: number;
  }
  /** The children of some nodes of a range's tree. */
  | {
    readonly method: "tree.children";
    readonly grid: string;
    readonly range: number;
    readonly level: number;
    readonly nodes: readonly number[];
  }
  /** The keys in some leaves of a range's tree, page by page. */
  | {
    readonly method: "tree.keys";
    readonly grid: string;
    readonly range: number;
    readonly leaves: readonly number[];
    readonly after: KeyPlace | null;
  }
  /**
   * Asks which of these tombstones must stay: an owner must hold exactly them, any other member
   * nothing of their keys, and both must know the same membership. The receiver watches the others.
   */
  | {
    readonly method: "reap.ask";
    readonly plan: string;
    readonly keys: readonly KeyDigest[];
  }
  /**
   * A new era begins. Asks what has changed of the keys of these rounds, as the receiver has named
   * them, since it watches them. Owners mark the tombstones that have not.
   */
  | {
    readonly method: "reap.mark";
    readonly era: number;
    readonly plan: string;
    readonly rounds: readonly string[];
  }
  /** Every member agreed: drops the tombstones that are unchanged. */
  | { readonly method: "reap.drop"; readonly keys: readonly KeyDigest[] }
  | {
    readonly method: "forward";
    /** `node.dataId/start/sequence`, unique for ever: a copy of it must not write twice. */
    readonly requestId: string;
    readonly request: ClientRequest;
    readonly ringVersion: string;
  };

export type PeerMethod = PeerRequest["method"];

/** The request of that method. */
export type RequestOf<M extends PeerMethod> = PeerRequest & { readonly method: M };

export type RoundAnswer = readonly [round: string, refused: readonly string[]];

/** What a replica answers a peer. */
export type PeerReply =
  | {
    readonly status: "record";
    readonly siblings: Siblings;
    /** Releases fix this name on the wire. It has nothing to do with ranges in doubt. */
    readonly doubt?: Caveat;
  }
  | { readonly status: "stored" }
  | SliceReply
  /** The keys that a node holds at one position. */
  | { readonly status: "found"; readonly keys: readonly string[] }
  | {
    readonly status: "counts";
    /** By how much this node's counts are ahead of the sender's; null if the fingerprints differ. */
    readonly ahead: CountsText | null;
    /**
     * The digests of this node's view of the membership. Absent if the sender has the same view.
     */
    readonly membership?: PartDigests;
  }
  | {
    readonly status: "gossip";
    readonly newer: readonly StateLine[];
    readonly wanted: readonly NodeId[];
    /**
     * The digests of this node's view of the membership. Absent if the sender has the same view.
     */
    readonly membership?: PartDigests;
  }
  | {
    readonly status: "boot";
    /** The last life of the asker that this node knows of. */
    readonly remembered: Life | null;
    /** This node's own life. */
    readonly life: Life;
    readonly lifeStatus: LifeStatus;
    readonly membership?: MembershipDifference;
    /** What its own disk lacks: see `holdings.ts` and `trust.ts`. */
    readonly neverComplete?: readonly Position[];
    readonly blank?: true;
    readonly doubts?: DoubtRecord;
    readonly w?: number;
  }
  | {
    readonly status: "restore";
    readonly stage: "empty" | "waits" | "serves";
    readonly dataId: string;
    /** See `Boot`. */
    readonly ranAtMs?: number;
    readonly digest: string;
    /** Without its entries if the digests are equal. */
    readonly state: MembershipState;
  }
  | { readonly status: "membership"; readonly state: MembershipState }
  | { readonly status: "missing"; readonly keys: readonly string[] }
  | {
    readonly status: "roots";
    readonly differing: readonly number[];
    /** Ranges that this node does not own. */
    readonly unknown: readonly number[];
  }
  /** For each node that was asked for the hashes of its children, empty where there is nothing below. */
  | { readonly status: "tree"; readonly children: readonly (readonly TreeHash[])[] }
  | {
    readonly status: "keys";
    readonly keys: readonly KeyDigest[];
    readonly next: KeyPlace | null;
    /** For `range.keys`: the range was never complete on this disk. */
    readonly incomplete?: true;
    /** For `range.keys`: the life that lists. The next one may have another disk, without these keys. */
    readonly bootNumber?: number;
    /** For `range.keys`: the missing disks that this one has yet to make up for. */
    readonly missing?: readonly MissingDisk[];
  }
  | {
    readonly status: "reap";
    /** The era that this node has reached, durably if a new one was told. */
    readonly era: number;
    /**
     * For each round that this node watches: the round's name on this node, and the keys whose
     * tombstones must stay.
     */
    readonly rounds: readonly RoundAnswer[];
  }
  | { readonly status: "forwarded"; readonly reply: ClientReply }
  | ErrorReply;

/** Whether an exchange of views can begin with the reply. Only those name their timeline. */
export function namesTimeline<R extends { readonly status: string }>(reply: R): reply is R & Timed {
  return reply.status === "boot" || reply.status === "counts" || reply.status === "gossip";
}
