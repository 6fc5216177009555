/**
 * Names temporary files and directories so that those of a killed process can be removed later.
 *
 * Beside each one lies `NAME.lock`, which its process keeps locked. The system releases that lock
 * however the process ends. The lock is a file of its own, because a directory cannot be locked
 * everywhere, and Windows lets nobody else read a locked file.
 *
 * A directory also stays while a process holds a `*.lock` file inside it. For example, the nodes of
 * a killed launcher end a moment after that launcher, and keep their stores locked until then.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const LOCK = ".lock";
const DIRECTORY_KIND = "dynamo-scratch";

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
      if (!lock.tryLockSync(true) || hasHeldLock(path)) continue;
      // `keepScratch` may have removed the lock file since it was opened.
      if (!fs.existsSync(path + LOCK)) continue;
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
  sweepScratch(parent, DIRECTORY_KIND);
  const scratch = reserveScratch(resolve(parent, name), DIRECTORY_KIND);
  try {
    Deno.mkdirSync(scratch.path, { mode: 0o700 });
  } catch (error) {
    scratch[Symbol.dispose]();
    throw error;
  }
  return scratch;
}

/** If `directory` is a scratch directory, makes it an ordinary one, which no sweep removes. */
export function keepScratch(directory: string): void {
  const path = fs.realpathSync(directory);
  if (path.endsWith(`.${DIRECTORY_KIND}`)) fs.rmSync(path + LOCK, { force: true });
}

function hasHeldLock(path: string): boolean {
  if (!fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) return false;
  return [...Deno.readDirSync(path)].some(({ name, isFile }) => {
    if (!isFile || !name.endsWith(LOCK)) return hasHeldLock(join(path, name));
    using lock = Deno.openSync(join(path, name));
    return !lock.tryLockSync(true);
  });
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
