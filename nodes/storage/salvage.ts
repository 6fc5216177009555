/**
 * Copies the readable part of a damaged store into a new file that opens. The new file may lack
 * records without any sign of it, so it is fit for an export, but never for running a node.
 */
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { GroupReader } from "./deno_kv/group_reader.ts";
import { BYTES_ENCODING, createDatabase } from "./disk/kv_layout.ts";
import { MARK_KEY, readMark } from "./log/commit_mark.ts";
import { earlierHeads, emptyPage, hasHeads, pageKey } from "./log/record_pages.ts";
import { extentOnDisk, storedPage } from "./log/stored_pages.ts";
import { openDenoKv, openSqlite } from "./disk/database_path.ts";
import { damageInWal } from "./disk/wal_check.ts";

/**
 * After a damaged row, this many further row ids are tried before the rest of the file is given up.
 */
const SKIPPED_ROWS_MAX = 100_000;
/**
 * Options for a connection that honours `writable_schema`, which SQLite's defensive mode ignores.
 * `defensive` is missing from Deno's types, so the options cannot be written inline.
 */
const LENIENT = { open: true, defensive: false };

/**
 * Copies the readable rows of `damaged` into the new file `target`. Returns the number of pages that
 * are lost with their keys. A bad frame of the write-ahead log counts as one, and takes all later
 * writes with it. Throws if nothing can be read.
 */
export async function salvage(damaged: string, target: string): Promise<number> {
  const badFrames = damageInWal(damaged) === null ? 0 : 1;
  await createDatabase(target);
  {
    using from = openSqlite(damaged, LENIENT);
    using to = openSqlite(target);
    const insert = to.prepare(
      `INSERT OR IGNORE INTO kv (k, v, v_encoding, version) VALUES (?, ?, ${BYTES_ENCODING}, ?)`,
    );
    to.exec("BEGIN");
    for (const { k, v, version } of readableRows(from)) {
      if (k instanceof Uint8Array && v instanceof Uint8Array) {
        insert.run(k, v, Number(version) || 0);
      }
    }
    to.exec("COMMIT");
  }
  using kv = await openDenoKv(target);
  return badFrames + await fillLostPages(kv);
}

function* readableRows(database: DatabaseSync): Generator<Record<string, SQLOutputValue>> {
  // Without this setting, SQLite refuses to read anything from a truncated file.
  database.exec("PRAGMA writable_schema = ON");
  const next = database.prepare("SELECT rowid, * FROM kv WHERE rowid > ? ORDER BY rowid LIMIT 1");
  let last = 0;
  let skipped = 0;
  while (skipped < SKIPPED_ROWS_MAX) {
    try {
      const [row] = next.all(last + skipped);
      if (row === undefined) return;
      last = Math.max(Number(row["rowid"]), last + skipped + 1);
      skipped = 0;
      yield row;
    } catch {
      skipped++;
    }
  }
}

/**
 * Replaces each page whose heads are lost, in the page and in their copy, with an empty page,
 * because the log would not open otherwise. Returns the number of replaced pages.
 */
async function fillLostPages(kv: Deno.Kv): Promise<number> {
  const reader = new GroupReader(kv);
  const { first, end, lastHeads } = await extentOnDisk(
    kv,
    readMark((await kv.get(MARK_KEY)).value),
  );
  let lost = 0;
  let copy: Uint8Array | null = lastHeads;
  for (let number = end - 1; number >= first; number--) {
    const page = await storedPage(reader, number);
    const isKnown: boolean = hasHeads(number, page) || hasHeads(number, copy);
    copy = isKnown ? earlierHeads(page) : null;
    if (isKnown) continue;
    await kv.set(pageKey(number), emptyPage(number));
    lost++;
  }
  return lost;
}
