/** Defines the membership as plain data, which gossip spreads and disks store. */
import type { Position } from "../ring/position.ts";
import type { LocalMark, RangeRegister, Token } from "../ring/ring_state.ts";
import type { DoubtRecord, MissingDisk } from "../types/doubt.ts";
import type { Member, MemberStatus, Micros } from "../types/ids.ts";
import type { Life, PeerLife } from "../types/life.ts";

export interface MemberEntry {
  readonly member: Member;
  readonly memberStatus: MemberStatus;
  /** The entry's version. It starts at 1, and a node that changes the entry raises it by one. */
  readonly version: number;
  /**
   * The ids of the data directories that the node was known to have at each of its removals. The
   * node cannot join again with one of them. A removal that knows of no further directory adds
   * `UNKNOWN_DIRECTORY`. An entry with a longer list wins, whatever its version: see `isNewer`.
   */
  readonly removedData?: readonly string[];
  /**
   * Set when a member from the initial configuration only adds its data directory or `epochsFrom`
   * to its membership entry. With this flag, the member's address is taken from the configuration
   * of the present start, not from the entry. The flag is kept if the member leaves or is removed,
   * and dropped if it announces a new address or joins again.
   */
  readonly asInitial?: true;
  /**
   * The positions of the node's tokens. If the field is absent, the node has its tokens of the
   * initial ring. The tokens count only while the node's status is `member`. The field is not used
   * under `equal-partitions`.
   */
  readonly tokens?: readonly Position[];
  /**
   * The lowest epoch that the node may give to a range's new list of owners; absent if there is no
   * such bound. The bound is set when the node joins again, or its disk was replaced or rolled
   * back. It never goes down. See `epochs.ts`.
   */
  readonly epochsFrom?: number;
}

/** Some or all of the membership's differences from the initial configuration, as plain JSON. */
export interface MembershipState {
  readonly members: readonly MemberEntry[];
  /** The partitions whose planned owner has changed. Only `equal-partitions` has such tokens. */
  readonly tokens: readonly Token[];
  readonly registers: readonly RangeRegister[];
  /**
   * The cluster's era, by which nodes tell old copies of records from new ones. It goes up while
   * tombstones are reaped (`repair/reaping.ts`), and in a restore from snapshots. It is absent
   * while it is 0, and may be left out of a partial state.
   */
  readonly era?: number;
  /** The cluster's restores from snapshots, if any. A merge ignores them if `era` is absent. */
  readonly restored?: Restored;
}

/** The restores of all disks that a cluster has gone through: see `recovery/restore.ts`. */
export interface Restored {
  /** The new era of reaping that the last restore has set. It names the history since then. */
  readonly era: number;
  readonly names: readonly string[];
  /**
   * The snapshots that were missing from the last restore of all disks, because their nodes started
   * on empty disks. Each is written as `node/dataId`.
   */
  readonly absent: readonly string[];
  /** When the node that wrote this record stored the restore. Older releases record no time. */
  readonly atMs?: number;
  /** The disks that took part in the last restore. Older releases do not record them. */
  readonly disks?: readonly RestoredDisk[];
}

export interface RestoredDisk {
  readonly id: string;
  /** When the disk had last run before the restore; absent if that is unknown. */
  readonly ranAtMs?: number;
  readonly isEmpty?: true;
}

/** What a node stores of the membership and of its own recovery, in a single write. */
export interface MembershipDocument {
  readonly state: MembershipState;
  /** The ranges that this node has promised to stop serving, or has copied to take them over. */
  readonly marks: readonly LocalMark[];
  /** Each other member's latest known start and disk state; absent if this node knows none. */
  readonly peers?: readonly PeerLife[];
  /**
   * The starts of the ranges that this node owns or has copied to take over, but that its disk is
   * not known to have received in full: see `recovery/holdings.ts`.
   */
  readonly neverComplete?: readonly Position[];
  /**
   * The disks of owners that have left or were removed without a successor. They are listed only
   * while this node must still copy the affected ranges again from the remaining owners.
   */
  readonly unreplaced?: readonly MissingDisk[];
  /** Set while a new disk's era of reaping is 0 and means "unknown": see `recovery/trust.ts`. */
  readonly blank?: true;
  /**
   * While this disk is refilled from peers, what was last known of the missing disk that it
   * replaces. Absent if no disk counts as missing, as is usual after a restore of all disks.
   */
  readonly replaced?: Life;
  /** The boot numbers of up to 16 starts of this node whose data this disk was found to lack. */
  readonly olderThan?: readonly number[];
  /** The missing disks that this node has yet to check: see `recovery/loss_check.ts`. */
  readonly unchecked?: readonly MissingDisk[];
  /** The cluster's record of possible data loss from missing disks: see `recovery/doubts.ts`. */
  readonly doubts?: DoubtRecord;
  /**
   * The time from which this node delays reaping for `tombstoneGraceMs`, so that missing disks can
   * still return. `Recovery.returnedAt` says when the time is set.
   */
  readonly returnedAt?: Micros;
  /** For how long the clocks have agreed, while reaping waits: see `repair/clock_watch.ts`. */
  readonly clocksAgreedMs?: number;
  /** The name of a restore from snapshots that this disk has stored, while others may lack it. */
  readonly unfinishedRestore?: string;
}

type Past = { readonly restored?: Restored | undefined } | undefined;

/** Returns the era that identifies the last restore, or 0 if none: see `recovery/timelines.ts`. */
export function timelineOf(known: Past): number {
  return known?.restored?.era ?? 0;
}

/** True if the state has recorded a restore from snapshots under this name. */
export function hasName(known: Past, name: string): boolean {
  return known?.restored?.names.includes(name) === true;
}

/**
 * Returns the name of the restore that a starting node must wait for, or null. `given` is the value
 * of `--restored`. A name that is new to the disk begins a restore. Otherwise the node resumes the
 * restore that its disk has left unfinished, if there is one.
 */
export function awaitedRestore(
  given: string | undefined,
  stored: MembershipDocument | null | undefined,
): string | null {
  const isNew = given !== undefined && !hasName(stored?.state, given);
  return isNew ? given : stored?.unfinishedRestore ?? null;
}
