/**
 * The interface of a node's store, and its errors.
 *
 * A node has one record for each key: the siblings, and some data that is local to this node. Records
 * are ordered by the ring position of their key. So the records of a range, the unit of transfers and
 * of anti-entropy, are adjacent (SOSP 2007, sections 4.6, 4.7 and 6.2).
 *
 * The protocol relies on two guarantees. *Durable when resolved*: a coordinator acknowledges only
 * writes that a crash cannot undo. *Failed is not absent*: the load of a record that exists but cannot
 * be read rejects, because an answer "absent" would let an old version win.
 *
 * `kv_storage.ts` implements the store with Deno KV, and the simulator with a simulated disk.
 * `testing/conformance.ts` tests both.
 */
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { Boot, DiskCondition, DiskState } from "../../lib/dynamo/types/boot.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { HintChange, KeyPlace, StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { Durations } from "../../lib/stats/latency_counts.ts";
import type { EncodedSiblings } from "../codec/encoded_siblings.ts";

/**
 * The fields of a `Boot` that the store supplies: what the disk holds, and this opening's random
 * values.
 */
export type Opening = Omit<Boot, "self" | "membership" | "hints"> & {
  /** The store's count of writes as it was found, before the opening itself wrote to the disk. */
  readonly writes: number;
};

/**
 * When the node last ran on this disk, and with which value of `--restored`; see
 * `restore_watch.ts`.
 */
export interface LastRun {
  readonly atMs: number;
  readonly timeline: number;
  readonly restored: string | null;
  /** The time at which the node began to warn that its `--restored` name had been used before. */
  readonly reusedAtMs?: number;
}

export interface RecordStore {
  /**
   * The id that the store got at its creation. The empty store that follows a wipe, or a file that
   * was set aside, has a new id.
   */
  readonly dataId: string;
  /**
   * A counter of the store's openings, 1 at creation. It increases durably at every opening, and is
   * higher than any incarnation that was saved with a disk state before.
   */
  readonly incarnation: number;
  readonly opening: Opening;
  /**
   * The disk's condition as it was saved last; undefined if the store never belonged to a member.
   */
  readonly condition: DiskCondition | undefined;
  /**
   * A counter that increases with every durable change. If a copy of the disk lacks a change, the
   * copy's counter is lower than any value that was read after that change.
   */
  readonly writes: number;
  /**
   * The reason why the store cannot take ordinary writes at present, worded for an operator; null
   * if it can. It returns to null by itself when the cause has ended, even if nobody writes.
   */
  readonly failure: string | null;
  /**
   * True while the store's file is deleted or replaced. The store can still be read until it
   * closes, but refuses to store records.
   */
  readonly isGone?: boolean;
  /** The keys whose record is marked `isLost`. */
  readonly lostKeys: ReadonlySet<string>;
  /**
   * True while the store would refuse a new key, because it is failing or is at its limit of
   * records.
   */
  readonly refusesNewKeys: boolean;

  /** The node's previous run, as read when the store was opened; null if it is unknown. */
  readonly lastRun?: LastRun | null;
  /**
   * Records the node's present run, without raising `writes`. Never rejects: a failing disk keeps
   * the earlier entry.
   */
  saveLastRun?(run: LastRun): Promise<void>;

  /** Saves what the node knows about this disk. Resolves once durable. */
  saveDiskState(state: DiskState): Promise<void>;

  /**
   * Returns the record of the key, or null if there is none. A load sees every resolved store of
   * the key, and perhaps later stores. Rejects with {@link StorageError}; for a damaged record the
   * code is `unreadable` until the record is stored again.
   */
  load(key: string, position: Position): Promise<StoredRecord | null>;

  /**
   * Like `load`, but synchronous and without disk access, which saves the caller a turn of the
   * event loop. Returns undefined if the record has to be read from the disk.
   */
  loadFromMemory(key: string, position: Position): StoredRecord | null | undefined;

  /**
   * Returns the approximate size of the stored record in bytes, without disk access; 0 if there is
   * no record.
   */
  sizeOf(key: string, position: Position): number;

  /**
   * Replaces the record of `record.key` and changes its hints atomically. Resolves once durable.
   * Stores of one key take effect in the order of the calls. After a rejection the store has the
   * old or the new record; after `full` and `read-only` it has the old one. A caller that has
   * already encoded the record's siblings can pass them as `encoded`.
   */
  store(
    record: StoredRecord,
    position: Position,
    hints?: HintChange,
    encoded?: EncodedSiblings,
  ): Promise<void>;

  /** Removes the key's record and hints. Resolves once durable. Deleting an absent key is no error. */
  delete(key: string, position: Position, hints?: HintChange): Promise<void>;

  /** Returns a page of records, in order of ring position, then key; see {@link ScanOptions}. */
  scan(options: ScanOptions): Promise<ScanPage>;

  /**
   * Returns a page of the keys that have a hint for `target`, in order of ring position, then key.
   */
  scanHints(target: NodeId, options: HintScanOptions): Promise<readonly KeyPlace[]>;

  /** Returns the number of hints for each target node. Targets without hints are omitted. */
  hintCounts(): ReadonlyMap<NodeId, number>;

  /** Returns the number of records, including unreadable ones. */
  count(): number;

  stats(): StorageStats;

  /** Returns the records that are known to be unreadable at present. */
  unreadable?(): Iterable<UnreadableRecord>;

