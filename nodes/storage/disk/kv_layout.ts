/**
 * Creates a node's database file with a layout that suits large values, and repairs rows that Deno
 * KV cannot read.
 *
 * Deno KV keeps its entries in an SQLite table WITHOUT ROWID, which is meant for small rows
 * (https://sqlite.org/withoutrowid.html, section 4). To compare a key in such a table, SQLite reads
 * the whole row. A node's rows have up to 64 KiB, so each lookup would read a dozen rows that it
 * does not need. An ordinary table keeps its keys in a separate index, which avoids that.
 *
 * The columns and statements remain Deno KV's, and Deno KV works with either layout. So a file with
 * the default layout, or whose creation was interrupted, works too. It is only slower, and its rows
 * are not repaired.
 */
import type { DatabaseSync } from "node:sqlite";
import { createShrinkable } from "./kv_vacuum.ts";
import { openDenoKv, openSqlite } from "./database_path.ts";

const WITHOUT_ROWID = /\s+without rowid$/i;
const EXPIRY_INDEX = /^create index \w+ on kv \(expiration_ms\)$/i;
/** The value of Deno KV's column `v_encoding` for a value that is plain bytes. */
export const BYTES_ENCODING = 3;

/** Creates an empty database. The file must not exist. Throws the errors of SQLite and Deno KV. */
export async function createDatabase(path: string): Promise<void> {
  createShrinkable(path).close();
  (await openDenoKv(path)).close();
  using database = openSqlite(path);
  const [table = "", index = "", ...others] = database
    .prepare("SELECT sql FROM sqlite_master WHERE tbl_name = 'kv' ORDER BY rowid").all()
    .map((row) => String(row["sql"]));
  // Keep the default layout if this version of Deno KV has a schema other than the expected one.
  if (!WITHOUT_ROWID.test(table) || !EXPIRY_INDEX.test(index) || others.length > 0) return;
  // The index of expiry times is made partial. No entry of a node expires, so commits never write
  // to it.
  database.exec(`
    BEGIN;
    DROP TABLE kv;
    ${table.replace(WITHOUT_ROWID, "")};
    ${index} WHERE expiration_ms >= 0;
    COMMIT`);
}

/**
 * True if the file has the layout that {@link createDatabase} makes, with a separate index of keys.
 */
export function hasKeyIndex(database: DatabaseSync): boolean {
  return database.prepare("SELECT 1 FROM pragma_table_list('kv') WHERE NOT wr").get() !== undefined;
}

/**
 * Repairs the column that says how each row's value is encoded. If that number is damaged, Deno KV
 * panics, or fails every list that includes the row. A node stores only plain bytes, so the right
 * number is known, and checksums later show whether the value is damaged too. A file with another
 * layout may belong to another program, and is left alone. Throws the errors of SQLite.
 */
export function repairEncodings(path: string): void {
  using database = openSqlite(path);
  if (!hasKeyIndex(database)) return;
  const damaged = `v_encoding IS NOT ${BYTES_ENCODING}`;
  // The disk may be full or read-only, so write only if there is a row to repair.
  if (database.prepare(`SELECT 1 FROM kv WHERE ${damaged}`).get() === undefined) return;
  database.exec(`UPDATE kv SET v_encoding = ${BYTES_ENCODING} WHERE ${damaged}`);
}
