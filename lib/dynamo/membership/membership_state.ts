/** The membership as plain data: spread by gossip, kept on disks. `membership.ts` works on it. */
import type { Position } from "../ring/position.ts";
import type { LocalMark, RangeRegister, Token } from "../ring/ring_state.ts";
import type { DoubtRecord, MissingDisk } from "../types/doubt.ts";
import type { Member, MemberStatus, Micros } from "../types/ids.ts";
import type { Life, PeerLife } from "../types/life.ts";

export interface MemberEntry {
  readonly member: Member;
  readonly memberStatus: MemberStatus;
  /** Goes up with every change that concerns the node; 1 for initial members. */
  readonly version: number;
  /** Data directories (ids) with which it was removed: it cannot join again with one of them. */
  readonly removedData?: readonly string[];
  /**
   * An initial member of which nothing but the data directory has changed. Its address is the one
   * in the configuration of the present start, not the one in this entry.
   */
  readonly asInitial?: true;
  /**
   * Where it has put its tokens; absent: where they are in the initial ring. They count while it is a
   * member. So what is left of a node that has gone is its entry, and none of its tokens.
   */
  readonly tokens?: readonly Position[];
  /**
   * The first epoch that the node may begin, as a register writer, with its present data; absent: any.
   * See `epochs.ts`.
   */
  readonly epochsFrom?: number;
}

/** What differs from the initial configuration. Plain JSON: spread by gossip, kept on the disk. */
export interface MembershipState {
  readonly members: readonly MemberEntry[];
  /** Under `equal-partitions`, where tokens are the partitions and change owners. */
  readonly tokens: readonly Token[];
  readonly registers: readonly RangeRegister[];
  /**
   * Goes up while tombstones are reaped, so that old copies of records can be told from new ones: see
   * `reaping.ts`. Absent while it is 0.
   */
  readonly era?: number;
  /** It travels with the era. Absent if the cluster was never restored. */
  readonly restored?: Restored;
}

/** The restores of all disks that a cluster has gone through: see `restore.ts`. */
export interface Restored {
  /** The era with which the last one began. */
  readonly era: number;
  readonly names: readonly string[];
  /** The snapshots that the last restore lacked, as their nodes came empty. Each is `node/dataId`. */
  readonly absent: readonly string[];
  /** When this node took the era, and the disks that it saw then. Older releases record neither. */
  readonly atMs?: number;
  readonly disks?: readonly RestoredDisk[];
}

export interface RestoredDisk {
  readonly id: string;
  /** When the disk had last run before the restore; absent if that is unknown. */
  readonly ranAtMs?: number;
  readonly isEmpty?: true;
}

/** What a node keeps on its disk. */
export interface MembershipDocument {
  readonly state: MembershipState;
  readonly marks: readonly LocalMark[];
  /** The last lives of the other members that this node has heard of; absent where there are none. */
  readonly peers?: readonly PeerLife[];
  /** See `holdings.ts`. */
  readonly neverComplete?: readonly Position[];
  readonly unreplaced?: readonly MissingDisk[];
  /** See `trust.ts`. */
  readonly blank?: true;
  readonly replaced?: Life;
  readonly olderThan?: readonly number[];
  /** See `doubts.ts`. */
  readonly doubts?: DoubtRecord;
  readonly returnedAt?: Micros;
  /** The name of the restore whose era this disk has, while others may still lack it. */
  readonly unfinishedRestore?: string;
}

type Past = { readonly restored?: Restored | undefined } | undefined;

/** See `timelines.ts`. */
export function timelineOf(known: Past): number {
  return known?.restored?.era ?? 0;
}

/** Whether a restore with this name has given the disk an era. */
export function hasName(known: Past, name: string): boolean {
  return known?.restored?.names.includes(name) === true;
}

/** The name of the restore that a node waits for if it is given that one; null if it does not wait. */
export function awaitedRestore(
  given: string | undefined,
  stored: MembershipDocument | null | undefined,
): string | null {
  const isNew = given !== undefined && !hasName(stored?.state, given);
  return isNew ? given : stored?.unfinishedRestore ?? null;
}
