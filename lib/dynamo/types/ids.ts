/** The basic ids and units of the protocol core. This file imports nothing. */
export type NodeId = string;

/** A time since 1970 or a duration, in microseconds. A simulation uses virtual time. */
export type Micros = number;

export const MICROS_PER_MS = 1_000;

export interface Member {
  readonly id: NodeId;
  /** The address at which the member serves REST and RPC, such as `http://host:port`. */
  readonly url: string;
  readonly weight: number;
  readonly zone?: string;
  /**
   * The id of the member's data directory; absent while the id is not known. After a disk is
   * replaced, this stays the old id until the new disk has got its data back.
   */
  readonly dataId?: string;
}

/**
 * A node's status in the membership.
 *
 * - `member`: the node belongs to the cluster and is to stay.
 * - `leaving`: the node is handing its ranges over, and serves each until its move's last steps.
 * - `left`: the node has handed everything over.
 * - `removed`: the node was declared dead. Members refuse it, because it may hold values whose
 *   tombstones have been reaped since.
 */
export type MemberStatus = "member" | "leaving" | "left" | "removed";
