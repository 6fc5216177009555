/**
 * Large records in memory, parsed: those that were used last, up to a limit in bytes. The pages in
 * {@link PageCache} have the small ones.
 */
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { Address } from "./record_address.ts";

interface Entry {
  readonly record: StoredRecord;
  readonly bytes: number;
}

export class RecordCache {
  /** Those that were used last are at the end. */
  readonly #entries = new Map<Address, Entry>();
  #bytes = 0;

  constructor(readonly bytesMax: number) {}

  get bytes(): number {
    return this.#bytes;
  }

  get(object: Address): StoredRecord | undefined {
    const entry = this.#entries.get(object);
    if (entry === undefined) return undefined;
    this.#entries.delete(object);
    this.#entries.set(object, entry);
    return entry.record;
  }

  /** `bytes`: the record's size in the database. A record larger than the cache is not kept. */
  set(object: Address, record: StoredRecord, bytes: number): void {
    this.delete(object);
    if (bytes > this.bytesMax) return;
    this.#entries.set(object, { record, bytes });
    this.#bytes += bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= this.bytesMax) break;
      this.delete(oldest);
    }
  }

  delete(object: Address): void {
    if (this.#entries.size === 0) return;
    const entry = this.#entries.get(object);
    if (entry === undefined) return;
    this.#entries.delete(object);
    this.#bytes -= entry.bytes;
  }
}
