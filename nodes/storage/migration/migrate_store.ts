/**
 * Migrates a store's file from format 1.
 *
 * The records are copied into a draft beside the file, and read back to verify them. Then the old
 * file gets a second name, and the draft takes its place in one rename. So whenever the process is
 * killed, the store's path holds either the whole old store or the whole new one. If a draft is
 * left behind, the next attempt starts it afresh.
 */
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { InitialClusterConfig } from "../../../lib/dynamo/types/initial_config.ts";
import { syncFile } from "../disk/durable_file.ts";
import { KvDocuments } from "../deno_kv/kv_documents.ts";
import { mayBeOutOfSpace } from "../deno_kv/kv_errors.ts";
import { checkFile } from "../disk/kv_check.ts";
import { bytesOnDisk, CLOSING_MS_MAX, CLOSING_POLL_MS, exists, SUFFIXES } from "../disk/kv_file.ts";
import { writeMigratedIdentity } from "../deno_kv/kv_identity.ts";
import { createDatabase } from "../disk/kv_layout.ts";
import { KvStorage } from "../kv_storage.ts";
import { KvTable } from "../deno_kv/kv_table.ts";
import { KvWriter } from "../deno_kv/kv_writer.ts";
import { type Address, metaAddress, positionAt } from "../format/record_address.ts";
import { UnreadableFrame } from "../format/record_frame.ts";
import { LOST } from "../log/record_pages.ts";
import { type RecordStore, StorageError, type StorageReport } from "../storage.ts";
import { IDENTITY, MIGRATED_FORMAT, requireFormat } from "../format/store_format.ts";
import { convertDocuments, RecordEvidence } from "./format1_documents.ts";
import { Format1Reader, type OldRecord } from "./format1_reader.ts";

/**
 * A batch that is written or verified at once ends at this many records, or when its values reach
 * `BATCH_CHARACTERS`.
 */
const BATCH_RECORDS = 1_000;
const BATCH_CHARACTERS = 4 * 1_048_576;
const CACHE_BYTES = 16 * 1_048_576;

interface Migration {
  readonly path: string;
  readonly report: (report: StorageReport) => void;
  readonly openKv: (location: string) => Promise<Deno.Kv>;
  readonly initialConfig: InitialClusterConfig | undefined;
}

interface OldIdentity {
  readonly dataId: string;
  readonly incarnation: number;
  readonly format: unknown;
}

/**
 * Migrates the file in place. The caller must hold the file's lock. Throws {@link UnreadableFrame}
 * if the journal or the node's metadata is damaged, and {@link StorageError} for any other failure.
 * The file then still has all its data.
 */
export async function migrateStore(migration: Migration): Promise<void> {
  const { path, report } = migration;
  const draft = `${path}.migrating`;
  try {
    report({ kind: "migrating", path, format: MIGRATED_FORMAT });
    removeDatabase(draft);
    const records = await writeDraft(path, { ...migration, path: draft });
    await untilClosed(draft);
    const { damage } = checkFile(draft);
    if (damage !== null) throw new Error(`the new file is damaged: ${damage}`);
    await untilClosed(path);
    await syncFile(draft);
    const keptAs = await keep(path);
    await Deno.rename(draft, path);
    await syncFile(dirname(path));
    report({ kind: "migrated", path, records, keptAs });
  } catch (error) {
    try {
      removeDatabase(draft);
    } catch {
      // Report the first error, which names the cause. The next attempt removes the draft.
    }
    if (error instanceof UnreadableFrame) throw error;
    const mebibytes = Math.ceil(bytesOnDisk(path) / 1_048_576) + 8;
    const advice = mayBeOutOfSpace(error)
      ? `The disk seems to be full: free ${mebibytes} MiB for the copy, and start again`
      : "Remove the cause, and start again";
    throw new StorageError(
      "cannot-open",
      `Cannot migrate ${path} from format ${MIGRATED_FORMAT} (${(error as Error).message}). ` +
        `The file still has all its data. ${advice}`,
    );
  }
}

/** Copies the old store into the draft and verifies the copy. Returns the number of records. */
async function writeDraft(source: string, draft: Migration): Promise<number> {
  using old = new Format1Reader(source);
  const identity = old.meta<OldIdentity>(IDENTITY);
  if (identity === undefined) throw new UnreadableFrame("it has no identity");
  if (identity.format !== MIGRATED_FORMAT) requireFormat(identity.format);
  await createDatabase(draft.path);
  const { mode } = Deno.statSync(source);
  // Copy the file's permissions, so that the migration gives nobody new access to the data.
  if (mode !== null) await Deno.chmod(draft.path, mode & 0o777).catch(() => {});
  const { evidence, damaged } = await withStore(draft, (store) => copyRecords(old, store, draft));
  const { documents, condition } = convertDocuments(
    old,
    identity.dataId,
    evidence,
    draft.initialConfig,
  );
  {
    using kv = await draft.openKv(draft.path);
    const { table } = await KvTable.open(kv, CACHE_BYTES);
    // A damaged record stays unreadable, so that it is repaired from other nodes and never reported
    // as absent.
    for (let at = 0; at < damaged.length; at += BATCH_RECORDS) {
      await table.commit(damaged.slice(at, at + BATCH_RECORDS).map((address) => [address, LOST]));
    }
    const all = new KvDocuments(table, new KvWriter(table, () => {}));
    try {
      for (const [name, json] of Object.entries(documents)) {
        if (json !== undefined) await all.write(metaAddress(name), name, JSON.stringify(json));
      }
      await writeMigratedIdentity(all, identity, condition);
    } finally {
      await all.writer.close();
    }
  }
  return await withStore(draft, async (store) => {
    for (const [name, json] of Object.entries(documents)) {
      requireEqual(await store.readMeta(name), json, `the document '${name}'`);
    }
    return await compareRecords(old, store);
  });
}

