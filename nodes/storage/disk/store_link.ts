/**
 * A store's path may be a symbolic link, as to a file on another disk. The link is resolved once,
 * and the lock, the reserve and all other files of the store lie beside its target.
 */
import { dirname } from "node:path";
import { targetOf } from "./database_path.ts";
import { cannotOpen, exists, inUse, isFile } from "./kv_file.ts";

/**
 * Returns the target if the location is a link, and otherwise the location itself. Throws
 * `StorageError` if the target's directory is missing, because its volume may not be mounted.
 */
export function resolveStore(location: string): string {
  if (!isFile(location) || !isLink(location)) return location;
  const target = targetOf(location);
  if (exists(dirname(target))) return target;
  throw cannotOpen(location, new Error(`it links to ${target}, whose directory is missing`));
}

/**
 * Takes over the files that releases up to 0.7.0 keep beside a link. Their lock is held until this
 * process ends. Throws `StorageError` if a node of such a release still runs.
 */
export function takeOverFromLink(link: string, target: string): void {
  if (exists(`${link}.lock`) && !Deno.openSync(`${link}.lock`).tryLockSync(true)) throw inUse(link);
  if (exists(`${link}.reserve`)) Deno.removeSync(`${link}.reserve`);
  for (const suffix of [".peers", ".suspect"].filter((each) => exists(link + each))) {
    // A rename cannot move a file to another disk.
    Deno.copyFileSync(link + suffix, target + suffix);
    Deno.removeSync(link + suffix);
  }
}

function isLink(path: string): boolean {
  try {
    return Deno.lstatSync(path).isSymlink;
  } catch {
    // The store is new, or its opening will report the cause.
    return false;
  }
}
