/**
 * Returns the free pages of a database to the file system. Deno KV has no call for that, so this
 * file opens its own connection to SQLite.
 *
 * A file with *incremental vacuum* can shrink in small steps while it is in use
 * (https://sqlite.org/pragma.html#pragma_auto_vacuum). That mode is set when a file is created, so
 * a file without it has to be copied once. SQLite's own `VACUUM` would do that, but Deno allows it
 * only to a process with all permissions.
 */
import { dirname } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { syncFile } from "./durable_file.ts";
import { exists, fileSize } from "./kv_file.ts";
import { openSqlite } from "./database_path.ts";

const INCREMENTAL = 2;
/**
 * A vacuum step blocks the process, so it ends after `STEP_MS`. It checks the time whenever it has
 * freed `PAGES_AT_ONCE` pages.
 */
const STEP_MS = 10;
const PAGES_AT_ONCE = 16;
/** How long a checkpoint waits for the reads that are in progress. */
const BUSY_MS = 50;

interface FilePages {
  readonly bytes: number;
  readonly freeBytes: number;
  /** True if the file was created with incremental vacuum. */
  readonly canShrink: boolean;
}

/** Creates an empty database that can shrink. It is not durable yet. */
export function createShrinkable(path: string): DatabaseSync {
  const database = openSqlite(path);
  try {
    database.exec(
      `PRAGMA synchronous = OFF; PRAGMA journal_mode = MEMORY; PRAGMA auto_vacuum = ${INCREMENTAL}`,
    );
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/** Returns the sizes of the database and of its free pages; null if the file cannot be read now. */
export function pagesOfFile(path: string): FilePages | null {
  return tryIn(path, pagesIn);
}

/**
 * Copies the WAL into the database, and returns true if all of it was copied. The mode `TRUNCATE`
 * also frees the WAL's disk space.
 */
export function checkpoint(path: string, mode: "RESTART" | "TRUNCATE"): boolean {
  return tryIn(path, (database) => pragma(database, `wal_checkpoint(${mode})`) === 0) ?? false;
}

/**
 * Removes up to about `bytesMax` of free pages from the file, and returns "more" if some remain.
 * Must not be called during a commit.
 */
export function vacuumSome(path: string, bytesMax: number): "more" | "done" | "failed" {
  return tryIn(path, (database) => {
    const before = pagesIn(database);
    if (!before.canShrink) return "done";
    const until = performance.now() + STEP_MS;
    let left: number;
    database.exec("BEGIN IMMEDIATE");
    do {
      database.exec(`PRAGMA incremental_vacuum(${PAGES_AT_ONCE})`);
      left = pagesIn(database).freeBytes;
    } while (left > 0 && before.freeBytes - left < bytesMax && performance.now() < until);
    database.exec("COMMIT");
    return left > 0 ? "more" : "done";
  }) ?? "failed";
}

/**
 * Replaces a closed database with a copy that can shrink and has no free pages. After a crash the
 * path holds either the old file or the finished copy. If the copy cannot be made, the old file
 * stays in use.
 */
export async function makeShrinkable(path: string): Promise<void> {
  const draft = `${path}.draft`;
  const removeDraft = () => Deno.remove(draft).catch(() => {});
  try {
    const { mode, uid, gid } = await Deno.stat(path);
    await removeDraft();
    copyDatabase(path, draft);
    // The last connection to close removes the WAL. A WAL that is still there belongs to the old
    // file, and SQLite would damage the copy by applying it.
    if (exists(`${path}-wal`)) throw new Error("The database is still open");
    if (mode !== null) await Deno.chmod(draft, mode);
    if ((await Deno.stat(draft)).uid !== uid) await Deno.chown(draft, uid, gid);
    await syncFile(draft);
    await Deno.rename(draft, path);
  } catch {
    return await removeDraft();
  }
  await syncFile(dirname(path));
}

function copyDatabase(path: string, copyPath: string): void {
  using source = openSqlite(path);
  using copy = createShrinkable(copyPath);
  const schema = source
    .prepare("SELECT type, name, sql FROM sqlite_master WHERE sql NOT NULL ORDER BY rowid").all();
  copy.exec("BEGIN");
  for (const { type, name, sql } of schema) {
    copy.exec(String(sql));
    if (type !== "table") continue;
    const columns = source.prepare("SELECT name FROM pragma_table_info(?)").all(String(name));
    const insert = copy.prepare(`INSERT INTO "${name}" VALUES (${columns.map(() => "?").join()})`);
    const rows = source.prepare(`SELECT * FROM "${name}"`);
    rows.setReadBigInts(true);
    for (const row of rows.iterate()) insert.run(...Object.values(row));
  }
  copy.exec("COMMIT; PRAGMA journal_mode = WAL");
}

function pagesIn(database: DatabaseSync): FilePages {
  const pageBytes = pragma(database, "page_size");
  return {
    bytes: pragma(database, "page_count") * pageBytes,
    freeBytes: pragma(database, "freelist_count") * pageBytes,
    canShrink: pragma(database, "auto_vacuum") === INCREMENTAL,
  };
}

/** Runs a PRAGMA statement, and returns the first value of its result as a number. */
function pragma(database: DatabaseSync, statement: string): number {
  return Number(Object.values(database.prepare(`PRAGMA ${statement}`).get() ?? {})[0]);
}

/**
 * Runs `work` on a temporary connection to the database. Returns null if SQLite fails: vacuuming
 * can wait, and a failing disk is noticed by the commits.
 */
function tryIn<T>(path: string, work: (database: DatabaseSync) => T): T | null {
  // Do not open a missing file, because SQLite would create it.
  if (fileSize(path) === 0) return null;
  try {
    using database = openSqlite(path);
    database.exec(`PRAGMA busy_timeout = ${BUSY_MS}`);
    return work(database);
  } catch {
    return null;
  }
}
