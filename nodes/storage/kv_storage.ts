/**
 * The store that keeps a node's records in Deno KV.
 *
 * {@link RecordLog} has an index of every key, so a load of an absent key needs no disk access.
 * {@link RecordMemory} caches the most recently used records. Both change only when a commit is
 * durable. All writes go through one {@link KvWriter}, and {@link KvDocuments} splits large records
 * into chunks. `record_address.ts` describes the layout of the database.
 */
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { DiskCondition, DiskState } from "../../lib/dynamo/types/boot.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { HintChange, KeyPlace, StoredRecord } from "../../lib/dynamo/types/records.ts";
import { EncodedSiblings } from "../codec/encoded_siblings.ts";
import { DamagedRecords } from "./damaged_records.ts";
import type { DiskSpace } from "./disk/disk_space.ts";
import type { KvConnection } from "./deno_kv/kv_connect.ts";
import { type CoupledChange, KvDocuments } from "./deno_kv/kv_documents.ts";
import { storageErrorOf, tooLarge } from "./deno_kv/kv_errors.ts";
import { bytesOnDisk } from "./disk/kv_file.ts";
import { costOf, KvHints } from "./deno_kv/kv_hints.ts";
import { KvIdentity, requireOwn } from "./deno_kv/kv_identity.ts";
import { readLastRun, writeLastRun } from "./deno_kv/kv_last_run.ts";
import { KvTable } from "./deno_kv/kv_table.ts";
import { KvWriter } from "./deno_kv/kv_writer.ts";
import { type Address, metaAddress, objectAddress } from "./format/record_address.ts";
import { readFrame, UnreadableFrame } from "./format/record_frame.ts";
import type { RecordLog } from "./log/record_log.ts";
import { RecordLoader } from "./record_loader.ts";
import { RecordMemory } from "./record_memory.ts";
import { type ScannedRecords, scanRecords } from "./log/record_scan.ts";
import { ScanPace } from "./log/scan_pace.ts";
import { isLostMark, splitRecord } from "./format/record_values.ts";
import {
  type HintScanOptions,
  type LastRun,
  META_BYTES_MAX,
  type Opening,
  RECORD_BYTES_MAX,
  type RecordStore,
  type ScanOptions,
  type ScanPage,
  StorageError,
  type StorageReport,
  type StorageStats,
} from "./storage.ts";
import { StoreUpkeep } from "./store_upkeep.ts";

const NO_CHANGE: HintChange = {};
const NO_COST = { bytes: 0, mutations: 0 };

interface KvStorageParts {
  readonly kv: Deno.Kv;
  /** The write-ahead log, if each commit must sync it. The store closes it. */
  readonly wal: Deno.FsFile | null;
  /** Manages the space on the file's disk; null for a database that is remote or in memory. */
  readonly space: DiskSpace | null;
  /** The connection to the KV Connect service; null for a database that is not remote. */
  readonly connection: KvConnection | null;
  /** Returns the data id for a new store, or null to draw a random one. */
  readonly dataId: () => Promise<string | null>;
  readonly cacheBytesMax: number;
  readonly recordsMax?: number | undefined;
  readonly report: (report: StorageReport) => void;
  /** Called when the store has closed, to release the file's lock. */
  readonly release: () => void;
}

export class KvStorage implements RecordStore {
  readonly upkeep: StoreUpkeep;
  readonly #log: RecordLog;
  readonly #writer: KvWriter;
  readonly #documents: KvDocuments;
  readonly #hints: KvHints;
  readonly #memory: RecordMemory;
  readonly #loader: RecordLoader;
  readonly #damaged: DamagedRecords;
  readonly unreadable = () => this.#damaged.known.values();
  readonly lostKeys = new Set<string>();
  readonly #scanned: ScannedRecords;
  readonly #pace = new ScanPace();
  #closed = false;
  #writes = 0;
  #loadsFromMemory = 0;
  #loadsFromDisk = 0;

