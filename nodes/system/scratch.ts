/**
 * Names temporary files and directories so that those of a killed process can be removed later.
 *
 * Beside each one lies `NAME.lock`, which its process keeps locked. The system releases that lock
 * however the process ends. The lock is a file of its own, because a directory cannot be locked
 * everywhere, and Windows lets nobody else read a locked file.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const LOCK = ".lock";

/** A reserved path. Disposal removes whatever is there, and never throws. */
export interface Scratch extends Disposable {
  readonly path: string;
}

/** Reserves the path `STEM.xxxxxxxx.KIND`, at which the caller creates a file or a directory. */
export function reserveScratch(stem: string, kind: string): Scratch {
  const path = `${stem}.${crypto.randomUUID().slice(0, 8)}.${kind}`;
  const lock = Deno.openSync(path + LOCK, { write: true, createNew: true, mode: 0o600 });
  let isOpen = true;
  const release = () => {
    if (isOpen) lock.close();
    isOpen = false;
    remove(path + LOCK);
  };
  try {
    // A sweep may have found the new lock still free, and then removes it.
    if (!lock.tryLockSync(true) || !fs.existsSync(path + LOCK)) {
      release();
      return reserveScratch(stem, kind);
    }
  } catch {
    // The file system has no locks. Without its lock file, no sweep removes the path.
    release();
  }
  return {
    path,
    [Symbol.dispose]() {
      remove(path);
      release();
    },
  };
}

/**
 * Removes this user's scratch paths of one kind from `directory`, if their processes have ended.
 * Returns their paths, and as `kept` those that it cannot judge or cannot remove.
 */
export function sweepScratch(
  directory: string,
  kind: string,
): { removed: string[]; kept: string[] } {
  const removed: string[] = [];
  const kept: string[] = [];
  const pattern = new RegExp(`^.+\\.[0-9a-f]{8}\\.${kind}(?=(\\${LOCK})?$)`, "s");
  for (
    const name of new Set(namesIn(directory).flatMap((each) => each.match(pattern)?.[0] ?? []))
  ) {
    const path = join(directory, name);
    try {
      const stat = Deno.lstatSync(path + LOCK);
      if (!stat.isFile || stat.uid !== Deno.uid()) throw new Error("not this user's lock");
      using lock = Deno.openSync(path + LOCK, { write: true });
      if (!lock.tryLockSync(true)) continue;
      if (fs.existsSync(path)) (remove(path) ? removed : kept).push(path);
      remove(path + LOCK);
    } catch {
      if (fs.existsSync(path)) kept.push(path);
    }
  }
  return { removed, kept };
}

/** Creates a private directory in `parent`, and removes those that killed processes left there. */
export function scratchDirectory(name: string, parent: string = tmpdir()): Scratch {
  sweepScratch(parent, "dynamo-scratch");
  const scratch = reserveScratch(join(parent, name), "dynamo-scratch");
  try {
    Deno.mkdirSync(scratch.path, { mode: 0o700 });
  } catch (error) {
    scratch[Symbol.dispose]();
    throw error;
  }
  return scratch;
}

function namesIn(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch {
    // A directory may be writable, but not readable.
    return [];
  }
}

/** Returns whether the path is gone. A failed cleanup must not hide the result of a command. */
function remove(path: string): boolean {
  try {
    fs.rmSync(path, { recursive: true, force: true, maxRetries: 5 });
    return true;
  } catch {
    return false;
  }
}
