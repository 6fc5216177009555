/**
 * Opens the file of a stopped node without changing it or its directory.
 *
 * Even a reader of an SQLite file writes beside it, and an opening of a store may repair and migrate it.
 * So the file is copied with its write-ahead log, and the copy is opened as a node would open it.
 */
import { join } from "node:path";
import { exists, isFile, SUFFIXES } from "./disk/kv_file.ts";
import { openStorage } from "./open_storage.ts";
import { salvage } from "./salvage.ts";
import { type RecordStore, StorageError } from "./storage.ts";

const SQLITE_HEADER = "SQLite format 3\0";
const CACHE_BYTES = 64 * 1_048_576;

interface StoreCopy {
  readonly store: RecordStore;
  /**
   * The number of log pages that a salvage found lost with their keys; 0 if no salvage was needed.
   */
  readonly lostPages: number;
}

/**
 * Copies the store into the empty `directory`, and opens the copy. If `salvages` is true, a damaged
 * file is opened with the part that can still be read. Throws {@link StorageError}: `in-use` if its
 * node runs, `unreadable` for a damaged file, `io` if the copying fails, and otherwise
 * `cannot-open`.
 */
export async function openCopy(
  path: string,
  directory: string,
  salvages: boolean,
): Promise<StoreCopy> {
  const copy = join(directory, "copy.sqlite3");
  const onDamage = (reason: string) => {
    const message = `${path} is damaged (${reason.replaceAll(/\s+/g, " ")})`;
    return Promise.reject(new StorageError("unreadable", message));
  };
  const open = (location: string) =>
    openStorage({ location, cacheBytesMax: CACHE_BYTES, onDamage });
  await copyStopped(path, copy);
  try {
    return { store: await open(copy), lostPages: 0 };
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const { code, message } = error;
    if (code !== "unreadable") throw new StorageError(code, message.replaceAll(copy, path));
    if (!salvages) throw new StorageError(code, `${message}. --partial saves what can be read`);
    try {
      const lostPages = await salvage(copy, `${copy}.salvaged`);
      return { store: await open(`${copy}.salvaged`), lostPages };
    } catch (cause) {
      throw new StorageError(code, `${message}, and no part of it can be saved`, { cause });
    }
  }
}

async function copyStopped(path: string, copy: string): Promise<void> {
  if (!isFile(path)) throw noStore(path, "only a file can be read");
  using files = new DisposableStack();
  let source: string;
  try {
    source = await Deno.realPath(path);
    await requireDatabase(path, files.use(await Deno.open(source)));
    // A node of 0.7.0 has its lock beside a link, and a later one beside the target. The node cannot
    // start while the lock is held here.
    for (const lock of [`${path}.lock`, `${source}.lock`].filter(exists)) {
      if (await files.use(await Deno.open(lock)).tryLock(false)) continue;
      const advice = "stop its node, or export the running cluster with --url";
      throw new StorageError("in-use", `${path} is in use: ${advice}`);
    }
  } catch (error) {
    if (error instanceof StorageError) throw error;
    throw new StorageError("cannot-open", `cannot read ${path}: ${reasonOf(error)}`);
  }
  // The `-shm` file is not copied, because SQLite rebuilds it from the write-ahead log.
  for (const suffix of SUFFIXES.filter((each) => each !== "-shm" && exists(source + each))) {
    try {
      await Deno.copyFile(source + suffix, copy + suffix);
      await Deno.chmod(copy + suffix, 0o600);
    } catch (error) {
      const what = `cannot copy ${source}${suffix} to a temporary directory (see TMPDIR)`;
      throw new StorageError("io", `${what}: ${reasonOf(error)}`);
    }
  }
}

async function requireDatabase(path: string, file: Deno.FsFile): Promise<void> {
  const { isDirectory, size } = await file.stat();
  if (isDirectory) throw noStore(path, "it is a directory. Name the file, such as node.sqlite3");
  if (size === 0) throw noStore(path, "it is empty");
  const header = new Uint8Array(SQLITE_HEADER.length);
  await file.read(header);
  if (new TextDecoder().decode(header) === SQLITE_HEADER) return;
  throw noStore(path, "it is no SQLite file, or its first bytes are damaged");
}

function noStore(path: string, why: string): StorageError {
  return new StorageError("cannot-open", `${path} is not a node's store: ${why}`);
}

const reasonOf = (error: unknown) => (error as Error).message.split(/ \(os error|:/)[0];
