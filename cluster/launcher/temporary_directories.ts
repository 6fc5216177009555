/**
 * Creates launchers' temporary directories, and removes those that dead launchers have left. A
 * launcher that is killed with SIGKILL cannot clean up, and its directory contains a secret, so the
 * next launcher removes that directory.
 *
 * A directory is removed only if all of these hold:
 *
 * - It contains a marker file with the directory's own name, which rules out a copy and a directory
 *   given with `--data`.
 * - It belongs to this user.
 * - No process holds its locks, which the system releases however a process ends.
 */
import { basename, join } from "node:path";
import { operatingSystem } from "../../nodes/system/operating_system.ts";
import { NODE_DATABASE } from "./node_process.ts";

const PREFIX = "dynamo-";
/**
 * A launcher renames an abandoned directory with this suffix before deleting it, so that nobody can
 * start to use it meanwhile.
 */
const REMOVING_SUFFIX = "-leaving";
export const MARK = "launcher.temporary";
export const LOCK = "launcher.lock";

export async function makeTemporary(): Promise<string> {
  return await Deno.makeTempDir({ prefix: PREFIX });
}

/**
 * Writes the marker file that lets other launchers remove the directory once its lock is free. Only
 * the lock's holder may call this.
 */
export async function mark(directory: string): Promise<void> {
  await Deno.writeTextFile(join(directory, MARK), basename(directory));
}

/** Removes the marker file, so that no other launcher removes the directory. */
export async function unmark(directory: string): Promise<void> {
  await Deno.remove(join(directory, MARK)).catch(ignoreMissing);
}

/**
 * Removes the temporary directories in `root` that dead launchers of this user have left. Skips any
 * that it cannot remove.
 */
export async function sweep(root: string): Promise<void> {
  for (const { name, isDirectory } of await Array.fromAsync(Deno.readDir(root)).catch(() => [])) {
    // `isDirectory` is false for a symbolic link, so a link's target is never removed.
    if (!isDirectory || !name.startsWith(PREFIX)) continue;
    try {
      await sweepOne(join(root, name));
    } catch {
      // The directory is skipped: it is not a launcher's, belongs to another user, or is being
      // removed by another launcher.
    }
  }
}

async function sweepOne(directory: string): Promise<void> {
  const { uid } = await Deno.lstat(directory);
  if (uid !== null && uid !== Deno.uid()) return;
  const marked = await Deno.readTextFile(join(directory, MARK));
  const name = basename(directory);
  if (name !== marked && name !== marked + REMOVING_SUFFIX) return;
  using lock = await lockOf(join(directory, LOCK));
  if (lock === null || await hasLiveNode(directory)) return;
  // Windows cannot rename a directory with an open file, so the lock is released first. That is
  // safe, as the rename fails if another launcher has opened the lock meanwhile.
  if (!operatingSystem().renamesOpenFiles) lock.close();
  const removing = join(directory, "..", marked + REMOVING_SUFFIX);
  if (removing !== directory) await Deno.rename(directory, removing);
  await Deno.remove(removing, { recursive: true });
}

/**
 * True if a node still holds the lock on its database. Nodes end shortly after their launcher, not
 * at the same moment.
 */
async function hasLiveNode(directory: string): Promise<boolean> {
  for await (const { name, isDirectory } of Deno.readDir(directory)) {
    if (!isDirectory) continue;
    try {
      const lock = await lockOf(join(directory, name, `${NODE_DATABASE}.lock`));
      if (lock === null) return true;
      lock.close();
    } catch (error) {
      ignoreMissing(error);
    }
  }
  return false;
}

/**
 * Takes the lock on a file, and returns the open file. Returns null if another process holds the
 * lock.
 */
async function lockOf(path: string): Promise<Deno.FsFile | null> {
  const file = await Deno.open(path, { read: true, write: true });
  if (await file.tryLock(true)) return file;
  file.close();
  return null;
}

export function ignoreMissing(error: unknown): void {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}
