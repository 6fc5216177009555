/**
 * Locks a node's database file, and sets a damaged or outdated file aside.
 *
 * Deno KV lets two processes open the same file, so the node takes a lock first. To *set a file
 * aside* is to rename it; it is never deleted. The node then starts empty with a new data id, and
 * recovers its data from its peers.
 */
import { basename, dirname, join } from "node:path";
import { operatingSystem } from "../../system/operating_system.ts";
import { type AsideLabel, StorageError, type StorageReport } from "../storage.ts";

/** The suffixes of the files that belong to an SQLite database. */
export const SUFFIXES = ["", "-wal", "-shm", "-journal"];
/** The longest wait for Deno KV to close its file, which it does in another thread. */
export const CLOSING_MS_MAX = 10_000;
export const CLOSING_POLL_MS = 5;

interface LockedFile {
  release(): void;
}

/** True if the location is a file, and neither a KV Connect URL nor `:memory:`. */
export function isFile(location: string): boolean {
  return !isRemote(location) && location !== ":memory:";
}

export function isRemote(location: string): boolean {
  return /^https?:\/\//.test(location);
}

/** Takes the file's lock for this process. Throws {@link StorageError} `in-use` or `cannot-open`. */
export async function lockFile(path: string): Promise<LockedFile> {
  const lockPath = `${path}.lock`;
  let file: Deno.FsFile;
  try {
    if (!exists(dirname(path))) await Deno.mkdir(dirname(path), { recursive: true });
    file = await Deno.open(lockPath, { create: true, read: true, write: true });
  } catch (error) {
    throw cannotOpen(path, error);
  }
  if (!await file.tryLock(true)) {
    file.close();
    throw inUse(path);
  }
  return { release: () => file.close() };
}

export function inUse(path: string): StorageError {
  return new StorageError(
    "in-use",
    `Another process has ${path} open. Give this node its own file, or stop the other process. ` +
      "If that is this node, and is stopping already, wait until it has ended",
  );
}

/**
 * Returns the paths of this store's database files that were set aside as outdated and still exist.
 */
export function outdatedFiles(path: string): string[] {
  if (!isFile(path)) return [];
  const prefix = `${basename(path)}.outdated-`;
  try {
    // Only the database's own name ends with the timestamp's "Z". Its WAL and other files have a
    // suffix.
    return [...Deno.readDirSync(dirname(path))]
      .filter(({ name }) => name.startsWith(prefix) && name.endsWith("Z"))
      .map(({ name }) => join(dirname(path), name)).toSorted();
  } catch {
    // The node may lack the permission to list its directory, and can serve all the same.
    return [];
  }
}

/**
 * Renames the database's files, so that the next opening starts empty. The new name contains
 * `label`.
 */
export async function setAside(
  path: string,
  label: AsideLabel,
  reason: string,
  report: (report: StorageReport) => void,
): Promise<void> {
  const movedTo = asideName(path, label);
  for (const [from, to] of renamesOf(path, movedTo)) await renameIfPresent(from, to);
  report({ kind: "file-set-aside", path, movedTo, label, reason });
}

export function asideName(path: string, label: AsideLabel): string {
  return `${path}.${label}-${new Date().toISOString().replaceAll(":", "-")}`;
}

/** Returns the old and the new name of each file that a database may have. */
export function renamesOf(path: string, movedTo: string): [from: string, to: string][] {
  return SUFFIXES.map((suffix) => [path + suffix, movedTo + suffix]);
}

/**
 * Renames a file if it exists. A database that is still closing may remove the file meanwhile.
 * Windows cannot rename an open file, so there the rename is retried until the file is closed.
 */
async function renameIfPresent(from: string, to: string): Promise<void> {
  const deadline = performance.now() + CLOSING_MS_MAX;
  while (exists(from)) {
    try {
      return await Deno.rename(from, to);
    } catch (error) {
      if (!exists(from)) return;
      if (operatingSystem().renamesOpenFiles || performance.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, CLOSING_POLL_MS));
  }
}

/** Returns the total size of the database's files in bytes. */
export function bytesOnDisk(path: string): number {
  return SUFFIXES.reduce((sum, suffix) => sum + fileSize(path + suffix), 0);
}

/** Returns the file's size in bytes, or 0 if the file is missing or the disk fails. */
export function fileSize(path: string): number {
  try {
    return Deno.statSync(path).size;
  } catch {
    return 0;
  }
}

export function cannotOpen(path: string, error: unknown): StorageError {
  const message = error instanceof Error ? error.message : String(error);
  return new StorageError("cannot-open", `Cannot open ${path}: ${message}`, { cause: error });
}

export function exists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw cannotOpen(path, error);
  }
}
