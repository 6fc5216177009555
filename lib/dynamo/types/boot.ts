/** What a replica is given at a start: its identity, and what its disk remembers. */
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { NodeId } from "./ids.ts";
import type { Knobs } from "./knobs.ts";

/**
 * The condition of a *settled* disk, which had no refill left to do when it saved its condition.
 * Stores and messages spell this value `whole`. A backup of a settled disk has the same condition,
 * so a restarted node reports its disk as settled only once it trusts the disk again
 * (`LifeStatus`).
 */
export const SETTLED = "whole";

/**
 * What a disk has recorded about itself: it is settled (has nothing to copy back from other
 * owners), or it is `recovering` because it may lack data or be outdated. A new disk has recorded
 * neither.
 */
export type DiskCondition = typeof SETTLED | "recovering";

export interface DiskState {
  /** The counter that orders the node's starts. The disk's next start gets a higher number. */
  readonly incarnation: number;
  readonly condition: DiskCondition;
}

/** A boot number, which is drawn at random for each start of a node, is below this limit. */
export const BOOT_NUMBERS = 2 ** 24;

/** The identity of a replica at one start. */
export interface Boot {
  readonly self: NodeId;
  /** The id of the data directory. A backup has the same id, and a replaced disk has another. */
  readonly dataId: string;
  /**
   * A counter on the disk that rises at every start. A backup or a new disk can repeat a number, so
   * the node raises the counter when a peer remembers an equal or higher number of another start.
   */
  readonly incarnation: number;
  /** A random number below {@link BOOT_NUMBERS} that tells this start of the node from others. */
  readonly bootNumber: number;
  /** How many changes the disk had committed before this start, as in `Life.writes`. */
  readonly writes: number;
  /** The previous start, as the disk remembers it; absent on a new or a `migrated` disk. */
  readonly previous?: { readonly incarnation: number; readonly bootNumber: number };
  /**
   * True if the store was migrated from format 1 and has saved no `DiskState` since, so that no
   * peer remembers its earlier starts. Such a disk has no `previous` start, although it was used.
   */
  readonly migrated?: true;
  /** Whether the disk may lack data, as last saved; absent if that was never saved. */
  readonly condition?: DiskCondition;
  /** Only older releases write `refilled` and `wasWhole`: see `recovery/older_releases.ts`. */
  readonly refilled?: true;
  readonly wasWhole?: true;
  /** The membership document that the disk has stored; absent if there is none. */
  readonly membership?: MembershipDocument;
  /**
   * The value of `--restored` at this start. It names a restore from snapshots, which may be over
   * already: see `recovery/restore.ts`.
   */
  readonly restored?: string;
  /** About when the disk last ran before this start, ms since 1970; absent if that is unknown. */
  readonly ranAtMs?: number;
  /** The number of hints on the disk, for each node that hints are kept for. */
  readonly hints?: readonly (readonly [NodeId, number])[];
  /**
   * The replica's ids for calls and disk accesses are above this number (default 0), so that a host
   * can tell the ids from other numbers.
   */
  readonly idsFrom?: number;
  /**
   * True if the node draws how far along its rounds of background work are, as if it had been
   * running for long. Only the simulator sets this.
   */
  readonly hasRandomPhases?: boolean;
  /** Internal settings. Only the simulator overrides their defaults. */
  readonly knobs?: Knobs;
}

/**
 * The cause of a refill if the disk was *rolled back*: the disk is the node's own directory, but in
 * an older state, such as a backup. The API spells this value `restored`. In the code, a *restore*
 * is only the restart of all nodes from snapshots (`recovery/restore.ts`), which rolls each disk
 * back.
 */
export const ROLLED_BACK = "restored";

/** Why a node copies all its ranges again: its disk counts as replaced, or as rolled back. */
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
  /** The number of ranges that this node has yet to copy from their other owners. */
  readonly ranges: number;
  /**
   * The nodes whose answers or data the recovery is waiting for. May list all peers if the recovery
   * waits for something else, such as a save.
   */
  readonly waitingFor: readonly NodeId[];
  /**
   * The name of the restore from snapshots that this node waits to finish; absent if none. During
   * that wait, `ranges` is 0, and the fields from `neverComplete` on are absent.
   */
  readonly restoring?: string;
  /**
   * The nodes in `waitingFor` whose disks cannot be restored together with this node's, because one
   * of the two disks has been through a restore that the other has missed. Absent if there are
   * none.
   */
  readonly otherSide?: readonly NodeId[];
  /** The starts of this node's ranges that its disk may not have got in full; absent if none. */
  readonly neverComplete?: readonly Position[];
  /**
   * The nodes whose disks have gone missing, until every member has said whether it has lost a disk
   * too (`recovery/loss_check.ts`); absent if none.
   */
  readonly unchecked?: readonly NodeId[];
  /** The starts of the cluster's ranges that may lack writes of the disks in `missing`. */
  readonly doubtful?: readonly Position[];
  /** The missing disks that may have the only copies of acknowledged writes; absent if none. */
  readonly missing?: readonly DiskName[];
  /**
   * True if an empty disk took the place of a disk in `missing` at the last restore from snapshots.
   * The missing disk's records are outdated, so attaching it again will not bring them back.
   */
  readonly lacksSnapshots?: boolean;
}
