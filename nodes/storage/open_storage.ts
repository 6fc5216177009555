/** Opens a node's store: a file, or a database behind a KV Connect URL. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { IdentityFile } from "./disk/assigned_identity.ts";
import { type DiskGauge, DiskSpace } from "./disk/disk_space.ts";
import { KvConnection } from "./deno_kv/kv_connect.ts";
import { KvDocuments } from "./deno_kv/kv_documents.ts";
import { mayBeOutOfSpace } from "./deno_kv/kv_errors.ts";
import { cannotOpen, exists, isFile, isRemote, lockFile, setAside } from "./disk/kv_file.ts";
import { checkFile, noteFailure, removeNote } from "./disk/kv_check.ts";
import { readIdentity, requireOwn } from "./deno_kv/kv_identity.ts";
import { createDatabase, repairEncodings } from "./disk/kv_layout.ts";
import { KvStorage } from "./kv_storage.ts";
import { KvTable } from "./deno_kv/kv_table.ts";
import { makeShrinkable, pagesOfFile } from "./disk/kv_vacuum.ts";
import { KvWriter } from "./deno_kv/kv_writer.ts";
import { UnreadableFrame } from "./format/record_frame.ts";
import { type AsideLabel, type RecordStore, StorageError, type StorageReport } from "./storage.ts";
import { formatOfFile, MIGRATED_FORMAT, requireFormat } from "./format/store_format.ts";

/** For the frames of small records: 1.4 million with values of 100 bytes. Less data takes less. */
export const CACHE_BYTES_MAX = 512 * 1_048_576;
/** A larger file that cannot shrink is copied only once a quarter of it is free: a copy delays the start. */
const COPIED_BYTES_MAX = 64 * 1_048_576;

/** The data id for a new store; null if none was assigned. */
type AssignedId = () => Promise<string | null>;
const noAssignedId: AssignedId = () => Promise.resolve(null);

export interface OpenStorageOptions {
  /** The path of a file, whose directory is created if missing; or `https://…`, a KV Connect service. */
  readonly location: string;
  /** The node of the store. A new store takes the data id that was assigned to this node. */
  readonly node?: NodeId;
  /** The cluster that the node was given. It helps to migrate a store that does not remember its own. */
  readonly initialConfig?: InitialClusterConfig | undefined;
  readonly cacheBytesMax?: number;
  /** A store with so many records refuses new ones as `full`. It opens with any number. */
  readonly recordsMax?: number;
  readonly report?: (report: StorageReport) => void;
  /**
   * Awaited before a damaged file is set aside, and before anything beside it is touched. If it throws,
   * the files stay as they are and the opening fails with that error.
   */
  readonly onDamage?: (reason: string) => Promise<void>;
  /** A reason to set the existing file aside as outdated, and to open an empty store with a new data id. */
  readonly setAside?: string;
  /** The file that `setAside` speaks of has no record, so it is not called outdated. */
  readonly isUnused?: boolean | undefined;
  /** Opens the database; tests replace it. Default: `Deno.openKv`. */
  readonly openKv?: (location: string) => Promise<Deno.Kv>;
  /** Measures the disk; tests replace it. */
  readonly diskGauge?: DiskGauge;
  /** How long a KV Connect service may take to answer. Default: 5 s. */
  readonly answerMs?: number;
}

/**
 * Opens the store and increases its incarnation. Throws {@link StorageError}: `in-use` if another
 * process has the store open, otherwise `cannot-open`. A damaged file is set aside and reported; that
 * is not an error, unless `onDamage` throws one. A file of format 1 is migrated.
 */