  private constructor(
    readonly parts: KvStorageParts,
    documents: KvDocuments,
    readonly identity: KvIdentity,
    readonly opening: Opening,
    readonly lastRun: LastRun | null,
  ) {
    const { table, writer } = documents;
    this.upkeep = new StoreUpkeep(documents, parts.space);
    this.#log = table.records;
    this.#writer = writer;
    this.#documents = documents;
    this.#damaged = new DamagedRecords(writer, parts.report);
    this.#hints = new KvHints(table);
    this.#memory = new RecordMemory(table.records, parts.cacheBytesMax);
    this.#loader = new RecordLoader(documents, this.#memory, this.#damaged, {
      load: (key, position) => this.load(key, position),
      isClosed: () => this.#closed,
    });
    this.#scanned = {
      log: table.records,
      bytesAt: (address) => this.#bytesAt(address),
      recordAt: (address, fromDisk) => {
        const record = fromDisk ? undefined : this.#memory.get(address);
        return record === undefined ? this.#loader.readForScan(address, fromDisk) : record;
      },
    };
  }

  /**
   * Opens the store in an open database. Throws {@link UnreadableFrame} if its log or identity is
   * damaged, and {@link StorageError} `cannot-open` if it belongs to another program.
   */
  static async open(parts: KvStorageParts): Promise<KvStorage> {
    const { kv, wal, space, cacheBytesMax } = parts;
    await requireOwn(kv);
    const { table, notable } = await KvTable.open(kv, cacheBytesMax, space?.garbageMin, wal);
    const writes = table.version;
    const writer = new KvWriter(table, ({ message }) => {
      parts.report({ kind: "write-failed", reason: message });
    }, space);
    const documents = new KvDocuments(table, writer);
    const identity = await KvIdentity.open(documents, parts.dataId);
    const opening = { ...identity.opened, writes };
    const storage = new KvStorage(
      parts,
      documents,
      identity,
      opening,
      await readLastRun(documents),
    );
    for (const [address, frame] of notable) storage.#register(address, frame);
    await storage.#hints.load();
    const chunks = await storage.#documents.removeUnreferencedSets();
    if (chunks > 0) parts.report({ kind: "orphans-removed", chunks });
    space?.measure();
    storage.upkeep.start();
    return storage;
  }

  get dataId(): string {
    return this.opening.dataId;
  }

  get incarnation(): number {
    return this.opening.incarnation;
  }

  get condition(): DiskCondition | undefined {
    return this.identity.condition;
  }

  get writes(): number {
    return this.#documents.table.version;
  }

  get failure(): string | null {
    const gone = this.upkeep.files?.gonePath;
    if (gone) return `${gone} was deleted or replaced, so its data ends with this process`;
    return this.parts.connection?.failure ?? this.#writer.failure;
  }

  get isGone(): boolean {
    return Boolean(this.upkeep.files?.gonePath);
  }

  get refusesNewKeys(): boolean {
    return this.#log.count >= (this.parts.recordsMax ?? Infinity) || this.failure !== null;
  }

  async saveDiskState(state: DiskState): Promise<void> {
    this.#requireOpen();
    await this.identity.save(state);
  }

  saveLastRun(run: LastRun): Promise<void> {
    return writeLastRun(this.#documents, run);
  }

  loadFromMemory(key: string, position: Position): StoredRecord | null | undefined {
    if (this.#closed) return undefined;
    const known = this.#memory.get(objectAddress(key, position));
    if (known !== undefined) this.#loadsFromMemory++;
    return known;
  }

  async load(key: string, position: Position): Promise<StoredRecord | null> {
    this.#requireOpen();
    const known = this.loadFromMemory(key, position);
    if (known !== undefined) return known;
    this.#loadsFromDisk++;
    return await this.#loader.readShared(objectAddress(key, position), key);
  }

  sizeOf(key: string, position: Position): number {
    return this.#bytesAt(objectAddress(key, position));
  }

  store(
    record: StoredRecord,
    position: Position,
    hints: HintChange = NO_CHANGE,
    encoded: EncodedSiblings = new EncodedSiblings(record.siblings),
  ): Promise<void> {
    try {
      return this.#store(record, objectAddress(record.key, position), hints, encoded);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #store(
    record: StoredRecord,
    address: Address,
    hints: HintChange,
    encoded: EncodedSiblings,
  ): Promise<void> {
    this.#requireOpen();
    // A file that was deleted or replaced takes no more records. The node's metadata is still
    // written, because otherwise the node could not help to refill its peers.
    if (this.isGone) throw new StorageError("read-only", this.failure as string);
    const { key } = record;
    if (this.#log.count >= (this.parts.recordsMax ?? Infinity) && this.#log.sizeOf(address) === 0) {
      throw new StorageError("full", "The node is over its limit of keys (--keys-max)");
    }
    const { json, large, characters } = splitRecord(record, encoded);
    if (characters > RECORD_BYTES_MAX) {
      throw tooLarge(`The record of '${key.slice(0, 80)}'`, characters, RECORD_BYTES_MAX);
    }
    const change = this.#coupledChange(address, key, record, hints, characters);
    if (large.length === 0) return this.#documents.write(address, key, json, change);
    // The stored chunks of a damaged record may be bad. New owners force all values to be written
    // again.
    const isDamaged = this.#damaged.known.has(address);
    const values = large.map((version) => ({
      owner: isDamaged ? {} : version,
      bytes: () => encoded.bytesOf(version.value as string),
    }));
    return this.#documents.write(address, key, json, change, values);
  }

  async delete(key: string, position: Position, hints: HintChange = NO_CHANGE): Promise<void> {
    this.#requireOpen();
    const address = objectAddress(key, position);
    await this.#documents.delete(address, this.#coupledChange(address, key, null, hints));
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#pace.run(this.#loadsFromMemory + this.#loadsFromDisk, () => {
      this.#requireOpen();
      return scanRecords(this.#scanned, options);
    });
  }

  async scanHints(target: NodeId, options: HintScanOptions): Promise<readonly KeyPlace[]> {
    this.#requireOpen();
    return await this.#hints.scan(target, options);
  }

  hintCounts(): ReadonlyMap<NodeId, number> {
    return this.#hints.counts();
  }

  count(): number {
    return this.#log.count;
  }

  stats(): StorageStats {
    return {
      keys: this.#log.count,
      recordBytes: this.#log.frameBytes + this.#documents.chunkBytes,
      bytesOnDisk: this.parts.space && bytesOnDisk(this.parts.space.path),
      unreadable: this.#damaged.known.size,
      hints: this.#hints.count,
      commits: this.#writer.commits,
      commitDurations: this.#writer.durations,
      writes: this.#writes,
      loadsFromMemory: this.#loadsFromMemory,
      loadsFromDisk: this.#loadsFromDisk,
      cacheBytes: this.#memory.bytes,
      queuedBytes: this.#writer.queuedBytes,
    };
  }

  async readMeta(name: string): Promise<unknown> {
    this.#requireOpen();
    try {
      const document = await this.#documents.read(metaAddress(name));
      return document === null ? undefined : JSON.parse(document.json);
    } catch (error) {
      if (!(error instanceof UnreadableFrame)) throw storageErrorOf(error);
      throw new StorageError("unreadable", `The document '${name}' is damaged: ${error.message}`);
    }
  }

  async writeMeta(name: string, json: unknown): Promise<void> {
    this.#requireOpen();
    const text = JSON.stringify(json);
    if (text.length > META_BYTES_MAX) {
      throw tooLarge(`The document '${name}'`, text.length, META_BYTES_MAX);
    }
    await this.#documents.write(metaAddress(name), name, text);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.upkeep.stop();
    this.#documents.removePendingSets();
    await this.#writer.close();
    try {
      this.parts.wal?.close();
      this.parts.kv.close();
    } finally {
      this.parts.release();
    }
  }

  #requireOpen(): void {
    if (this.#closed) throw new StorageError("closed", "The store is closed");
  }

  /**
   * Returns what must happen together with the write of a record: its hints change in the same
   * commit, and the caches are updated afterwards. `record` is null for a delete, and `characters`
   * is the length of its JSON.
   */
  #coupledChange(
    address: Address,
    key: string,
    record: StoredRecord | null,
    hints: HintChange,
    characters = 0,
  ): CoupledChange {
    let changed = this.#hints.changeFor(address, record, hints);
    const { bytes, mutations } = changed === NO_CHANGE ? NO_COST : costOf(key, changed);
    return {
      bytes,
      mutations,
      isOrdinary: record !== null && !this.#freesSpace(address, record, hints, characters),
      stage: (batch) => {
        changed = this.#hints.changeFor(address, record, hints, batch);
        if (changed !== NO_CHANGE) this.#hints.stage(batch, address, key, changed);
      },
      committed: (isLate) => {
        if (record === null) this.#memory.delete(address);
        else this.#loader.keep(address, record, characters);
        if (changed !== NO_CHANGE || isLate) this.#hints.committed(address, changed, isLate);
        this.#loader.onWritten(address);
        if (this.#damaged.known.size > 0) this.#damaged.known.delete(address);
        if (record?.isLost) this.lostKeys.add(key);
        else if (this.lostKeys.size > 0) this.lostKeys.delete(key);
        this.#writes++;
      },
    };
  }

  /**
   * True if storing the record helps to free space, so that it may use the reserve of a full disk.
   * That holds if all its siblings are tombstones. It also holds if the record has a tombstone or
   * loses a hint, and does not grow.
   */
  #freesSpace(at: Address, { siblings }: StoredRecord, hints: HintChange, size: number): boolean {
    if (siblings.every(({ value }) => value === null)) return true;
    const isEnd = siblings.some(({ value }) => value === null) || (hints.remove?.length ?? 0) > 0;
    // `size` counts values in base64, but the disk holds large values as raw bytes.
    return isEnd && size * 3 / 4 <= this.#bytesAt(at);
  }

  /** Registers what a frame found at opening reveals: its chunk sets, a lost record, or damage. */
  #register(address: Address, frame: Uint8Array): void {
    try {
      const read = readFrame(address, frame);
      this.#documents.register(address, read);
      if (isLostMark(frame)) this.lostKeys.add(read.key);
    } catch (error) {
      this.#loader.foundUnreadable(address, error, frame);
    }
  }

  /**
   * Returns the bytes that a record takes in the database, with its chunks; 0 if there is no
   * record.
   */
  #bytesAt(address: Address): number {
    return this.#log.sizeOf(address) + this.#documents.chunkBytesOf(address);
  }
}
