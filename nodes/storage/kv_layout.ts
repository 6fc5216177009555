/**
 * Creates a node's database file, laid out for large values.
 *
 * Deno KV keeps its entries in an SQLite table WITHOUT ROWID, which is meant for small rows
 * (https://sqlite.org/withoutrowid.html, section 4). To compare a key there, SQLite reads the whole row.
 * A node's rows have up to 64 KiB, so each access reads a dozen of them in vain. An ordinary table has its keys
 * in an index of their own.
 *
 * Columns and statements stay Deno KV's, and it works with either layout. So a file that was made
 * otherwise, or whose creation was interrupted, is only slower.
 */
import { DatabaseSync } from "node:sqlite";

const WITHOUT_ROWID = /\s+without rowid$/i;
const EXPIRY_INDEX = /^create index \w+ on kv \(expiration_ms\)$/i;

/** Creates an empty database. The file must not exist. Throws the errors of SQLite and Deno KV. */
export async function createDatabase(path: string): Promise<void> {
  (await Deno.openKv(path)).close();
  using database = new DatabaseSync(path);
  const [table = "", index = "", ...others] = database
    .prepare("SELECT sql FROM sqlite_master WHERE tbl_name = 'kv' ORDER BY rowid").all()
    .map((row) => String(row["sql"]));
  // Another version of Deno KV may have another schema.
  if (!WITHOUT_ROWID.test(table) || !EXPIRY_INDEX.test(index) || others.length > 0) return;
  // No entry of a node expires, so commits need not write to that index.
  database.exec(`
    BEGIN;
    DROP TABLE kv;
    ${table.replace(WITHOUT_ROWID, "")};
    ${index} WHERE expiration_ms >= 0;
    COMMIT`);
}
