/** What a replica is given at a start: its identity, and what its disk remembers. */
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { NodeId } from "./ids.ts";
import type { Knobs } from "./knobs.ts";

/**
 * What a disk has recorded about itself. `whole`: it holds what it should. `recovering`: it lacks
 * data that other owners have. A disk that never belonged to a member has recorded neither.
 */
export type DiskCondition = "whole" | "recovering";

/** Durable on the disk that it describes. */
export interface DiskState {
  /** The number of this start; the next one has a higher number. */
  readonly incarnation: number;
  readonly condition: DiskCondition;
}

/** Numbers of boots are below this. */
export const BOOT_NUMBERS = 2 ** 24;

/** The identity of a replica at one start. */
export interface Boot {
  readonly self: NodeId;
  /** Names the data directory: a replaced disk has another. */
  readonly dataId: string;
  /** Durable, and higher at every start than any that a peer was ever told. */
  readonly incarnation: number;
  /** Drawn at this start, below {@link BOOT_NUMBERS}: two boots with one incarnation are told apart by it. */
  readonly bootNumber: number;
  /** How many changes the disk had taken before this start; each one raises it. */
  readonly writes: number;
  /** The start before this one, as the disk remembers it; absent at the first one. */
  readonly previous?: { readonly incarnation: number; readonly bootNumber: number };
  /** The disk was used by a release whose starts no peer remembers, so there is no `previous`. */
  readonly migrated?: true;
  /** Absent until it was checked once. See `trust.ts`. */
  readonly condition?: DiskCondition;
  /** Only older releases write these two: see `older_releases.ts`. */
  readonly refilled?: true;
  readonly wasWhole?: true;
  /** The membership as the disk remembers it; absent until it differs from the initial one. */
  readonly membership?: MembershipDocument;
  /** The name that an operator has given to the snapshots of all disks: see `restore.ts`. */
  readonly restored?: string;
  /** How many hints the disk holds, by target. */
  readonly hints?: readonly (readonly [NodeId, number])[];
  /** Ids of calls and of disk accesses are above this (default 0): a host can tell them from other numbers. */
  readonly idsFrom?: number;
  /** Only the simulator gives other values than the usual ones. */
  readonly knobs?: Knobs;
}

export type RecoveryCause = "replaced" | "restored";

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
  /** The name of the restore for which it waits for those nodes; absent if there is none. */
  readonly restoring?: string;
  /** The starts of this node's ranges that were never complete on its disk; absent if there is none. */
  readonly neverComplete?: readonly Position[];
  /** The starts of the cluster's ranges that are in doubt or lost with W disks; absent if there is none. */
  readonly doubtful?: readonly Position[];
  /** The disks that those wait for. */
  readonly missing?: readonly DiskName[];
  /** Some of them were missing at the last restore already, which has made them outdated. */
  readonly lacksSnapshots?: boolean;
}
