/**
 * Reads what a store says about its node and its cluster, without changing the store. An opening
 * cannot do that: it counts a start, and may repair, migrate or rename the file.
 */
import { pathToFileURL } from "node:url";
import { DatabaseSync } from "node:sqlite";
import { KvConnection } from "./deno_kv/kv_connect.ts";
import { openDenoKv } from "./disk/database_path.ts";
import { cannotOpen, exists, fileSize, isFile, isRemote } from "./disk/kv_file.ts";
import {
  type Address,
  bytesOf,
  chunkAddress,
  kvKey,
  metaAddress,
} from "./format/record_address.ts";
import { decodeText, joinChunks, readFrame, UnreadableFrame } from "./format/record_frame.ts";
import {
  FORMAT,
  formatInIdentity,
  IDENTITY,
  keyPrefixOf,
  MIGRATED_FORMAT,
} from "./format/store_format.ts";
import { StorageError } from "./storage.ts";

interface StorePreview {
  readonly dataId: string;
  /** The metadata documents that were asked for, by name; undefined for one that is absent. */
  readonly documents: ReadonlyMap<string, unknown>;
}

/** Returns the value of the row at an address, or null if there is no such row. */
type Rows = (address: Address) => Promise<unknown>;

/**
 * Reads the store's metadata documents with these names. Returns null if the store is missing,
 * empty, damaged, or of a format that this release cannot use: an opening tells these cases apart.
 * Throws {@link StorageError}. Tests replace `openKv`, which opens a remote store.
 */
export async function previewStore(
  location: string,
  names: readonly string[],
  openKv: (url: string) => Promise<Deno.Kv> = openDenoKv,
): Promise<StorePreview | null> {
  if (isRemote(location)) return await previewRemote(location, openKv(location), names);
  if (!isFile(location) || fileSize(location) === 0) return null;
  try {
    using cleanup = new DisposableStack();
    const database = openUnchanged(Deno.realPathSync(location), cleanup);
    const select = database.prepare("SELECT v FROM kv WHERE k = ?");
    const rows: Rows = (address) => Promise.resolve(select.get(keyOf(address))?.["v"] ?? null);
    const format = formatInIdentity(await rows(metaAddress(IDENTITY)));
    if (format === FORMAT) return await previewRows(rows, names);
    // A store of format 1 may have its identity only in its journal, the keyspace `j`.
    const hasJournal = database.prepare("SELECT 1 FROM kv WHERE k >= ? AND k < ?")
      .get(keyPrefixOf("j"), keyPrefixOf("k")) !== undefined;
    if (format !== MIGRATED_FORMAT && !(format === undefined && hasJournal)) return null;
  } catch {
    return null;
  }
  return await previewMigrated(location, names);
}

/**
 * Opens the database so that its files stay as they are. A writable connection would move an
 * existing WAL into the database, and a read-only one would leave a new WAL behind.
 */
function openUnchanged(path: string, cleanup: DisposableStack): DatabaseSync {
  if (!exists(`${path}-wal`)) return cleanup.use(new DatabaseSync(path));
  // Even a reader builds an index of the WAL in the `-shm` file. A URI can forbid that if the file
  // exists, but Deno opens a URI only for a process that may read every file.
  const hadIndex = exists(`${path}-shm`);
  if (!hadIndex) cleanup.defer(() => exists(`${path}-shm`) && Deno.removeSync(`${path}-shm`));
  const isUri = hadIndex && Deno.permissions.querySync({ name: "read" }).state === "granted";
  const name = isUri ? `${pathToFileURL(path)}?readonly_shm=1` : path;
  return cleanup.use(new DatabaseSync(name, { readOnly: true }));
}

function keyOf(address: Address): Uint8Array {
  const escaped = bytesOf(address.slice(1).replaceAll("\0", "\0\xff"));
  return Uint8Array.of(...keyPrefixOf(address), ...escaped, 0);
}

async function previewRemote(
  url: string,
  opening: Promise<Deno.Kv>,
  names: readonly string[],
): Promise<StorePreview | null> {
  try {
    const { kv } = await KvConnection.of(opening, url);
    const rows: Rows = async (address) => (await kv.get(kvKey(address))).value;
    try {
      const format = formatInIdentity(await rows(metaAddress(IDENTITY)));
      return format === FORMAT ? await previewRows(rows, names) : null;
    } finally {
      kv.close();
    }
  } catch (error) {
    if (error instanceof UnreadableFrame) return null;
    throw cannotOpen(url, error);
  }
}

async function previewRows(rows: Rows, names: readonly string[]): Promise<StorePreview> {
  const { dataId } = await documentIn(rows, IDENTITY) as { dataId: string };
  const read = async (name: string) => [name, await documentIn(rows, name)] as const;
  return { dataId, documents: new Map(await Promise.all(names.map(read))) };
}

async function documentIn(rows: Rows, name: string): Promise<unknown> {
  const address = metaAddress(name);
  const row = await rows(address);
  if (row === null) return undefined;
  const { key, json } = readFrame(address, row);
  if (json instanceof Uint8Array) return JSON.parse(decodeText(json, key));
  const chunks: Uint8Array[] = [];
  for (let number = 0; number < json.chunks; number++) {
    const chunk = await rows(chunkAddress(json.set, number));
    if (!(chunk instanceof Uint8Array)) throw new UnreadableFrame("a chunk is missing", key);
    chunks.push(chunk);
  }
  return JSON.parse(decodeText(joinChunks(key, json, chunks), key));
}

/**
 * Reads the documents that a store of format 1 has after its migration. They depend on all its
 * records, so a copy is migrated beside the store, and then removed.
 */
async function previewMigrated(
  path: string,
  names: readonly string[],
): Promise<StorePreview | null> {
  const { openCopy } = await import("./store_copy.ts");
  const directory = `${path}.preview`;
  const remove = () => exists(directory) && Deno.removeSync(directory, { recursive: true });
  try {
    remove();
    Deno.mkdirSync(directory);
    const { store } = await openCopy(path, directory, false);
    const read = async (name: string) => [name, await store.readMeta(name)] as const;
    const documents = await Promise.all(names.map(read)).finally(() => store.close());
    return { dataId: store.dataId, documents: new Map(documents) };
  } catch (error) {
    if (error instanceof StorageError && error.code === "unreadable") return null;
    throw cannotOpen(path, error);
  } finally {
    remove();
  }
}
