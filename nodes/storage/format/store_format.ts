/**
 * Detects the format of a store before anything is written to it. In every format the identity is
 * an inline frame in the same row, so a store of a later release is recognised whatever else has
 * changed.
 */
import { exists, fileSize } from "../disk/kv_file.ts";
import { metaAddress } from "./record_address.ts";
import { decodeText, readFrame } from "./record_frame.ts";
import { StorageError } from "../storage.ts";
import { openSqlite } from "../disk/database_path.ts";

/** The number of the disk format that this release reads and writes. */
export const FORMAT = 5;
/** The old format that `../migration/` converts. Formats 2 to 4 were never released. */
export const MIGRATED_FORMAT = 1;
export const IDENTITY = "identity";

/**
 * Returns the first bytes of the key `[keyspace, bytes]` as Deno KV encodes it in SQLite.
 * `keyspace` must be one character. In the full key, `bytes` follows with each zero written as 0, 255,
 * and then a single zero.
 */
export function keyPrefixOf(keyspace: string): Uint8Array {
  return Uint8Array.of(2, keyspace.charCodeAt(0), 0, 1);
}

/** Returns the format number in the identity's row; undefined if the row is absent or damaged. */
export function formatInIdentity(row: unknown): unknown {
  try {
    const { json } = readFrame(metaAddress(IDENTITY), row);
    return JSON.parse(decodeText(json as Uint8Array, null)).format;
  } catch {
    return undefined;
  }
}

/**
 * Returns the format of a store's file, without changing the file. Returns undefined if the file is
 * missing, empty, damaged or another program's; opening the store tells these cases apart.
 */
export function formatOfFile(path: string): unknown {
  if (fileSize(path) === 0) return undefined;
  try {
    // Leave the files as they are. A writable connection would move an existing WAL into the
    // database, and a read-only one would leave a new WAL behind.
    using database = openSqlite(path, { readOnly: exists(`${path}-wal`) });
    const key = Uint8Array.of(...keyPrefixOf("m"), ...new TextEncoder().encode(IDENTITY), 0);
    const named = formatInIdentity(
      database.prepare("SELECT v FROM kv WHERE k = ?").get(key)?.["v"],
    );
    if (named !== undefined) return named;
    // A store of format 1 may have its identity only in its journal. It is the only format with
    // rows in the keyspaces of the journal and of objects.
    const anyRow = database.prepare("SELECT 1 FROM kv WHERE k >= ? AND k < ?");
    const isOld = ["j", "o"].map(keyPrefixOf).some((start) => anyRow.get(start, start.with(3, 2)));
    return isOld ? MIGRATED_FORMAT : undefined;
  } catch {
    return undefined;
  }
}

/** Throws {@link StorageError} `cannot-open` unless `format` is the current format or undefined. */
export function requireFormat(format: unknown): void {
  if (format === undefined || format === FORMAT) return;
  const advice = format === MIGRATED_FORMAT
    ? "Only a file can be migrated from that format: copy the entries into a file, as " +
      "docs/upgrading.md shows, and start the node with that file as --kv"
    : "Use the version that wrote it, or an empty directory";
  const isNewer = typeof format === "number" && format > FORMAT;
  throw new StorageError(
    "cannot-open",
    `The store was written by ${isNewer ? "a newer" : "another"} version of this program, and is ` +
      `left unchanged: its format must be ${FORMAT}, current value is ${JSON.stringify(format)}. ` +
      advice,
  );
}
