/**
 * Observations are what a replica reports about itself, for `/events`, metrics, traces and the
 * dashboard. No part of the protocol core reads them.
 */
import type { DownCause } from "../gossip/down_cause.ts";
import type { RecoveryCause } from "./boot.ts";
import type { ClientRequest, ErrorReply, ReplicaTrace } from "./client_messages.ts";
import type { MemberStatus, Micros, NodeId } from "./ids.ts";

export type Observation =
  | {
    readonly type: "request";
    readonly method: ClientRequest["method"];
    readonly key: string;
    readonly outcome: "ok" | "absent" | ErrorReply["error"]["code"];
    /**
     * The time from when this node last began to coordinate the request until it answered, in µs.
     * The observation itself is emitted later if the coordinator still waits for some replicas.
     */
    readonly tookUs: number;
    /** The request's R or W. With PR or PW, the coordinator may wait for more answers. */
    readonly needed: number;
    /**
     * All replicas that were asked, including those that answered after the client's reply. Empty
     * if the host has no reader for these details (`EffectSink.isWatched`).
     */
    readonly replicas: readonly ReplicaTrace[];
  }
  | { readonly type: "forward"; readonly key: string; readonly to: NodeId }
  | { readonly type: "read-repair"; readonly key: string; readonly to: NodeId }
  | { readonly type: "siblings"; readonly key: string; readonly count: number }
  /** A change has left the key's record with two versions under one dot (`versions/twins.ts`). */
  | { readonly type: "dot-reused"; readonly key: string }
  | { readonly type: "silent"; readonly peer: NodeId; readonly key: string }
  | {
    readonly type: "call-failed";
    readonly to: NodeId;
    readonly method: string;
    readonly reason: string;
  }
  | { readonly type: "storage-failed"; readonly key: string; readonly reason: string }
  | {
    readonly type: "node-down";
    readonly peer: NodeId;
    readonly phi: number | null;
    readonly cause: DownCause;
  }
  | { readonly type: "node-up"; readonly peer: NodeId }
  | { readonly type: "hint-stored"; readonly key: string; readonly for: NodeId }
  | {
    readonly type: "hint-delivered";
    readonly key: string;
    readonly for: NodeId;
    /** The node that took the record: the hint's target, or another owner in its place. */
    readonly to: NodeId;
  }
  | {
    readonly type: "anti-entropy";
    readonly peer: NodeId;
    readonly ranges: number;
    readonly rangesDiffering: number;
    readonly keysRepaired: number;
    readonly tookUs: Micros;
  }
  /** A scrub has found `wrong` leaves of a range's Merkle tree that disagree with the disk. */
  | { readonly type: "scrub"; readonly range: number; readonly wrong: number }
  /**
   * A refill, in which this node copies all its ranges again, has begun or has resumed after a
   * restart. The node's disk counts as replaced or rolled back.
   */
  | { readonly type: "recovering"; readonly cause: RecoveryCause }
  /**
   * A refill has ended: this node has copied all its ranges from their remaining other owners. A
   * range that none of those owners had in full may still lack data.
   */
  | { readonly type: "caught-up" }
  /** An operator has accepted the loss of data in this number of ranges. */
  | { readonly type: "loss-accepted"; readonly ranges: number }
  /**
   * This node is a member again, but runs on a data directory with which it was once removed. The
   * node serves nothing, and must be started on an empty directory.
   */
  | { readonly type: "old-directory" }
  /**
   * This node's disk is so old that it may hold values whose tombstones were reaped, or was left
   * out of a restore, so the node serves nothing. `refillable` is true if each of the node's ranges
   * has another owner with a complete disk. The host may then set the disk aside and start on an
   * empty one. Otherwise an operator must decide.
   */
  | { readonly type: "disk-outdated"; readonly refillable: boolean; readonly reason: string }
  /**
   * This node's machine was put back to a snapshot with its memory. The node has saved that its
   * disk was rolled back, and serves nothing. The host must start it again on the same disk.
   */
  | { readonly type: "reverted"; readonly reason: string }
  /**
   * Clients no longer wait for the roll call, in which this node asks its peers whether its disk is
   * up to date. `heard` lists the members that have answered.
   */
  | { readonly type: "boot-checked"; readonly heard: readonly NodeId[] }
  | { readonly type: "member"; readonly member: NodeId; readonly memberStatus: MemberStatus }
  /**
   * This node has finished the transfer of a range, and the peer in charge of the range's list of
   * owners has replied that this node is an owner. Not emitted if that reply is lost or late. A
   * node that is itself in charge of the list emits only `range-moved`.
   */
  | {
    readonly type: "range-taken";
    readonly range: number;
    readonly from: NodeId | null;
    readonly keys: number;
    readonly tookUs: Micros;
  }
  /**
   * This node, which is in charge of the range's list of owners, has added, replaced or dropped an
   * owner. Not emitted when a removed owner is dropped without a successor.
   */
  | {
    readonly type: "range-moved";
    readonly range: number;
    readonly from: NodeId | null;
    readonly to: NodeId | null;
  }
  /**
   * This node has reaped the key's tombstone, with the agreement of every member. Only the owner
   * that began the reaping emits this observation.
   */
  | { readonly type: "reaped"; readonly key: string }
  /**
   * A damaged record was replaced with a good copy. If no copy was found, `isLost` is true and the
   * record was given up.
   */
  | { readonly type: "recovered"; readonly key: string; readonly isLost?: true };
