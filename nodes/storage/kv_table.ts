/**
 * A table of addresses and values in Deno KV. Records are in a {@link RecordLog}, everything else in rows
 * of its own: there is little of it, or it is large.
 *
 * The *version* of the table is Deno KV's version of the last commit. An older copy of the file has a
 * lower one.
 */
import { MARK_KEY, readMark, writeMark } from "./commit_mark.ts";
import { GROUP_MAX, GroupReader } from "./group_reader.ts";
import { storageErrorOf } from "./kv_errors.ts";
import { type Address, addressOf, type Keyspace, kvKey, newId } from "./record_address.ts";
import { GARBAGE_MIN, type LogChange, type NotableFrames, RecordLog } from "./record_log.ts";
import { StorageError } from "./storage.ts";

/** Deno KV returns at most this many entries at a time. */
const BLOCK_MAX = 500;
// Deno KV allows 1,000 mutations and 800 KiB in a commit. The log moves records until it has these; the
// rest is for its last page, the copies of heads and the mark.
const MUTATIONS_MAX = 900;
export const COMMIT_BYTES_MAX = 700 * 1_024;
/** What a change costs in a commit beside its value. */
export const CHANGE_BYTES = 80;
/** A commit moves twice as many bytes of records as it has, and at least these. */
const MOVED_BYTES_MIN = 16 * 1_024;

/** A null value deletes. */
export type Change = readonly [address: Address, value: Uint8Array | null];

interface TableEntry {
  readonly address: Address;
  readonly value: unknown;
}

interface Commit {
  /** The id in its mark. */
  readonly id: string;
  readonly log: LogChange;
}

export class KvTable {
  #broken: StorageError | null = null;
  /** A commit of which it is not known whether it happened. */
  #doubtful: Commit | null = null;
  #version: number;

  private constructor(
    readonly records: RecordLog,
    private readonly reader: GroupReader,
    /** The versionstamp of the mark, which every commit replaces. */
    private versionstamp: string | null,
  ) {
    this.#version = versionOf(versionstamp);
  }

  /**
   * Reads the log of the records. Throws `UnreadableFrame` if it is damaged. `cacheBytesMax` and
   * `garbageMin`: see {@link RecordLog}.
   */
  static async open(
    kv: Deno.Kv,
    cacheBytesMax: number,
    garbageMin = GARBAGE_MIN,
  ): Promise<{ table: KvTable; notable: NotableFrames }> {
    const reader = new GroupReader(kv);
    const records = new RecordLog(reader, cacheBytesMax, garbageMin);
    const { value, versionstamp } = await kv.get(MARK_KEY);
    const notable = await records.open(readMark(value));
    return { table: new KvTable(records, reader, versionstamp), notable };
  }

  /** The version of the last commit. An earlier copy of the database has a lower one. */
  get version(): number {
    return this.#version;
  }

  /**
   * Makes the changes durable, all or none; of several for one address the last one counts.
   * A rejection means none, unless the disk cannot be asked whether
   * it happened: the next commit finds out. Only one commit may be in progress.
   */
  async commit(given: Iterable<Change>): Promise<void> {
    const changes = [...given];
    if (changes.length === 0) return;
    if (this.records.isFarBehind) await this.#commit([], Infinity);
    await this.#commit(changes);
  }

  async #commit(
    changes: readonly Change[],
    moveBytes?: number,
  ): Promise<void> {
    if (this.#broken !== null) throw this.#broken;
    if (this.#doubtful !== null) await this.#settle(this.#doubtful);
    const atomic = this.reader.kv.atomic();
    const records: Change[] = [];
    let bytes = 0;
    for (const change of changes) {
      const [address, value] = change;
      bytes += CHANGE_BYTES + (value?.length ?? 0);
      if (address[0] === "o") records.push(change);
      else if (value === null) atomic.delete(kvKey(address));
      else atomic.set(kvKey(address), value);
    }
    const log = await this.records.stage(
      atomic,
      records,
      moveBytes ?? 2 * bytes + MOVED_BYTES_MIN,
      {
        bytes: COMMIT_BYTES_MAX - bytes,
        mutations: Math.max(0, MUTATIONS_MAX - changes.length + records.length),
      },
    );
    const id = newId();
    // A commit that was given up on fails if it comes late, and so does a second process that uses the
    // same KV Connect service, where no file lock excludes it.
    atomic.check({ key: MARK_KEY, versionstamp: this.versionstamp })
      .set(MARK_KEY, writeMark({ id, ...log.extent }));
    const commit = this.#doubtful = { id, log };
    let failure: StorageError | null = null;
    try {
      const result = await atomic.commit();
      if (result.ok) return this.#happened(commit, result.versionstamp);
    } catch (error) {
      failure = storageErrorOf(error);
      if (failure.code !== "io") {
        this.#doubtful = null;
        throw failure;
      }
    }
    // KV Connect's client repeats a request whose answer was lost. Then the second one is refused.
    if (!await this.#settle(commit)) throw failure;
  }

  /** Asks the disk whether the commit happened. Throws if it does not answer. */
  async #settle(commit: Commit): Promise<boolean> {
    const { value, versionstamp } = await this.reader.kv.get(MARK_KEY).catch((error) => {
      throw storageErrorOf(error);
    });
    if (versionstamp !== null && readMark(value)?.id === commit.id) {
      this.#happened(commit, versionstamp);
      return true;
    }
    this.#doubtful = null;
    if (versionstamp === this.versionstamp) return false;
    throw this.#broken = new StorageError(
      "in-use",
      "Another process writes to this store, or a commit that was given up on came late",
    );
  }

  #happened({ log }: Commit, versionstamp: string): void {
    this.#doubtful = null;
    this.versionstamp = versionstamp;
    this.#version = versionOf(versionstamp);
    this.records.committed(log);
  }

  /** Null if absent. Sees every commit that has resolved. */
  async get(address: Address): Promise<unknown> {
    return address[0] === "o"
      ? await this.records.read(address)
      : await this.reader.read(kvKey(address));
  }

  /**
   * Values of rows; null if absent. They are read one group after the other, so that single values, which
   * go another way, need not wait for all of them.
   */
  async getRows(addresses: readonly Address[]): Promise<unknown[]> {
    const values: unknown[] = [];
    for (let at = 0; at < addresses.length; at += GROUP_MAX) {
      const keys = addresses.slice(at, at + GROUP_MAX).map(kvKey);
      for (const entry of await this.reader.kv.getMany<unknown[]>(keys)) values.push(entry.value);
    }
    return values;
  }

  /** All rows of a keyspace, in order of address. */
  rows(space: Keyspace): AsyncGenerator<TableEntry> {
    return this.#list({ prefix: [space] }, BLOCK_MAX);
  }

  /**
   * Rows of one keyspace from `start` (included) to `end` (excluded), in order of address. They are read
   * `block` at a time.
   */
  rowsFrom(start: Address, end: Address, block: number): AsyncGenerator<TableEntry> {
    return this.#list({ start: kvKey(start), end: kvKey(end) }, Math.min(block, BLOCK_MAX));
  }

  async *#list(selector: Deno.KvListSelector, batchSize: number): AsyncGenerator<TableEntry> {
    for await (const { key, value } of this.reader.kv.list(selector, { batchSize })) {
      yield { address: addressOf(key), value };
    }
  }
}

/** A versionstamp is ten bytes in hex: the commit's number, then two bytes that number its changes. */
function versionOf(versionstamp: string | null): number {
  return versionstamp === null ? 0 : Number.parseInt(versionstamp.slice(0, -4), 16);
}
