/** The ring and the owners of its ranges as plain data, which nodes store and exchange. */
import type { NodeId } from "../types/ids.ts";
import type { Position } from "./position.ts";

export type Partitioning = "random-tokens" | "random-tokens-equal-partitions" | "equal-partitions";

export const PARTITIONINGS: readonly Partitioning[] = [
  "equal-partitions",
  "random-tokens",
  "random-tokens-equal-partitions",
];

/** A position on the ring that is assigned to a node. Tokens say who should own each range. */
export interface Token {
  readonly position: Position;
  readonly owner: NodeId;
  /**
   * The token's version, from 1. Under `equal-partitions` the version rises when a plan gives the
   * token to another node, and the higher version wins. It is unrelated to the epochs of ranges.
   */
  readonly epoch: number;
}

/** A node as the ring knows it. If nodes have zones, a range's owners are spread over the zones. */
export interface RingMember {
  readonly id: NodeId;
  /** The node's relative capacity, above 0. Its share of the tokens usually follows its weight. */
  readonly weight: number;
  readonly zone?: string;
}

/** The rule by which a range's owners are spread over zones: see `zones.ts`. */
export type ZoneRule = "rounds";

export interface RingState {
  readonly partitioning: Partitioning;
  /** Q, the number of equal partitions; 0 under `random-tokens`. */
  readonly partitions: number;
  /** The tokens, sorted by position. */
  readonly tokens: readonly Token[];
  /** The members that should hold tokens, sorted by id. Members that are leaving are left out. */
  readonly members: readonly RingMember[];
  /**
   * How owners are spread over zones, which is fixed when the cluster is founded. The rule is
   * absent if N is at most 3, or if release 0.2 or older founded the cluster.
   */
  readonly zoneRule?: ZoneRule;
  /**
   * The ranges with their present owners, sorted by start, without this node's private marks.
   * Until the membership first changes, the list is absent and the tokens determine the owners.
   * After a change, each range catches up with the tokens by replacing one owner at a time.
   */
  readonly segments?: readonly Segment[];
}

/**
 * A piece of the ring with one list of owners. A segment ends where the next segment starts.
 *
 * `fenced`, `unsaved` and `filled` are *local marks*: they record this node's part in a move, and
 * are never sent to peers. Only the segments inside `Ownership` carry marks. For the steps of a
 * move, see "Moving a range" in docs/design.md.
 */
export interface Segment {
  readonly start: Position;
  /** The segment's owners, in the order of the preference list. */
  readonly owners: readonly NodeId[];
  /** Which of the range's N places each owner fills, as in {@link RangeRegister.slots}. */
  readonly slots?: readonly number[];
  /** The version of the list of owners, as in {@link RangeRegister.epoch}. */
  readonly epoch: number;
  /**
   * True if this node has *fenced* the segment: while the segment has this `epoch`, the node takes
   * part in no new client request as an owner of the range. Without the fence, a sender could
   * acknowledge a write after the receiver's last copy, and later reads could miss that write.
   *
   * Invariant: only a list of owners with a higher epoch clears `fenced`. Another list of the same
   * epoch does not, even if it names other owners. `requireSuccession` asserts this.
   *
   * - While the node serves the range, even during a receiver's first copy, `fenced` is absent.
   * - The sender sets `fenced` and `unsaved` when the receiver asks for the fence. An owner that
   *   gives the range up without a receiver sets both without being asked.
   * - When the writes under way have ended, `unsaved` is cleared and `fenced` is saved. The
   *   receiver is answered only after that save, and a restart reads the mark back from the disk.
   * - A node whose disk was replaced or rolled back may have forgotten fences. It then sets
   *   `fenced` without `unsaved` (`recovery/lost_fences.ts`).
   * - A higher epoch clears `fenced`, whether or not the node is still an owner. A node that may
   *   have lost fences may fence the new epoch at once.
   */
  readonly fenced?: true;
  /**
   * True if the segment's fence already refuses new requests, but must not be saved yet. Writes
   * that began before the fence may still be acknowledged, and a sender must acknowledge none as an
   * owner once its fence is on the disk. Without `unsaved`, a save of the membership for any other
   * reason would store the fence too early.
   *
   * Invariant: `unsaved` implies `fenced`, and `Ownership.marks` leaves an unsaved fence out. A
   * fence that is saved, or is being saved, never becomes unsaved again: a receiver may rely on it.
   *
   * - Without a fence, `unsaved` is absent.
   * - A new fence from `Ownership.fence` is `unsaved`, usually until no record of the range is
   *   being changed. A crash then loses the fence, which is safe: it has been promised to nobody.
   * - From `Ownership.mark` on, `unsaved` is absent. The fence is then part of every save, but is
   *   durable only when the first of these saves has succeeded.
   */
  readonly unsaved?: true;
  /**
   * True if this node, as a receiver, has finished copying the segment. The node has then copied
   * all that the sender held after its fence or, without a live sender, all that the remaining
   * owners held. A node that becomes an owner without this mark must copy the range before it
   * answers reads (`recovery/holdings.ts`).
   *
   * Invariant: `filled` is set only on a segment that still has the epoch of the transfer, and is
   * durable before the node asks the register writer to make it an owner. The mark survives a new
   * register only if that register names this node as an owner.
   *
   * - Until a transfer has copied everything, `filled` is absent.
   * - After the transfer, while the segment keeps the same register, `filled` is true. The node
   *   may already be an owner without having heard of it, so it must not leave
   *   (`Membership.mayOwnUnheard`).
   * - When a register adds this node to `owners`, `filled` stays true, and tells recovery that the
   *   range came with its data. The next merge of members, tokens or registers drops the mark.
   * - When a refill begins, `filled` is dropped, because it describes an earlier state of the disk.
   */
  readonly filled?: true;
}

/** A range with its owners, as nodes exchange it. Equal ends mean the whole ring. */
export interface RangeRegister {
  readonly start: Position;
  readonly end: Position;
  readonly owners: readonly NodeId[];
  /**
   * Each owner's slot, one of the range's N places; absent if the slots are 0, 1, 2, … A new owner
   * inherits the slot of the owner it replaces, and a quorum counts each slot once (`slots.ts`).
   */
  readonly slots?: readonly number[];
  /**
   * The version of the list of owners: 1 at the founding, and the higher one wins. The register
   * writer raises the epoch, for example to change the owners, to lift a fence or to join ranges,
   * and may skip numbers (`membership/epochs.ts`).
   */
  readonly epoch: number;
}

/** A stored note that this node has stopped serving (`fenced`) or copied (`filled`) a range. */
export interface LocalMark {
  readonly start: Position;
  readonly end: Position;
  readonly epoch: number;
  readonly mark: "fenced" | "filled";
}
