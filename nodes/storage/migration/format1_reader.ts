/**
 * Reads a store of format 1. It uses SQLite directly, because Deno KV writes when it opens a file,
 * and panics at some kinds of damage.
 *
 * Format 1 has a row for each document, at its address (`record_address.ts`). The latest changes
 * are only in the *journal*, keyspace `j`, whose pages have consecutive numbers and this layout:
 *
 *     0  CRC-32 of the page's number and of everything from byte 4 on
 *     4  changes, each with the address's length (16 bits), the address, the value's length
 *        (32 bits; all ones for a delete), and the value
 *
 * Its frames are those of `record_frame.ts` without large values.
 */
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import {
  type Address,
  bytesOf,
  chunkAddress,
  latin1Of,
  metaAddress,
} from "../format/record_address.ts";
import { decodeText, joinChunks, readFrame, UnreadableFrame } from "../format/record_frame.ts";
import { keyPrefixOf } from "../format/store_format.ts";
import { openSqlite } from "../disk/database_path.ts";

const PREFIX_BYTES = 4;
const DELETED = 0xffff_ffff;

type Row = readonly [address: Address, value: unknown];
export type OldRecord = readonly [address: Address, record: StoredRecord | UnreadableFrame];

export class Format1Reader implements Disposable {
  readonly #database: DatabaseSync;
  readonly #select: StatementSync;
  /** The latest value that the journal has for each address; null for a delete. */
  readonly #journal = new Map<Address, Uint8Array | null>();

  /**
   * Opens the file and reads its journal. Throws {@link UnreadableFrame} if the journal is damaged,
   * and the errors of SQLite.
   */
  constructor(path: string) {
    this.#database = openSqlite(path);
    try {
      this.#select = this.#database.prepare("SELECT v FROM kv WHERE k = ?");
      this.#readJournal();
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }

  /**
   * Returns a metadata document, or undefined if it was never written. Throws {@link
   * UnreadableFrame} if it is damaged.
   */
  meta<T>(name: string): T | undefined {
    const address = metaAddress(name);
    const value = this.#journal.has(address) ? this.#journal.get(address) : this.#row(address);
    if (value === null || value === undefined) return undefined;
    try {
      return JSON.parse(this.#document(address, value).json);
    } catch (error) {
      if (!(error instanceof UnreadableFrame)) throw error;
      throw new UnreadableFrame(`the document '${name}' is damaged: ${error.message}`);
    }
  }

  /** Yields every record, in no particular order. A damaged record is yielded as its error. */
  *records(): Generator<OldRecord> {
    for (const [address, value] of this.#rows("o")) {
      if (!this.#journal.has(address)) yield [address, this.#record(address, value)];
    }
    for (const [address, value] of this.#journal) {
      if (address[0] === "o" && value !== null) yield [address, this.#record(address, value)];
    }
  }

  #record(address: Address, value: unknown): StoredRecord | UnreadableFrame {
    try {
      const { key, json } = this.#document(address, value);
      return { key, ...JSON.parse(json) };
    } catch (error) {
      if (error instanceof UnreadableFrame) return error;
      throw error;
    }
  }

  #document(address: Address, value: unknown): { key: string; json: string } {
    const { key, json } = readFrame(address, value);
    if (json instanceof Uint8Array) return { key, json: decodeText(json, key) };
    const chunks = Array.from({ length: json.chunks }, (_, number) => {
      const chunk = this.#row(chunkAddress(json.set, number));
      if (chunk instanceof Uint8Array) return chunk;
      throw new UnreadableFrame("one of its chunks is missing", key);
    });
    return { key, json: decodeText(joinChunks(key, json, chunks), key) };
  }

  #readJournal(): void {
    let expected: number | undefined;
    for (const [address, page] of this.#rows("j")) {
      const number = bytesOf(address.slice(1)).reduce((sum, byte) => sum * 256 + byte, 0);
      expected ??= number;
      if (number !== expected || !isSoundPage(number, page)) {
        throw new UnreadableFrame(`page ${expected} of its journal is damaged or missing`);
      }
      expected++;
      const view = new DataView(page.buffer, page.byteOffset, page.length);
      for (let at = 4; at < page.length;) {
        const valueAt = at + 6 + view.getUint16(at);
        const changed = latin1Of(page.subarray(at + 2, valueAt - 4));
        const length = view.getUint32(valueAt - 4);
        at = length === DELETED ? valueAt : valueAt + length;
        this.#journal.set(changed, length === DELETED ? null : page.subarray(valueAt, at));
      }
    }
  }

  /**
   * Returns the value of the row at the address. Deno KV escapes each zero byte in a key as 0, 255.
   */
  #row(address: Address): unknown {
    const escaped = bytesOf(address.slice(1).replaceAll("\0", "\0\xff"));
    return this.#select.get(Uint8Array.of(...keyPrefixOf(address), ...escaped, 0))?.["v"];
  }

  *#rows(keyspace: string): Generator<Row> {
    const start = keyPrefixOf(keyspace);
    const select = this.#database.prepare("SELECT k, v FROM kv WHERE k >= ? AND k < ? ORDER BY k");
    for (const { k, v } of select.iterate(start, start.with(PREFIX_BYTES - 1, 2))) {
      const escaped = latin1Of((k as Uint8Array).subarray(PREFIX_BYTES, -1));
      yield [keyspace + escaped.replaceAll("\0\xff", "\0"), v];
    }
  }
}

function isSoundPage(number: number, page: unknown): page is Uint8Array {
  if (!(page instanceof Uint8Array) || page.length < 4) return false;
  const stored = new DataView(page.buffer, page.byteOffset).getUint32(0);
  return stored === crc32(page.subarray(4), crc32(String(number)));
}
