/**
 * Opens database files. Deno 2.9.10 refuses a path with a symbolic link in any of its parts, such
 * as a data directory that is linked to another disk. So every such path is resolved first.
 */
import { basename, dirname, join, resolve } from "node:path";
import { DatabaseSync, type DatabaseSyncOptions } from "node:sqlite";
import { isFile } from "./kv_file.ts";

export function openSqlite(path: string, options: DatabaseSyncOptions = {}): DatabaseSync {
  return new DatabaseSync(targetOf(path), options);
}

/** Opens Deno KV at a location, which may also be a URL or `:memory:`. */
export function openDenoKv(location: string): Promise<Deno.Kv> {
  return Deno.openKv(isFile(location) ? targetOf(location) : location);
}

/**
 * Returns the path without symbolic links, also for a file that does not exist yet. A path that
 * cannot be resolved is returned as it is, so that opening it reports the cause.
 */
export function targetOf(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) return path;
  }
  let folder = dirname(path);
  try {
    folder = Deno.realPathSync(folder);
    return targetOf(resolve(folder, Deno.readLinkSync(path)));
  } catch {
    return join(folder, basename(path));
  }
}
