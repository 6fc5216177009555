/**
 * The requests that nodes send to each other, and their replies. Over HTTP, these messages are the
 * parameters and results of JSON-RPC calls. The *caller* sends a request, and the *callee* answers.
 *
 * A new field must be optional, because nodes of the last release neither send nor read it. The
 * type check then demands a validator for the field in `nodes/rpc/message_guards.ts`.
 */
import type { CountsText } from "../gossip/counts.ts";
import type { Digest, StateLine } from "../gossip/gossip_core.ts";
import type { PartDigests } from "../membership/membership_difference.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { TreeNode } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { Siblings } from "../versions/versions.ts";
import type { ClientRequest } from "./client_messages.ts";
import type { DoubtRecord, MissingDisk } from "./doubt.ts";
import type { Micros, NodeId } from "./ids.ts";
import type { Life, LifeStatus } from "./life.ts";
import type { SliceRequest } from "./listing.ts";
import type { KeyDigest, KeyPlace } from "./records.ts";

export type { PeerReply, RoundAnswer } from "./peer_replies.ts";

/** A peer's request. `peer_methods.ts` says which part of the callee answers each `method`. */
export type PeerRequest = Timed & Question;

/**
 * The timeline of a message's sender identifies the last restore of all disks from snapshots, by
 * the era with which that restore began. The field is absent if the sender's membership records no
 * restore. `Outbox` adds the field, and `recovery/timelines.ts` uses it to keep a restored cluster
 * apart from disks that have missed the restore.
 */
export interface Timed {
  readonly timeline?: number;
}