export async function openStorage(options: OpenStorageOptions): Promise<RecordStore> {
  const { location, cacheBytesMax = CACHE_BYTES_MAX } = options;
  const report = (news: StorageReport) => {
    if (news.kind === "write-failed" && isFile(location)) noteFailure(location, news.reason);
    options.report?.(news);
  };
  const openKv = options.openKv ?? Deno.openKv;
  const open = async (space: DiskSpace | null, dataId: AssignedId, release: () => void) => {
    const opening = openKv(location).catch((error) => {
      throw cannotOpen(location, error);
    });
    const connection = isRemote(location)
      ? await KvConnection.of(opening, location, options.answerMs)
      : null;
    const kv = connection?.kv ?? await opening;
    try {
      return await KvStorage.open({
        kv,
        space,
        connection,
        dataId,
        cacheBytesMax,
        recordsMax: options.recordsMax,
        report,
        release,
      });
    } catch (error) {
      kv.close();
      throw error;
    }
  };
  if (!isFile(location)) {
    if (options.setAside !== undefined) {
      throw new StorageError(
        "cannot-open",
        `Cannot set ${location} aside (${options.setAside}): only a file can be. ` +
          "Give this node an empty database",
      );
    }
    return await open(null, noAssignedId, () => {}).catch((error) => {
      throw error instanceof StorageError && error.code !== "io"
        ? error
        : cannotOpen(location, error);
    });
  }
  const lock = await lockFile(location);
  const identity = new IdentityFile(location, options.node);
  // The new store has lost the data, so it must get a new data id and not the assigned one.
  const setFileAside = async (label: AsideLabel, reason: string) => {
    await identity.remove();
    await setAside(location, label, reason, report);
  };
  let isRefused = false;
  const replaceDamaged = async (reason: string) => {
    isRefused = true;
    await options.onDamage?.(reason);
    isRefused = false;
    await setFileAside("damaged", reason);
  };
  try {
    // Every later step may write, so a store of another version is refused first.
    const format = formatOfFile(location);
    if (format !== MIGRATED_FORMAT) requireFormat(format);
    if (options.setAside !== undefined && exists(location)) {
      await setFileAside(options.isUnused ? "unused" : "outdated", options.setAside);
    }
    const space = new DiskSpace(location, options.diskGauge);
    const { damage, isSuspect } = await withRoom(space, () => checkFile(location));
    if (damage !== null) await replaceDamaged(damage);
    await removeNote(location);
    if (format === MIGRATED_FORMAT && exists(location)) {
      const { migrateStore } = await import("./migration/migrate_store.ts");
      const { initialConfig } = options;
      await migrateStore({ path: location, report, openKv, initialConfig }).catch((error) => {
        if (!(error instanceof UnreadableFrame)) throw error;
        return replaceDamaged(`it cannot be migrated, as ${error.message}`);
      });
    }
    const openFile = (dataId: AssignedId) =>
      withRoom(space, async () => {
        await (exists(location) ? prepareFile(space, isSuspect) : createDatabase(location));
        return await open(space, dataId, lock.release);
      });
    const store = await openFile(() => identity.read()).catch(async (error) => {
      if (!(error instanceof UnreadableFrame)) throw error;
      await replaceDamaged(`its identity or log cannot be read: ${error.message}`);
      return await openFile(noAssignedId);
    });
    // The store has its data id now. The file can still exist if an earlier start crashed here.
    await identity.remove();
    return store;
  } catch (error) {
    lock.release();
    throw isRefused || error instanceof StorageError ? error : cannotOpen(location, error);
  }
}

/** Repeats a step of the opening that fails on a full disk, with more of the reserve each time. */
async function withRoom<T>(space: DiskSpace, step: () => T | Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!mayBeOutOfSpace(error) || !space.makeRoomToOpen()) throw error;
    }
  }
}

/** Repairs the file, and lets it shrink from now on if it cannot yet. Throws as the opening does. */
async function prepareFile(space: DiskSpace, isSuspect: boolean): Promise<void> {
  const { path } = space;
  if (isSuspect) repairEncodings(path);
  const pages = pagesOfFile(path);
  if (pages === null || pages.canShrink) return;
  const usedBytes = pages.bytes - pages.freeBytes;
  const isWorthCopying = usedBytes <= COPIED_BYTES_MAX || pages.freeBytes >= pages.bytes / 4;
  if (!isWorthCopying || !space.hasRoomFor(usedBytes)) return;
  // A file that is damaged, or is another program's, must stay as it is.
  if (await isSoundStore(path)) await makeShrinkable(path);
}

/** False for an empty database. Throws as the opening does. */
async function isSoundStore(path: string): Promise<boolean> {
  using kv = await Deno.openKv(path);
  await requireOwn(kv);
  const { table } = await KvTable.open(kv, 0);
  return await readIdentity(new KvDocuments(table, new KvWriter(table, () => {}))) !== null;
}
