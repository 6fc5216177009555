/** A life identifies one start of a node on one disk. `recovery/lives.ts` compares lives. */
import type { NodeId } from "./ids.ts";

/** One start of a node on one data directory, as the node's peers remember it. */
export interface Life {
  /** The id of the data directory. A backup has the same id; a replacement has another. */
  readonly dataId: string;
  /** A counter that orders a node's starts. A start on a backup or new disk can repeat a number. */
  readonly incarnation: number;
  /** A random number for each start, which tells apart two starts with the same incarnation. */
  readonly bootNumber: number;
  /**
   * How many changes the disk had committed, as the node reported it. The node updates the count
   * only when it starts or stores a record, so the disk may have more changes.
   */
  readonly writes: number;
}

/** The placeholder for the id of a data directory that nobody knows. */
export const UNKNOWN_DIRECTORY = "unknown";

/**
 * What a node reports about its disk, together with its life.
 *
 * - `unconfirmed`: the disk may be new or an old backup. Peers keep the life that they remember,
 *   because that memory is the evidence which would expose a backup.
 * - `recovering`: the node knows that its disk may lack data or be outdated.
 * - `settled`: the disk is confirmed or has been refilled, and has saved that no refill is pending.
 */
export type LifeStatus = "unconfirmed" | "recovering" | "settled";

/** A node's id, with the last start and count of disk changes that are known of that node. */
export interface PeerLife extends Life {
  readonly id: NodeId;
}
