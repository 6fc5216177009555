/** What a replica is given at a start: its identity, and what its disk remembers. */
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { NodeId } from "./ids.ts";
import type { Knobs } from "./knobs.ts";

/**
 * The condition of a *settled* disk: one that had no refill left to do when it saved its condition.
 * Stores and messages spell this value `whole`. A backup of a settled disk has the same condition, so
 * a restarted node reports its disk as settled only once it trusts the disk again (`LifeStatus`).
 */
export const SETTLED = "whole";

/**
 * What a disk has recorded about itself: it is settled, or it is `recovering` because it lacks data
 * that other owners have. A disk that never belonged to a member has recorded neither.
 */
export type DiskCondition = typeof SETTLED | "recovering";

/** Durable on the disk that it describes. */
export interface DiskState {
  /** The number of this start; the next one has a higher number. */
  readonly incarnation: number;
  readonly condition: DiskCondition;
}

/** The exclusive upper bound of boot numbers. */
export const BOOT_NUMBERS = 2 ** 24;

/** The identity of a replica at one start. */
export interface Boot {
  readonly self: NodeId;
  /** Names the data directory: a replaced disk has another. */
  readonly dataId: string;
  /** Durable, and higher at every start than any that a peer was ever told. */
  readonly incarnation: number;
  /** Random, below {@link BOOT_NUMBERS}. Tells apart two starts with the same incarnation. */
  readonly bootNumber: number;
  /** How many changes the disk had taken before this start; each one raises it. */
  readonly writes: number;
  /** The start before this one, as the disk remembers it; absent at the first one. */
  readonly previous?: { readonly incarnation: number; readonly bootNumber: number };
  /** The disk was used by a release whose starts no peer remembers, so there is no `previous`. */
  readonly migrated?: true;
  /** Absent until the node has first saved a condition, as a member (`recovery/disk_state.ts`). */
  readonly condition?: DiskCondition;
  /** Only older releases write these two: see `older_releases.ts`. */
  readonly refilled?: true;
  readonly wasWhole?: true;
  /** The membership as the disk remembers it; absent until it differs from the initial one. */
  readonly membership?: MembershipDocument;
  /** The name that an operator has given to the snapshots of all disks: see `restore.ts`. */
  readonly restored?: string;
  /** When the disk last ran before this start, ms since 1970; absent if that is unknown. */
  readonly ranAtMs?: number;
  /** How many hints the disk holds, by target. */
  readonly hints?: readonly (readonly [NodeId, number])[];
  /**
   * Ids of calls and disk accesses are above this number (default 0), so that a host can tell them
   * from other numbers.
   */
  readonly idsFrom?: number;
  /** Internal settings. Only the simulator overrides their defaults. */
  readonly knobs?: Knobs;
}

/**
 * The cause of a refill if the disk was *rolled back*: it is the node's own directory, but in an older
 * state, such as a backup. The API spells this value `restored`. In the code, a *restore* is only the
 * restart of all nodes from snapshots (`recovery/restore.ts`), which rolls each disk back.
 */
export const ROLLED_BACK = "restored";

/** Why a disk is refilled: it is another directory (`replaced`), or it was rolled back. */
export type RecoveryCause = "replaced" | typeof ROLLED_BACK;

/** A node, and a data directory that it has had. */
export interface DiskName {
  readonly id: NodeId;
  readonly dataId: string;
}

/** The state of recovery, for `/status`. */
export interface RecoveryState {
  readonly status: "settled" | "unconfirmed" | "recovering";
  readonly cause: RecoveryCause | null;
  /** Ranges that are still to be copied from their other owners. */
  readonly ranges: number;
  /** Nodes whose answer or data is waited for. */
  readonly waitingFor: readonly NodeId[];
  /** The name of the restore that this node is waiting to finish; absent if there is none. */
  readonly restoring?: string;
  /**
   * The nodes in `waitingFor` whose snapshots are from the other side of an earlier restore. Absent
   * if there is none.
   */
  readonly otherSide?: readonly NodeId[];
  /**
   * The starts of this node's ranges that were never complete on its disk; absent if there is none.
   */
  readonly neverComplete?: readonly Position[];
  /**
   * The starts of the cluster's ranges that are in doubt or lost with W disks; absent if there is
   * none.
   */
  readonly doubtful?: readonly Position[];
  /** The missing disks that the ranges in `doubtful` wait for. */
  readonly missing?: readonly DiskName[];
  /**
   * True if a disk in `missing` was left out of the last restore. That disk is outdated, so
   * attaching it again will not end the doubt.
   */
  readonly lacksSnapshots?: boolean;
}
