/**
 * Opens database files. Deno 2.9.10 refuses a path with a symbolic link in any of its parts, such
 * as a data directory that is linked to another disk. So every such path is resolved first.
 */
import { basename, dirname, join, resolve } from "node:path";
import { DatabaseSync, type DatabaseSyncOptions } from "node:sqlite";
import { exists, isFile } from "./kv_file.ts";

/**
 * The environment variables with which Deno KV opens another database than the one that is named,
 * or none at all. `DENO_KV_DEFAULT_PATH` is harmless, because it applies only if none is named.
 */
export const KV_VARIABLES = [
  "DENO_KV_DB_MODE",
  "DENO_KV_PATH_PREFIX",
  "DENO_KV_REQUIRES_DISTRIBUTED_DATABASE",
];

export function openSqlite(path: string, options: DatabaseSyncOptions = {}): DatabaseSync {
  return new DatabaseSync(targetOf(path), options);
}

/**
 * Opens Deno KV at a location, which may also be a URL or `:memory:`. Removes {@link KV_VARIABLES}
 * from the environment first. Throws if one that it may not remove has kept a file from opening.
 */
export async function openDenoKv(location: string): Promise<Deno.Kv> {
  for (const variable of KV_VARIABLES) {
    const { state } = Deno.permissions.querySync({ name: "env", variable });
    if (state === "granted" && Deno.env.has(variable)) Deno.env.delete(variable);
  }
  if (!isFile(location)) return await Deno.openKv(location);
  const path = targetOf(location);
  const kv = await Deno.openKv(path);
  // A file has a write-ahead log for as long as Deno KV has it open.
  if (exists(`${path}-wal`)) return kv;
  kv.close();
  throw new Error(`Deno KV has opened another database. Unset ${KV_VARIABLES.join(", ")}`);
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