export type Question =
  | {
    readonly method: "replica.get";
    readonly key: string;
    /**
     * True if the callee is asked as a stand-in, and so answers even if it does not own the key.
     * Without `standIn` or `purpose`, only an owner that still serves the range answers.
     */
    readonly standIn?: true;
    /**
     * True if the read is for a delete without a context. If the callee knows that the key's range
     * may lack writes of missing disks, it refuses with `range-lost`, because a returning disk
     * could undo the delete.
     */
    readonly forDelete?: true;
    /**
     * The caller's era, if that is at least 2. A callee that is two eras behind may hold deleted
     * values, and refuses. A reverted machine is asked before gossip has told it of its age.
     */
    readonly era?: number;
    /**
     * Set by anti-entropy, transfers and the repair of damaged records, whose reads count for no
     * quorum. The callee then need not be an owner or have a disk that is trusted for reads, and
     * includes versions that it has sent to peers but is still storing.
     */
    readonly purpose?: "repair";
    /**
     * For a range's transfer: the `bootNumber` of the `keys` reply that listed the key. A callee
     * that has restarted since then refuses, because it may be on a disk that lacks the key.
     */
    readonly listedBy?: number;
  }
  | {
    readonly method: "replica.put";
    readonly key: string;
    /**
     * All siblings of the key that the caller has stored, is storing or has read. A version is
     * never sent without its siblings, because its clock could cover a sibling that the callee has
     * not seen (`versions/clock.ts`).
     */
    readonly siblings: Siblings;
    readonly purpose: "replicate" | "repair" | "handoff";
    /**
     * The owner for which the callee stands in. With `hintFor`, any member may store the record,
     * together with a hint for that owner. Without `hintFor`, the callee must be an owner that has
     * not stopped serving (fenced) the range.
     */
    readonly hintFor?: NodeId;
    /** True if the callee may acknowledge the record from memory, before its commit. */
    readonly buffered?: true;
    /**
     * The caller's era (the cluster's counter for reaping tombstones) when it began the work that
     * read `siblings`; absent for era 0.
     *
     * Invariant: `era` is never later than the era in which the record was read, however late the
     * record is sent. The one exception is an import, which a node sends to itself. Old copies
     * expire by `era`: see "Reaping tombstones" in docs/design.md.
     *
     * - If the callee is at most one era ahead of `era`, the record is recent enough to be stored.
     * - If the callee is two or more eras ahead, it refuses with `too-late`, because the record may
     *   hold a value whose tombstone has been reaped.
     */
    readonly era?: number;
  }
  | SliceRequest
  /**
   * Begins a round of gossip. `counts` has the heartbeat and the count of disk changes of each node
   * that the caller knows, in the order of their ids. `fingerprint` is a digest of the rest of
   * those nodes' states. `membership` is the version of the caller's durable membership.
   */
  | {
    readonly method: "gossip.counts";
    readonly fingerprint: string;
    readonly counts: CountsText;
    readonly membership: string;
    /** The time on the caller's clock (`repair/clock_watch.ts`). Absent from 0.7.0. */
    readonly time?: Micros;
    /** The caller's configured W, for judging whether writes may be lost; absent if at most 2. */
    readonly w?: number;
  }
  /**
   * Begins a round of push-pull gossip. `digest` says how recent the caller's state of each node
   * is, and `membership` is the version of the caller's durable membership.
   */
  | { readonly method: "gossip"; readonly digest: Digest; readonly membership: string }
  /**
   * Delivers the gossip states that the callee wanted, or another start (life) of the callee that
   * the caller remembers.
   */
  | { readonly method: "gossip.states"; readonly states: readonly StateLine[] }
  /**
   * A restarted node sends a boot check to ask what the callee remembers of its last start (its
   * life), and where their views of the membership differ. Later boot checks spread doubts about
   * lost writes and, if gossip is off, lives and membership changes (`recovery/boot_checks.ts`).
   */
  | {
    readonly method: "boot.check";
    readonly life: Life;
    readonly status: LifeStatus;
    readonly membership: PartDigests;
    /**
     * The caller's durable era, the counter for reaping tombstones; absent for era 0. A callee
     * whose disk is from an earlier start, and is two or more eras behind, normally suspects that
     * its disk is an outdated backup (`recovery/disk_age.ts`).
     */
    readonly era?: number;
    /** The time on the caller's clock (`repair/clock_watch.ts`). Absent from 0.7.0. */
    readonly time?: Micros;
    readonly doubts?: DoubtRecord;
    /** The caller's configured W, for judging whether writes may be lost; absent if at most 2. */
    readonly w?: number;
  }
  /**
   * Asks how far the callee has come in the restore from snapshots called `name`, for which the
   * caller waits. `digest` identifies the caller's view of the membership. `state` has the caller's
   * record of restores and its own membership entry, if saved, and all other saved entries only if
   * the caller has left the cluster.
   */
  | {
    readonly method: "restore.check";
    readonly name: string;
    readonly digest: string;
    readonly state: MembershipState;
  }
  /**
   * Delivers entries of the membership, which the callee merges. Without `parts`, it answers
   * `stored` at once. With `parts`, `state` is all that the caller has saved in those parts of the
   * membership, and the callee answers with its own entries there that the caller did not send.
   */
  | {
    readonly method: "membership";
    readonly state: MembershipState;
    readonly parts?: readonly number[];
  }
  /**
   * Asks an owner for one page of a range's keys and digests, in order to copy the range. Like
   * `range.fence` and `range.advance`, the request is refused with `ring-moved` unless the callee
   * knows a range with exactly this `start`, `end` and `epoch` (version of its owners).
   */
  | {
    readonly method: "range.keys";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
    readonly after: KeyPlace | null;
    /**
     * Set if the caller already owns the range and is copying it again. The callee then lists its
     * keys even if its own disk is still being refilled, or two such owners would wait for each
     * other. If `purpose` is absent, the caller must be next to become an owner of the range, and
     * the callee's disk must be trusted for reads of the range.
     */
    readonly purpose?: "recovery";
    /**
     * The `bootNumber` of the earlier pages; absent for the first page. A callee that has restarted
     * since refuses, so that one disk supplies all pages and records of a pass over the range.
     */
    readonly listedBy?: number;
    /**
     * The range's missing disks that the caller knows of: its own earlier disks whose data it is
     * copying back, and those of removed owners. If W disks are missing, the range may have lost
     * writes.
     */
    readonly missing?: readonly MissingDisk[];
  }
  /** Asks an outgoing owner to stop serving a range. `stored` means that this fence is durable. */
  | {
    readonly method: "range.fence";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
  }
  /**
   * Asks for the next version (epoch) of a range's list of owners, from the one node that may write
   * it. The `membership` reply has the new list, and is sent once that list is durable.
   *
   * - With `sender` and `receiver`, the receiver replaces the sender as an owner, in the same slot.
   * - With only one of the two, that node is dropped from the owners or added to them.
   * - With neither, the owners stay. The new epoch lets a caller that has stopped serving (fenced)
   *   the range serve it again, or settles whether a leaving caller has become an owner.
   */
  | {
    readonly method: "range.advance";
    readonly start: Position;
    readonly end: Position;
    readonly epoch: number;
    readonly sender: NodeId | null;
    readonly receiver: NodeId | null;
  }
  /** Sends an owner some of its ranges' lists of owners. `stored` means that they are durable. */
  | { readonly method: "range.confirm"; readonly state: MembershipState }
  /**
   * Asks an owner which of the caller's records it does not hold with the same digest. A former
   * owner or stand-in asks before it drops its copies. A node on a returned disk asks before it
   * reports the disk as back.
   */
  | { readonly method: "orphan.check"; readonly keys: readonly KeyDigest[] }
  /**
   * Asks for the callee's keys at `position`, where the caller has a record with an unreadable key.
   * A callee without such keys refuses if it has another `ringVersion`: a copy may be moving.
   */
  | { readonly method: "key.lookup"; readonly position: Position; readonly ringVersion: string }
  /** Asks the callee to compare the Merkle roots of ranges that both nodes own (anti-entropy). */
  | {
    readonly method: "tree.roots";
    /** The caller's `Ring.grid`. A callee with another grid refuses: its range numbers differ. */
    readonly grid: string;
    readonly roots: readonly TreeNode[];
    /**
     * The number of neighbouring ranges that each root covers; absent for 1. With 256, root 2
     * combines those of the ranges 512 to 767 that both nodes own.
     */
    readonly rangesEach?: number;
  }
  /** Asks for the hashes of the children of `nodes`, which lie at `level` of a range's tree. */
  | {
    readonly method: "tree.children";
    readonly grid: string;
    readonly range: number;
    readonly level: number;
    readonly nodes: readonly number[];
  }
  /** Asks for one page of the keys and digests in some leaves of a range's Merkle tree. */
  | {
    readonly method: "tree.keys";
    readonly grid: string;
    readonly range: number;
    readonly leaves: readonly number[];
    readonly after: KeyPlace | null;
  }
  /**
   * The first step of reaping tombstones (`repair/reaping.ts`). The callee begins to watch the keys
   * for changes, and then checks that it holds exactly the given record as an owner, or nothing as
   * another member. It objects to a key if that check fails, and also, for example, if the key's
   * range is moving or `plan` is not its own digest of the members and their tokens.
   */
  | {
    readonly method: "reap.ask";
    /** The time on the caller's clock (`repair/clock_watch.ts`). Absent from 0.7.0. */
    readonly time?: Micros;
    readonly plan: string;
    readonly keys: readonly KeyDigest[];
  }
  /**
   * The second step of reaping tombstones. The callee confirms `era`, the cluster's counter for
   * reaping, once it has stored that era, or else refuses. `rounds` has the callee's own names for
   * the batches of keys that are due, and may be empty. The callee objects to a key if, for
   * example, the key has changed or its range is moving, and marks the other tombstones as ready to
   * drop.
   */
  | {
    readonly method: "reap.mark";
    readonly era: number;
    readonly plan: string;
    readonly rounds: readonly string[];
  }
  /**
   * The last step of reaping tombstones, sent to the owners of the keys to which no member has
   * objected. The callee deletes each key's tombstone or shortens its values' clocks, unless the
   * record has changed.
   */
  | { readonly method: "reap.drop"; readonly keys: readonly KeyDigest[] }
  | {
    readonly method: "forward";
    /**
     * Identifies the request as `node.dataId/start/sequence`, where `start` combines the caller's
     * incarnation and boot number.
     *
     * Invariant: during one boot, a callee carries out at most one write for each id
     * (`KnownForwards`, which is kept only in memory). The ids of reads are not checked.
     *
     * - A new id is remembered for twice the write's timeout. A full table refuses the write.
     * - A duplicate of a write that the callee remembers gets the original's outcome.
     * - A write whose id the callee may have let expire is refused with `too-late`. That refusal
     *   is not definite if the callee has forgotten this write or a later one of the caller's boot.
     */
    readonly requestId: string;
    /**
     * For a write, the caller's time when the request began, in µs. A machine that was reverted
     * with its memory uses ids again. The callee refuses a write whose id it knows with another
     * stamp.
     */
    readonly stampUs?: number | undefined;
    readonly request: ClientRequest;
    /** The caller's `Ring.version`. Traces show it, and the callee does not read it. */
    readonly ringVersion: string;
  };

export type PeerMethod = PeerRequest["method"];

export type RequestOf<M extends PeerMethod> = PeerRequest & { readonly method: M };

/** True if the reply can begin a membership exchange, and so names its sender's last restore. */
export function namesTimeline<R extends { readonly status: string }>(reply: R): reply is R & Timed {
  return reply.status === "boot" || reply.status === "counts" || reply.status === "gossip";
}
