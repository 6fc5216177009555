/**
 * Tells the format of a store before anything is written to it. In every format the identity is an
 * inline frame in the same row, so a store of a later version is recognised whatever else has changed.
 */
import { DatabaseSync } from "node:sqlite";
import { exists, fileSize } from "../disk/kv_file.ts";
import { metaAddress } from "./record_address.ts";
import { decodeText, readFrame } from "./record_frame.ts";
import { StorageError } from "../storage.ts";

/** The version of the format on the disk. */
export const FORMAT = 5;
/** The released format that `../migration/` converts. The ones in between were never released. */
export const MIGRATED_FORMAT = 1;
export const IDENTITY = "identity";

/** How Deno KV begins the key `[keyspace, bytes]` in SQLite. The bytes follow, and then a zero. */
export function keyPrefixOf(keyspace: string): Uint8Array {
  return Uint8Array.of(2, keyspace.charCodeAt(0), 0, 1);
}

/** The format that the row of an identity names; undefined if there is no row, or a damaged one. */
export function formatInIdentity(row: unknown): unknown {
  try {
    const { json } = readFrame(metaAddress(IDENTITY), row);
    return JSON.parse(decodeText(json as Uint8Array, null)).format;
  } catch {
    return undefined;
  }
}

/**
 * The format of a file, which stays as it is. Undefined if the file is missing, empty, damaged or another
 * program's: the opening tells these apart.
 */
export function formatOfFile(path: string): unknown {
  if (fileSize(path) === 0) return undefined;
  try {
    // A writer would move an existing WAL into the file. A reader would leave a new WAL behind.
    using database = new DatabaseSync(path, { readOnly: exists(`${path}-wal`) });
    const key = Uint8Array.of(...keyPrefixOf("m"), ...new TextEncoder().encode(IDENTITY), 0);
    const named = formatInIdentity(
      database.prepare("SELECT v FROM kv WHERE k = ?").get(key)?.["v"],
    );
    if (named !== undefined) return named;
    // Format 1 may have its identity in its journal. Only it has rows for a journal or for objects.
    const anyRow = database.prepare("SELECT 1 FROM kv WHERE k >= ? AND k < ?");
    const isOld = ["j", "o"].map(keyPrefixOf).some((start) => anyRow.get(start, start.with(3, 2)));
    return isOld ? MIGRATED_FORMAT : undefined;
  } catch {
    return undefined;
  }
}

/** Throws {@link StorageError} `cannot-open` unless the format is this version's, or is not known. */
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
