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
   * The ids of the data directories that the node had when it was removed. The node cannot join
   * again with one of them. An entry with a longer list wins, whatever its version: see `isNewer`.
   */
  readonly removedData?: readonly string[];
  /**
   * Set when an initial member writes its data directory or `epochsFrom` into its otherwise
   * unchanged entry, and kept if that member leaves or is removed. With this flag, the member's
   * address is taken from the configuration of the present start, not from the entry.
   */
  readonly asInitial?: true;
  /**
   * The positions of the node's tokens. If the field is absent, the node has its tokens of the
   * initial ring. The tokens count only while the node's status is `member`. The field is not used
   * under `equal-partitions`.
   */
  readonly tokens?: readonly Position[];
  /**
   * The lowest epoch that the node may begin as a register writer; absent if there is no such
   * bound. The bound is set when the node joins again, or its disk was replaced or rolled back. It
   * never goes down. See `epochs.ts`.
   */
  readonly epochsFrom?: number;
}

/** The parts of the membership that differ from the initial configuration, as plain JSON. */
export interface MembershipState {
  readonly members: readonly MemberEntry[];
  /** The partitions whose planned owner has changed. Only `equal-partitions` has such tokens. */
  readonly tokens: readonly Token[];
  readonly registers: readonly RangeRegister[];
  /**
   * The cluster's era, absent while it is 0. The era goes up while tombstones are reaped, so that
   * nodes can tell old copies of records from new ones: see `repair/reaping.ts`.
   */
  readonly era?: number;
  /** The cluster's restores; absent if there was none. A merge ignores them without `era`. */
  readonly restored?: Restored;
}

/** The restores of all disks that a cluster has gone through: see `recovery/restore.ts`. */
export interface Restored {
  /** The era with which the last restore began. This era also names the timeline. */
  readonly era: number;
  readonly names: readonly string[];
  /**
   * The snapshots that the last restore lacked because their nodes started on empty disks. Each is
   * written as `node/dataId`.
   */
  readonly absent: readonly string[];
  /** When the node that wrote this record took the restore's era. Older releases record no time. */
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
  /** This node's marks on ranges that it has fenced, or has copied as a receiver. */
  readonly marks: readonly LocalMark[];
  /** The latest life that this node knows of each other member; absent if it knows none. */
  readonly peers?: readonly PeerLife[];
  /** The starts of the ranges that were never complete on this disk: see `recovery/holdings.ts`. */
  readonly neverComplete?: readonly Position[];
  /**
   * The disks of owners that have left or were removed without a successor. They are listed until
   * this node has copied the affected ranges again from the remaining owners.
   */
  readonly unreplaced?: readonly MissingDisk[];
  /** Set while the disk is new and has yet to learn the cluster's era: see `recovery/trust.ts`. */
  readonly blank?: true;
  /** During a refill, the last known life of the disk that this disk replaces. */
  readonly replaced?: Life;
  /** The boot numbers of this node's lives whose data this disk was found to lack. */
  readonly olderThan?: readonly number[];
  /** The cluster's record of ranges in doubt and their missing disks: see `recovery/doubts.ts`. */
  readonly doubts?: DoubtRecord;
  /**
   * The time from which this node holds the eras back for `tombstoneGraceMs`, so that missing disks
   * can still return. `Recovery.returnedAt` says when the time is set.
   */
  readonly returnedAt?: Micros;
  /** The name of a restore whose era this disk has stored, while other disks may lack that era. */
  readonly unfinishedRestore?: string;
}

type Past = { readonly restored?: Restored | undefined } | undefined;

/** Returns the era that began the last restore, or 0 if none did: see `recovery/timelines.ts`. */
export function timelineOf(known: Past): number {
  return known?.restored?.era ?? 0;
}

/** True if the state includes a restore with this name, and so has taken that restore's era. */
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