async function copyRecords(
  old: Format1Reader,
  store: RecordStore,
  { report }: Migration,
): Promise<{ evidence: RecordEvidence; damaged: Address[] }> {
  const evidence = new RecordEvidence();
  const damaged: Address[] = [];
  await forEachRecord(old, async ([address, record]) => {
    const position = positionAt(address);
    if (record instanceof UnreadableFrame) {
      damaged.push(address);
      const { key, message: reason } = record;
      return report({ kind: "record-unreadable", record: { position, key, reason } });
    }
    evidence.note(record);
    await store.store(record, position, { add: record.hintFor?.map(({ node }) => node) ?? [] });
  });
  return { evidence, damaged };
}

/** Throws unless the new store has exactly the records of the old store. Returns their number. */
async function compareRecords(old: Format1Reader, store: RecordStore): Promise<number> {
  let records = 0;
  let hints = 0;
  await forEachRecord(old, async ([address, record]) => {
    records++;
    if (record instanceof UnreadableFrame) return;
    hints += record.hintFor?.length ?? 0;
    requireEqual(await store.load(record.key, positionAt(address)), record, "a record");
  });
  requireEqual([store.count(), store.stats().hints], [records, hints], "the number of records");
  return records;
}

function requireEqual(copy: unknown, original: unknown, what: string): void {
  if (!isDeepStrictEqual(copy, original)) throw new Error(`${what} differs in the new file`);
}

async function forEachRecord(
  old: Format1Reader,
  work: (each: OldRecord) => Promise<void>,
): Promise<void> {
  const batch: OldRecord[] = [];
  let characters = 0;
  for (const each of old.records()) {
    batch.push(each);
    const [, record] = each;
    if (record instanceof UnreadableFrame) continue;
    for (const { value } of record.siblings) characters += value?.length ?? 0;
    if (batch.length < BATCH_RECORDS && characters < BATCH_CHARACTERS) continue;
    await Promise.all(batch.splice(0).map(work));
    characters = 0;
  }
  await Promise.all(batch.map(work));
}

async function withStore<T>(
  { path, openKv }: Migration,
  work: (store: RecordStore) => Promise<T>,
): Promise<T> {
  const kv = await openKv(path);
  const store = await KvStorage.open({
    kv,
    wal: null,
    space: null,
    connection: null,
    dataId: () => Promise.resolve(null),
    cacheBytesMax: CACHE_BYTES,
    report: () => {},
    release: () => {},
  }).catch((error) => {
    kv.close();
    // Throw a plain error, so that damage in the draft is not mistaken for damage in the old file.
    throw new Error(error.message);
  });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

/**
 * Waits until the database's WAL is gone. The last connection to close merges the WAL into the file
 * and removes it, and only then is it safe to rename the file.
 */
async function untilClosed(path: string): Promise<void> {
  const deadline = performance.now() + CLOSING_MS_MAX;
  while (exists(`${path}-wal`)) {
    if (performance.now() > deadline) {
      throw new Error(`${path}-wal stays: the disk is full, or another program has the file open`);
    }
    await new Promise((resolve) => setTimeout(resolve, CLOSING_POLL_MS));
  }
}

/**
 * Keeps the old file under a second name, and returns that name. Never replaces the file that an
 * earlier migration kept.
 */
async function keep(path: string): Promise<string> {
  const { ino } = Deno.statSync(path);
  for (let number = 1;; number++) {
    const kept = `${path}.format-${MIGRATED_FORMAT}${number === 1 ? "" : `.${number}`}`;
    if (!exists(kept)) {
      // Fall back to a copy, because not every file system has hard links.
      await Deno.link(path, kept).catch(async () => {
        await Deno.copyFile(path, `${kept}.draft`);
        await syncFile(`${kept}.draft`);
        await Deno.rename(`${kept}.draft`, kept);
      });
    } else if (!ino || Deno.statSync(kept).ino !== ino) continue;
    await syncFile(dirname(path));
    return kept;
  }
}

function removeDatabase(path: string): void {
  for (const suffix of SUFFIXES) if (exists(path + suffix)) Deno.removeSync(path + suffix);
}
