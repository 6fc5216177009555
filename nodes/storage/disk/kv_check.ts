/**
 * Checks a database file before Deno KV opens it, because Deno KV panics or returns wrong values if
 * the file is damaged.
 *
 * SQLite's `integrity_check` reads a file twice: first its pages, then its rows. So a faster
 * *screening* runs first. It checks pages and rows side by side, while the rows are still in
 * SQLite's cache. Only a file that fails the screening gets SQLite's full check.
 *
 * The screening does not check SQLite's bookkeeping of free space, which only writes use. A write
 * that finds damage there leaves a *note*, a `.suspect` file beside the database, and the next
 * start then runs the full check.
 */
import type { DatabaseSync } from "node:sqlite";
import { StorageError } from "../storage.ts";
import { cannotOpen, exists, fileSize } from "./kv_file.ts";
import { BYTES_ENCODING, hasKeyIndex } from "./kv_layout.ts";
import { openSqlite } from "./database_path.ts";
import { damageInWal } from "./wal_check.ts";

const DAMAGE = /malformed|not a database|disk image/i;
/** The screening checks the rows after every this many pages, well within SQLite's cache of 500. */
const PAGES_AHEAD = 128;
/**
 * Counts the pages that should belong to a B-tree. All other pages are free, are pointer maps, or
 * hold the lock byte (https://sqlite.org/fileformat.html).
 */
const PAGES_IN_TREES = `
  SELECT page_count, page_count - freelist_count - (page_count * page_size > 1 << 30)
    - iif(auto_vacuum, (page_count - 2) / (page_size / 5 + 1) + 1, 0) AS in_trees
  FROM pragma_page_count, pragma_freelist_count, pragma_page_size, pragma_auto_vacuum`;
/**
 * Takes the next batch of rows, and counts the rows that are well-formed and can be found through
 * the index of keys.
 */
const NEXT_ROWS = `
  SELECT max(id) AS last, sum(EXISTS (
    SELECT 1 FROM kv WHERE k = key AND +rowid = id AND v_encoding = ${BYTES_ENCODING}
      AND typeof(k) || typeof(v) || typeof(version) || typeof(seq) = 'blobblobintegerinteger'
      AND expiration_ms = -1
  )) AS sound
  FROM (SELECT rowid AS id, k AS key FROM kv WHERE rowid > ? ORDER BY rowid LIMIT ?)`;

interface FileCheck {
  /** The damage for which the file must be set aside; null if the file is sound or missing. */
  readonly damage: string | null;
  /** True if the file did not pass the screening, so that its rows may need a repair. */
  readonly isSuspect: boolean;
}

/**
 * Checks the database file and its write-ahead log for damage. Throws {@link StorageError} if the
 * file belongs to another program or cannot be read at all.
 */
export function checkFile(path: string): FileCheck {
  if (!exists(path) || fileSize(path) === 0) return { damage: null, isSuspect: false };
  try {
    const inWal = damageInWal(path);
    if (inWal !== null) return { damage: inWal, isSuspect: true };
    using database = openSqlite(path);
    if (!exists(noteOf(path)) && passesScreening(database)) {
      return { damage: null, isSuspect: false };
    }
    const damage = damageIn(database, "1");
    const tables = damage === null ? tablesIn(database) : [];
    if (tables.length === 0 || tables.includes("kv")) return { damage, isSuspect: true };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    if (!DAMAGE.test(message)) throw cannotOpen(path, error);
    return { damage: message, isSuspect: true };
  }
  throw new StorageError(
    "cannot-open",
    `${path} must be a database of this program: it belongs to another one`,
  );
}

/**
 * If a write failed because of damage, leaves a note that makes the next start run the full check.
 */
export function noteFailure(path: string, reason: string): void {
  try {
    if (DAMAGE.test(reason)) Deno.writeTextFileSync(noteOf(path), reason);
  } catch {
    // The note cannot be written at present. The next failed write tries again.
  }
}

export async function removeNote(path: string): Promise<void> {
  if (exists(noteOf(path))) await Deno.remove(noteOf(path));
}

function noteOf(path: string): string {
  return `${path}.suspect`;
}

function passesScreening(database: DatabaseSync): boolean {
  try {
    database.exec("PRAGMA cell_size_check = ON");
    // The tables other than `kv` are tiny, so SQLite checks them in full. Its check of
    // `sqlite_schema` includes the list of free pages.
    const others = ["sqlite_schema", ...tablesIn(database).filter((name) => name !== "kv")];
    return hasKeyIndex(database) && others.every((name) => !damageIn(database, `"${name}"`)) &&
      pagesMatchRows(database);
  } catch {
    return false;
  }
}

/** True if each page is well-formed and used only once, and the rows match the index of keys. */
function pagesMatchRows(database: DatabaseSync): boolean {
  const file = database.prepare(PAGES_IN_TREES).get();
  const isUsed = new Uint8Array(Number(file?.["page_count"]));
  const nextRows = database.prepare(NEXT_ROWS);
  const count = { pages: 0, rows: 0, soundRows: 0, keys: 0 };
  let lastRow = 0;
  const checkRows = () => {
    const { last, sound } = nextRows.get(lastRow, count.rows - count.soundRows) ?? {};
    lastRow = Number(last ?? lastRow);
    count.soundRows += Number(sound);
    return count.soundRows === count.rows;
  };
  const pages = database.prepare("SELECT name, pageno, pagetype, ncell FROM dbstat");
  for (const { name, pageno, pagetype, ncell } of pages.iterate()) {
    if (pagetype === "corrupted" || isUsed[Number(pageno) - 1] !== 0) return false;
    isUsed[Number(pageno) - 1] = 1;
    if (name === "kv" && pagetype === "leaf") count.rows += Number(ncell);
    if (name === "sqlite_autoindex_kv_1") count.keys += Number(ncell);
    count.pages++;
    if (count.pages % PAGES_AHEAD === 0 && !checkRows()) return false;
  }
  // `dbstat` ends without an error at a dangling pointer, so the number of pages is checked too.
  return count.pages === file?.["in_trees"] && checkRows() && count.keys === count.rows;
}

/**
 * Runs SQLite's integrity check, and returns the first problem, or null if there is none. `scope`
 * is a table's name, or "1" to check the whole file up to its first problem.
 */
function damageIn(database: DatabaseSync, scope: string): string | null {
  const result = database.prepare(`PRAGMA integrity_check(${scope})`).get()?.["integrity_check"];
  return result === "ok" ? null : String(result ?? "SQLite's check gave no result");
}

function tablesIn(database: DatabaseSync): string[] {
  return database.prepare("SELECT name FROM sqlite_master WHERE type = 'table'").all()
    .map(({ name }) => String(name));
}
