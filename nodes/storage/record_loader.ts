/**
 * Reads records from the disk for loads and scans, and registers the damaged records that it finds.
 */
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { DamagedRecords } from "./damaged_records.ts";
import { type Document, isSameFrame, type KvDocuments } from "./deno_kv/kv_documents.ts";
import { storageErrorOf } from "./deno_kv/kv_errors.ts";
import { type Address, positionAt } from "./format/record_address.ts";
import { type Manifest, UnreadableFrame } from "./format/record_frame.ts";
import { joinRecord } from "./format/record_values.ts";
import type { RecordMemory } from "./record_memory.ts";
import { type RecordStore, StorageError, type UnreadableRecord } from "./storage.ts";

interface LoadingStore extends Pick<RecordStore, "load"> {
  isClosed(): boolean;
}

export class RecordLoader {
  /**
   * The reads in progress, by address. Concurrent loads of a key share one read, and a write of the
   * key removes its entry.
   */
  readonly #reads = new Map<Address, Promise<StoredRecord | null>>();

  constructor(
    private readonly documents: KvDocuments,
    private readonly memory: RecordMemory,
    private readonly damaged: DamagedRecords,
    private readonly store: LoadingStore,
  ) {}

  keep(address: Address, record: StoredRecord, characters: number): void {
    this.memory.keep(address, record, characters, this.documents.chunkBytesOf(address));
  }

  /**
   * Stops sharing the read of a record that was just written, because that read may return the old
   * record.
   */
  onWritten(address: Address): void {
    if (this.#reads.size > 0) this.#reads.delete(address);
  }

  readShared(address: Address, key: string): Promise<StoredRecord | null> {
    const shared = this.#reads.get(address);
    if (shared !== undefined) return shared;
    const reading: Promise<StoredRecord | null> = this.#read(address, key).then(
      (document) => {
        const record = document === null ? null : this.#recordOf(document);
        // If the key was written during the read, the result may be old and must not be cached.
        if (this.#reads.get(address) !== reading) return record;
        this.#reads.delete(address);
        if (record === null) return null;
        this.damaged.known.delete(address);
        this.keep(address, record, document?.json.length ?? 0);
        return record;
      },
      (error) => {
        if (this.#reads.get(address) !== reading) return this.store.load(key, positionAt(address));
        this.#reads.delete(address);
        throw this.foundUnreadable(address, error);
      },
    );
    this.#reads.set(address, reading);
    return reading;
  }

  async #read(address: Address, key: string): Promise<Document | null> {
    const value = await this.documents.table.get(address);
    if (value === null) return null;
    try {
      const document = await this.documents.complete(address, value);
      if (document === null || document.key === key) return document;
      throw new UnreadableFrame("it is the record of another key", document.key);
    } catch (error) {
      this.damaged.keepFrame(address, error, value);
      throw error;
    }
  }

  /** Handles the error of a failed read: registers damage, and returns the error to throw. */
  foundUnreadable(address: Address, error: unknown, value?: unknown): StorageError {
    if (this.store.isClosed()) return new StorageError("closed", "The store is closed");
    if (!(error instanceof UnreadableFrame)) return storageErrorOf(error);
    return this.damaged.found(address, error, value);
  }

  #recordOf({ key, json, values, manifests }: Document): StoredRecord {
    const { record, large } = joinRecord(key, json, values);
    large.forEach((version, number) =>
      this.documents.remember(version, manifests[number] as Manifest)
    );
    return record;
  }

  /** Reads a record for a scan. Returns null if the record was deleted in the meantime. */
  async readForScan(
    address: Address,
    fromDisk: boolean,
  ): Promise<StoredRecord | UnreadableRecord | null> {
    const log = this.documents.table.records;
    let frame: Uint8Array | null = null;
    try {
      frame = await log.read(address, fromDisk);
      const document = frame && await this.documents.complete(address, frame);
      return document && this.#recordOf(document);
    } catch (error) {
      if (!(error instanceof UnreadableFrame)) throw storageErrorOf(error);
      if (frame !== null && !isSameFrame(frame, await log.read(address, fromDisk))) {
        // The record was replaced during the read, so the failure may not be damage. Read it again.
        return await this.readForScan(address, fromDisk);
      }
      this.foundUnreadable(address, error, frame);
      const { key, message: reason } = error;
      const position = positionAt(address);
      const intact = this.memory.get(address) ?? undefined;
      return intact === undefined
        ? { position, key, reason }
        : { position, key: intact.key, reason, isCached: true };
    }
  }
}