  /**
   * Returns a metadata document, such as the initial configuration, or undefined if it was never
   * written. Each document is JSON of at most {@link META_BYTES_MAX}.
   */
  readMeta(name: string): Promise<unknown>;
  /** Replaces a metadata document, and resolves once it is durable. */
  writeMeta(name: string, json: unknown): Promise<void>;

  /** Finishes pending writes and releases the files. Later calls reject with `closed`. */
  close(): Promise<void>;
}

export const META_BYTES_MAX = 32 * 1_048_576;

/** The maximum size of a record's JSON: many siblings of the largest value fit, in base64. */
export const RECORD_BYTES_MAX = 64 * 1_048_576;

/**
 * The range of the ring to read, clockwise from `from` (included) to `to` (excluded). Without `from` it
 * begins at zero, without `to` it ends at zero. If both are equal or omitted it is the whole ring.
 */
export interface ScanOptions {
  readonly from?: Position;
  readonly to?: Position;
  /** The place where the last page ended; the scan continues after it. */
  readonly after?: KeyPlace;
  /** The maximum number of records in a page, at least 1. */
  readonly limit: number;
  /**
   * A page ends early when its records exceed this many bytes, but holds at least one record.
   * Default 4 MiB.
   */
  readonly bytesMax?: number;
  /**
   * If true, the scan bypasses the caches and reads from the disk, as a scrub must. Only data that
   * was read and found sound in the last ten minutes may come from memory. Default false.
   */
  readonly fromDisk?: boolean;
}

export interface HintScanOptions {
  readonly after?: KeyPlace;
  readonly limit: number;
}

/**
 * A page of a scan. Pages are not a snapshot: a record that is stored meanwhile appears in its old or
 * its new state. A record that exists during the whole scan appears exactly once.
 */
export interface ScanPage {
  readonly records: readonly { readonly record: StoredRecord; readonly position: Position }[];
  /** Records of the range that cannot be read. */
  readonly unreadable: readonly UnreadableRecord[];
  /** The value to pass as `after` for the next page; null at the end of the range. */
  readonly next: KeyPlace | null;
}

export interface UnreadableRecord {
  readonly position: Position;
  /** The record's key; null if the damage has made the key unreadable too. */
  readonly key: string | null;
  readonly reason: string;
  /**
   * True if only the disk's copy is damaged, and loads still find the record in a cache. Storing
   * the record again repairs it.
   */
  readonly isCached?: true;
}

export interface StorageStats {
  readonly keys: number;
  /** The total size of all records in the database, in bytes. */
  readonly recordBytes: number;
  /** The size of the store's files in bytes; null for a store that is remote or in memory. */
  readonly bytesOnDisk: number | null;
  /** The number of records that are known to be unreadable. */
  readonly unreadable: number;
  readonly hints: number;
  /** The number of commits since the store was opened. */
  readonly commits: number;
  /** A histogram of how long the commits took; absent if the store has no clock. */
  readonly commitDurations?: Durations;
  /** The number of records that were stored or deleted since the store was opened. */
  readonly writes: number;
  /**
   * The number of loads since the store was opened that needed no disk access, including loads of
   * absent keys. `loadsFromDisk` counts the other loads.
   */
  readonly loadsFromMemory: number;
  readonly loadsFromDisk: number;
  readonly cacheBytes: number;
  /** The bytes of the writes that are waiting for a commit. */
  readonly queuedBytes: number;
}

/**
 * The reason for setting a file aside, as it appears in the new name. An `unused` file has no
 * records.
 */
export type AsideLabel = "damaged" | "outdated" | "unused";

/** An event in the store that an operator should know about. The store continues to work. */
export type StorageReport =
  | {
    readonly kind: "file-set-aside";
    readonly path: string;
    readonly movedTo: string;
    readonly label: AsideLabel;
    readonly reason: string;
  }
  | { readonly kind: "record-unreadable"; readonly record: UnreadableRecord }
  | { readonly kind: "write-failed"; readonly reason: string }
  | { readonly kind: "orphans-removed"; readonly chunks: number }
  | { readonly kind: "migrating"; readonly path: string; readonly format: number }
  | {
    readonly kind: "migrated";
    readonly path: string;
    readonly records: number;
    readonly keptAs: string;
  };

type StorageErrorCode =
  /** The record is damaged: neither present nor absent. */
  | "unreadable"
  /**
   * The disk is full, or the store is at its limit of records and the key is new. Nothing was
   * stored; later stores may succeed.
   */
  | "full"
  /** The file is read-only, or was deleted or replaced. Nothing was stored. */
  | "read-only"
  /** Any other failure of the disk: a write may or may not have happened. */
  | "io"
  /** The record exceeds a limit; nothing was stored. */
  | "too-large"
  /** Too many bytes are already waiting for the disk; nothing was stored. */
  | "overloaded"
  /** Another process has the store open. */
  | "in-use"
  /** The store cannot be opened. */
  | "cannot-open"
  | "closed";

export class StorageError extends Error {
  override name = "StorageError";
  constructor(readonly code: StorageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
  }
}

/** The part of a store that a replica's host needs. */
export type HostStore = Pick<
  RecordStore,
  | "load"
  | "loadFromMemory"
  | "store"
  | "delete"
  | "scan"
  | "scanHints"
  | "writeMeta"
  | "saveDiskState"
  | "writes"
  | "refusesNewKeys"
>;
