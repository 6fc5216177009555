/** Opens a node's store: a file, or a database behind a KV Connect URL. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { IdentityFile } from "./disk/assigned_identity.ts";
import { type DiskGauge, DiskSpace } from "./disk/disk_space.ts";
import { openWalToSync } from "./disk/durable_file.ts";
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
import { openDenoKv } from "./disk/database_path.ts";
import { resolveStore } from "./disk/store_link.ts";

/**
 * The default limit of the cache for small records, which holds 1.4 million records with values of
 * 100 bytes. The cache takes only as much memory as the data needs.
 */
export const CACHE_BYTES_MAX = 512 * 1_048_576;
/**
 * A file that cannot shrink is copied at the start into one that can, if its data has at most this
 * size. A copy delays the start, so a larger file is copied only when a quarter of it is free
 * space.
 */
const COPIED_BYTES_MAX = 64 * 1_048_576;

/** Returns the data id that was assigned to a new store, or null if none was assigned. */
type AssignedId = () => Promise<string | null>;
const noAssignedId: AssignedId = () => Promise.resolve(null);

export interface OpenStorageOptions {
  /**
   * The path of a file, the `https://…` URL of a KV Connect service, or `:memory:`. A file's
   * directory is created if it is missing.
   */
  readonly location: string;
  /** The link that was resolved to `location`, if any. `identity.json` is in its directory. */
  readonly link?: string | undefined;
  /** The id of the store's node. A new store takes the data id that was assigned to this node. */
  readonly node?: NodeId;
  /**
   * The content of `--initial-config`. It helps to migrate an old store that has no copy of its
   * own.
   */
  readonly initialConfig?: InitialClusterConfig | undefined;
  readonly cacheBytesMax?: number;
  /**
   * A store with this many records refuses new keys with the code `full`. It still opens with more.
   */
  readonly recordsMax?: number;
  readonly report?: (report: StorageReport) => void;
  /**
   * Awaited before a damaged file is set aside, and before anything beside it is touched. If it throws,
   * the files stay as they are and the opening fails with that error.
   */
  readonly onDamage?: (reason: string) => Promise<void>;
  /**
   * If given, the existing file is set aside as outdated for this reason, and an empty store with a
   * new data id is opened.
   */
  readonly setAside?: string;
  /**
   * True if the file to set aside has no records. It is then labelled "unused" instead of
   * "outdated".
   */
  readonly isUnused?: boolean | undefined;
  /** Opens the database; tests replace it. Default: Deno KV. */
  readonly openKv?: (location: string) => Promise<Deno.Kv>;
  /** Measures the disk; tests replace it. */
  readonly diskGauge?: DiskGauge;
  /** How long a KV Connect service may take to answer. Default: 5 s. */
  readonly answerMs?: number;
}

/**
 * Opens the store and increases its incarnation. Throws {@link StorageError}: `in-use` if another
 * process has the store open, a code such as `full` or `io` if the disk fails a write of the
 * opening, and otherwise `cannot-open`. A damaged file is set aside and reported; that is not an
 * error, unless `onDamage` throws one. A file of format 1 is migrated.
 */
export async function openStorage(options: OpenStorageOptions): Promise<RecordStore> {
  const { link = options.location, cacheBytesMax = CACHE_BYTES_MAX } = options;
  const location = resolveStore(options.location);
  const report = (news: StorageReport) => {
    if (news.kind === "write-failed" && isFile(location)) noteFailure(location, news.reason);
    options.report?.(news);
  };
  const openKv = options.openKv ?? openDenoKv;
  const open = async (space: DiskSpace | null, dataId: AssignedId, release: () => void) => {
    const opening = openKv(location).catch((error) => {
      throw cannotOpen(location, error);
    });
    const connection = isRemote(location)
      ? await KvConnection.of(opening, location, options.answerMs)
      : null;
    const kv = connection?.kv ?? await opening;
    let wal: Deno.FsFile | null = null;
    try {
      if (space !== null) wal = await openWalToSync(location);
      return await KvStorage.open({
        kv,
        wal,
        space,
        connection,
        dataId,
        cacheBytesMax,
        recordsMax: options.recordsMax,
        report,
        release,
      });
    } catch (error) {
      wal?.close();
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
  const identity = new IdentityFile(link, options.node);
  // The empty store that follows lacks the data, so it must get a new data id, not the assigned
  // one.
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
    // The store holds its data id now, so `identity.json` can go. This also removes a file that is
    // left because an earlier start crashed at this point.
    await identity.remove();
    return store;
  } catch (error) {
    lock.release();
    throw isRefused || error instanceof StorageError ? error : cannotOpen(location, error);
  }
}

/**
 * Runs a step of the opening. While it fails on a full disk, releases more of the reserve and
 * retries.
 */
async function withRoom<T>(space: DiskSpace, step: () => T | Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!mayBeOutOfSpace(error) || !space.makeRoomToOpen()) throw error;
    }
  }
}

/**
 * Repairs the rows of a suspect file, and converts a file that cannot shrink into one that can, if
 * that is worth the time. Throws the same errors as opening the store.
 */
async function prepareFile(space: DiskSpace, isSuspect: boolean): Promise<void> {
  const { path } = space;
  if (isSuspect) repairEncodings(path);
  const pages = pagesOfFile(path);
  if (pages === null || pages.canShrink) return;
  const usedBytes = pages.bytes - pages.freeBytes;
  const isWorthCopying = usedBytes <= COPIED_BYTES_MAX || pages.freeBytes >= pages.bytes / 4;
  if (!isWorthCopying || !space.hasRoomFor(usedBytes)) return;
  // Copy only a sound store: a file that is damaged or belongs to another program must stay as it
  // is.
  if (await isSoundStore(path)) await makeShrinkable(path);
}

/**
 * True if the file holds a readable store of this program, and false if the database is empty.
 * Throws the same errors as opening the store.
 */
async function isSoundStore(path: string): Promise<boolean> {
  using kv = await openDenoKv(path);
  await requireOwn(kv);
  const { table } = await KvTable.open(kv, 0);
  return await readIdentity(new KvDocuments(table, new KvWriter(table, () => {}))) !== null;
}
