/**
 * Writes files that survive a power failure. A new file needs two syncs: one of its content, and
 * one of its directory.
 */
import { dirname } from "node:path";
import { operatingSystem } from "../../system/operating_system.ts";

/** Writes a file, and resolves once its content and its name are durable. */
export async function writeDurably(
  path: string,
  text: string,
  options?: Deno.WriteFileOptions,
): Promise<void> {
  await Deno.writeTextFile(path, text, options);
  await Promise.all([syncFile(path), syncFile(dirname(path))]);
}

/**
 * Syncs a file or a directory, which makes the file's content or the directory's entries durable.
 */
export async function syncFile(path: string): Promise<void> {
  const write = !operatingSystem().syncsWithoutWriteAccess;
  let file: Deno.FsFile;
  try {
    if (write && (await Deno.stat(path)).isDirectory) return;
    file = await Deno.open(path, { read: true, write });
  } catch (error) {
    // A process may have the permission for a file and not for its directory.
    if (error instanceof Deno.errors.NotCapable) return;
    throw error;
  }
  try {
    await file.sync();
  } catch (error) {
    // Some file systems cannot sync a directory.
    if (!(await file.stat()).isDirectory) throw error;
  } finally {
    file.close();
  }
}

/**
 * Opens the write-ahead log of an open database if its commits need a further sync to survive a
 * power failure, and otherwise returns null. On macOS, the file's `sync` is `F_FULLFSYNC`.
 *
 * The database file itself must never be opened for this: closing any descriptor of a file drops
 * all of the process's POSIX locks on it, including SQLite's. SQLite has no lock on the log.
 */
export async function openWalToSync(database: string): Promise<Deno.FsFile | null> {
  return operatingSystem().fsyncFlushesDrive ? null : await Deno.open(`${database}-wal`);
}
