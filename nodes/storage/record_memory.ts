/**
 * The records that a store can read without its disk. Small records are parsed from the log's
 * cached pages, and a few thousand recently read ones are also kept in parsed form. Large records
 * are cached only in parsed form.
 */
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { Address } from "./format/record_address.ts";
import { isSmallFrame, readSmallFrame } from "./format/record_frame.ts";
import type { RecordLog } from "./log/record_log.ts";
import { joinRecord } from "./format/record_values.ts";
import { type SizedCache, sizedCache } from "./sized_cache.ts";

/**
 * The number of small records that are also cached in parsed form. That cache saves 14% of the time
 * of a hot key's gets.
 */
const PARSED_MAX = 4_096;
const PARSED_CHARACTERS_MAX = 1_024;
/**
 * The limit of the cache for large records, in stored bytes. Their values are cached as base64, so
 * the cache takes a third more memory than this.
 */
const LARGE_BYTES_MAX = 96 * 1_048_576;

/**
 * A direct-mapped cache of parsed records. The last bytes of a record's address choose its slot,
 * and it evicts the record that was there.
 */
class ParsedRecords {
  readonly #addresses = new Array<Address>(PARSED_MAX).fill("");
  readonly #records = new Array<StoredRecord | undefined>(PARSED_MAX).fill(undefined);
  /**
   * For each slot, a tag of the record that was last offered for it: two other bytes of its
   * address.
   */
  readonly #offered = new Uint16Array(PARSED_MAX);

  get(address: Address): StoredRecord | undefined {
    const slot = slotOf(address);
    return this.#addresses[slot] === address ? this.#records[slot] : undefined;
  }

  /**
   * Caches a record only when it is offered for its slot twice in a row. With many keys, most
   * records are read just once. Caching those would evict hot records, and make work for the
   * garbage collector.
   */
  offer(address: Address, record: StoredRecord): void {
    const slot = slotOf(address);
    const tag = uint16Before(address, address.length - 2);
    if (this.#offered[slot] === tag) this.set(address, record);
    else this.#offered[slot] = tag;
  }

  set(address: Address, record: StoredRecord): void {
    const slot = slotOf(address);
    this.#addresses[slot] = address;
    this.#records[slot] = record;
  }

  delete(address: Address): void {
    const slot = slotOf(address);
    if (this.#addresses[slot] === address) this.#records[slot] = undefined;
  }
}

/**
 * Returns the cache slot for an address. An address ends with a hash, so the slots are used evenly.
 */
function slotOf(address: Address): number {
  return uint16Before(address, address.length) % PARSED_MAX;
}

function uint16Before(address: Address, end: number): number {
  return address.charCodeAt(end - 2) << 8 | address.charCodeAt(end - 1);
}

export class RecordMemory {
  readonly #parsed = new ParsedRecords();
  readonly #parsedMax: number;
  readonly #large: SizedCache<Address, StoredRecord>;

  /**
   * `bytesMax` is the cache limit for small records. Large records get another half of that, at most
   * {@link LARGE_BYTES_MAX}.
   */
  constructor(readonly log: RecordLog, bytesMax: number) {
    this.#parsedMax = Math.min(bytesMax, PARSED_CHARACTERS_MAX);
    this.#large = sizedCache(Math.min(bytesMax / 2, LARGE_BYTES_MAX));
  }

  /**
   * The bytes of memory that the cached pages take, plus the stored size of the cached large
   * records.
   */
  get bytes(): number {
    return this.log.cacheBytes + this.#large.calculatedSize;
  }

  /**
   * Returns the record from memory: null if the store has no such record, and undefined if it has
   * to be read from the disk.
   */
  get(address: Address): StoredRecord | null | undefined {
    const parsed = this.#parsed.get(address);
    if (parsed !== undefined) return parsed;
    const frame = this.log.frameInMemory(address);
    if (frame === null) return null;
    if (frame === undefined || !isSmallFrame(frame)) return this.#large.get(address);
    const { key, json } = readSmallFrame(frame);
    const { record } = joinRecord(key, json, []);
    if (json.length <= this.#parsedMax) this.#parsed.offer(address, record);
    return record;
  }

  /**
   * Caches a record that was just written or read. `characters` is the length of its JSON, and
   * `chunkBytes` the size of its chunks. A small record is kept parsed only if its key was read
   * recently: most new records are never read, and the garbage collector would have to move each of
   * them.
   */
  keep(address: Address, record: StoredRecord, characters: number, chunkBytes: number): void {
    const wasRead = this.#parsed.get(address) !== undefined;
    this.delete(address);
    if (chunkBytes > 0) this.#large.set(address, record, { size: chunkBytes });
    else if (wasRead && characters <= this.#parsedMax) this.#parsed.set(address, record);
  }

  delete(address: Address): void {
    this.#parsed.delete(address);
    this.#large.delete(address);
  }
}
