/**
 * A table of addresses and values in Deno KV. Records are appended to a {@link RecordLog}. Every
 * other value has a row of its own, because such values are either few or large.
 *
 * The *version* of the table grows with each commit, so an older copy of the database has a lower
 * version.
 *
 * A commit that fails with an I/O error is *indeterminate*: it may have happened, or may still be
 * on its way to a remote database. The table makes no other change until it has *settled* that
 * commit, which means finding out whether it happened. For that it sends a *fence*: a commit that
 * only replaces the commit mark (`commit_mark.ts`). The commit and the fence both require the same
 * old mark, so at most one of them happens.
 */
import { assert } from "../../../lib/dynamo/util/assert.ts";
import { type LogExtent, MARK_KEY, readMark, writeMark } from "../log/commit_mark.ts";
import { GROUP_MAX, GroupReader } from "./group_reader.ts";
import { storageErrorOf } from "./kv_errors.ts";
import { type Address, addressOf, type Keyspace, kvKey, newId } from "../format/record_address.ts";
import { GARBAGE_MIN, type LogChange, type NotableFrames, RecordLog } from "../log/record_log.ts";
import { StorageError } from "../storage.ts";

/** The most entries that Deno KV returns in one batch of a list. */
const BLOCK_MAX = 500;
// Deno KV allows 1,000 mutations and 800 KiB in a commit. Compaction fills a commit only up to the
// two limits below, which leaves room for the log's last page, the copies of heads and the mark.
const MUTATIONS_MAX = 900;
const COMMIT_BYTES_MAX = 700 * 1_024;
/**
 * The bytes of a commit that its changes must leave free: normally for key lists, and more when
 * compaction is due.
 */
const LISTS_ROOM_BYTES = 40 * 1_024;
const COMPACTION_ROOM_BYTES = 300 * 1_024;
/** The bytes that each change adds to a commit besides its value. */
export const CHANGE_BYTES = 80;
/** When compaction is due, a commit compacts twice its own size plus this many bytes. */
const COMPACTED_BYTES_MIN = 16 * 1_024;

/** Sets an address to a value. A null value deletes the address. */
export type Change = readonly [address: Address, value: Uint8Array | null];

interface TableEntry {
  readonly address: Address;
  readonly value: unknown;
}

interface Commit {
  /** The random id that the commit writes into the commit mark. */
  readonly id: string;
  readonly log: LogChange;
  /**
   * The id that every fence against this commit writes into the mark; absent until the first fence.
   */
  fenceId?: string;
  /**
   * The caller's callback. It is set only after the commit has been rejected while indeterminate.
   */
  onSettled?: CommitOptions["onSettled"];
}

interface CommitOptions {
  /**
   * If set, the commit is made even without changes, and compacts about this many bytes of the log,
   * as far as it has room. It may compact more if compaction is due.
   */
  readonly compactedBytes?: number | undefined;
  /**
   * Called once for a rejected commit, as soon as the table knows whether the commit happened
   * despite the error.
   */
  readonly onSettled?: ((hasHappened: boolean) => void) | undefined;
}

export class KvTable {
  /** True if the database had an undamaged commit mark when it was opened. */
  readonly hadMark: boolean;
  /** Chunks have a reader of their own, so that pages and single rows need not wait behind them. */
  readonly #chunkReader: GroupReader;
  #broken: StorageError | null = null;
  #indeterminate: Commit | null = null;
  #isCommitting = false;
  #version: number;
  #bytesWritten = 0;

  private constructor(
    readonly records: RecordLog,
    private readonly reader: GroupReader,
    /** The versionstamp of the commit mark, which every commit checks and replaces. */
    private versionstamp: string | null,
    markedVersion: number | undefined,
    private readonly wal: Deno.FsFile | null,
  ) {
    this.#chunkReader = new GroupReader(reader.kv);
    this.hadMark = markedVersion !== undefined;
    this.#version = Math.max(markedVersion ?? 0, numberIn(versionstamp));
  }

  /**
   * Opens the table by reading its log of records. Throws `UnreadableFrame` if the log is damaged.
   * See {@link RecordLog} for `cacheBytesMax` and `garbageMin`. If `wal` is given, a commit counts
   * only once that file has been synced.
   */
  static async open(
    kv: Deno.Kv,
    cacheBytesMax: number,
    garbageMin = GARBAGE_MIN,
    wal: Deno.FsFile | null = null,
  ): Promise<{ table: KvTable; notable: NotableFrames }> {
    const reader = new GroupReader(kv);
    const records = new RecordLog(reader, cacheBytesMax, garbageMin);
    const { value, versionstamp } = await kv.get(MARK_KEY);
    const mark = readMark(value);
    const notable = await records.open(mark);
    return { table: new KvTable(records, reader, versionstamp, mark?.version, wal), notable };
  }

  /**
   * The version of the last commit, a safe integer. An older copy of the database has a lower
   * version.
   */
  get version(): number {
    return this.#version;
  }

  /** The approximate number of bytes that commits have written since the table was opened. */
  get bytesWritten(): number {
    return this.#bytesWritten;
  }

  /** The most bytes of changes that the next commit should contain. */
  get roomBytes(): number {
    return COMMIT_BYTES_MAX - (this.records.isBehind ? COMPACTION_ROOM_BYTES : LISTS_ROOM_BYTES);
  }

  get isIndeterminate(): boolean {
    return this.#indeterminate !== null;
  }

  /**
   * Makes the changes durable, all or none. If several changes have the same address, the last one
   * wins. After a rejection with the code `io`, the commit may be indeterminate. Only one commit
   * may be in progress at a time.
   */
  async commit(given: Iterable<Change>, options: CommitOptions = {}): Promise<void> {
    const { compactedBytes, onSettled } = options;
    const changes = [...given];
    if (changes.length === 0 && compactedBytes === undefined) return;
    assert(!this.#isCommitting, "one commit is in progress at a time");
    this.#isCommitting = true;
    let isBegun = false;
    try {
      if (this.#indeterminate !== null) await this.settle();
      if (this.records.isFarBehind && compactedBytes === undefined) {
        await this.#commit([], Infinity);
      }
      isBegun = true;
      await this.#commit(changes, compactedBytes ?? 0);
    } catch (error) {
      if (isBegun && this.#indeterminate !== null) this.#indeterminate.onSettled = onSettled;
      else onSettled?.(false);
      throw error;
    } finally {
      this.#isCommitting = false;
    }
  }

  /**
   * Sets a row without replacing the commit mark, so the table's version does not grow. If this
   * fails, the row has its old or its new value, and nothing needs to be settled. Must not be
   * called during a commit.
   */
  async setUncounted(address: Address, value: Uint8Array): Promise<void> {
    const mark = { key: MARK_KEY, versionstamp: this.versionstamp };
    await outcomeOf(this.reader.kv.atomic().check(mark).set(kvKey(address), value), this.wal);
  }

  /**
   * Finds out whether the indeterminate commit, if any, has happened, and fences it off if it has
   * not. Throws if the disk still fails.
   */
  async settle(): Promise<void> {
    const commit = this.#indeterminate;
    if (commit === null || await this.#readOutcome(commit) !== "open") return;
    const fence = this.reader.kv.atomic();
    commit.fenceId ??= newId();
    this.#mark(fence, commit.fenceId, this.records.extent);
    const outcome = await outcomeOf(fence, this.wal);
    if (typeof outcome === "string") this.#settled(commit, false, outcome);
    else if (outcome.code !== "io" || await this.#readOutcome(commit) === "open") throw outcome;
  }

  async #commit(changes: readonly Change[], compactedBytesMin: number): Promise<void> {
    if (this.#broken !== null) throw this.#broken;
    assert(this.#indeterminate === null, "no change is made while a commit is indeterminate");
    const atomic = this.reader.kv.atomic();
    const records: Change[] = [];
    let bytes = 0;
    for (const change of changes) {
      const [address, value] = change;
      bytes += CHANGE_BYTES + (value?.length ?? 0);
      if (address[0] === "o") {
        records.push(change);
        continue;
      }
      this.#bytesWritten += value?.length ?? 0;
      if (value === null) atomic.delete(kvKey(address));
      else atomic.set(kvKey(address), value);
    }
    const log = await this.records.stage(
      atomic,
      records,
      Math.max(compactedBytesMin, this.records.isBehind ? 2 * bytes + COMPACTED_BYTES_MIN : 0),
      {
        bytes: COMMIT_BYTES_MAX - bytes,
        mutations: Math.max(0, MUTATIONS_MAX - changes.length + records.length),
      },
    );
    for (const page of log.pages) this.#bytesWritten += page.bytes.length;
    const commit: Commit = { id: newId(), log };
    this.#indeterminate = commit;
    this.#mark(atomic, commit.id, log.extent);
    const outcome = await outcomeOf(atomic, this.wal);
    if (typeof outcome === "string") return this.#settled(commit, true, outcome);
    // The commit may have happened despite any error. For example, KV Connect's client retries a
    // request whose answer was lost, and the service refuses the retry because the mark has
    // changed, or because a quota is used up.
    if (await this.#readOutcome(commit) === "happened") return;
    if (outcome.code !== "io") this.#indeterminate = null;
    throw outcome;
  }

  /**
   * Makes the commit check the current commit mark and replace it. The check also stops a second
   * process that writes to the same KV Connect service, where there is no file lock.
   */
  #mark(atomic: Deno.AtomicOperation, id: string, extent: LogExtent): void {
    atomic.check({ key: MARK_KEY, versionstamp: this.versionstamp })
      .set(MARK_KEY, writeMark({ id, version: this.#version + 1, ...extent }));
  }

  /**
   * Reads the commit mark to learn the commit's outcome; "open" means that it can still happen.
   * Throws if the disk does not answer, or if another process has written the mark.
   */
  async #readOutcome(commit: Commit): Promise<"happened" | "fenced" | "open"> {
    const { value, versionstamp } = await this.reader.kv.get(MARK_KEY).catch(failAsIo);
    if (versionstamp === this.versionstamp) return "open";
    await this.wal?.sync().catch(failAsIo);
    const id = readMark(value)?.id ?? null;
    if (versionstamp === null || (id !== commit.id && id !== commit.fenceId)) {
      this.#indeterminate = null;
      commit.onSettled?.(false);
      this.#broken = new StorageError(
        "in-use",
        "Another process writes to this store. Stop that process, then restart this node",
      );
      throw this.#broken;
    }
    this.#settled(commit, id === commit.id, versionstamp);
    return id === commit.id ? "happened" : "fenced";
  }

  /**
   * Records the outcome of the commit. `versionstamp` belongs to the commit if it has happened, and
   * otherwise to the fence that prevented it.
   */
  #settled(commit: Commit, hasHappened: boolean, versionstamp: string): void {
    assert(commit === this.#indeterminate, "a commit is settled once");
    this.#indeterminate = null;
    this.versionstamp = versionstamp;
    this.#version = Math.max(this.#version + 1, numberIn(versionstamp));
    if (hasHappened) this.records.committed(commit.log);
    commit.onSettled?.(hasHappened);
  }

  /**
   * Returns the value at the address, or null if there is none. A read sees every resolved commit.
   */
  async get(address: Address): Promise<unknown> {
    return address[0] === "o"
      ? await this.records.read(address)
      : await this.reader.read(kvKey(address));
  }

  /**
   * Reads the rows of chunks, with null for an absent row. It reads one group at a time, so that
   * concurrent callers with long lists take turns.
   */
  async getRows(addresses: readonly Address[]): Promise<unknown[]> {
    const values: unknown[] = [];
    for (let at = 0; at < addresses.length; at += GROUP_MAX) {
      const keys = addresses.slice(at, at + GROUP_MAX).map(kvKey);
      values.push(...await Promise.all(keys.map((key) => this.#chunkReader.read(key))));
    }
    return values;
  }

  /** Yields all rows of a keyspace, in order of address. */
  rows(space: Keyspace): AsyncGenerator<TableEntry> {
    return this.#list({ prefix: [space] }, BLOCK_MAX);
  }

  /**
   * Yields the rows of one keyspace from `start` (included) to `end` (excluded), in order of
   * address. It fetches `block` rows at a time.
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

/** Throws with the code `io`. The codes `full` and `read-only` would say that nothing was stored. */
function failAsIo(error: unknown): never {
  throw new StorageError("io", storageErrorOf(error).message, { cause: error });
}

/** Commits, syncs `wal` if it is given, and returns the new versionstamp or the error. */
async function outcomeOf(
  atomic: Deno.AtomicOperation,
  wal: Deno.FsFile | null,
): Promise<string | StorageError> {
  try {
    const result = await atomic.commit();
    if (wal !== null) await wal.sync();
    return result.ok ? result.versionstamp : new StorageError("io", "The commit was refused");
  } catch (error) {
    return storageErrorOf(error);
  }
}

/**
 * Returns the number in the first eight of a versionstamp's ten bytes, as a lower bound for the
 * table's version.
 *
 * Versionstamps are opaque, so the commit mark counts the commits itself. But a stored mark may
 * lack that count, and peers then remember this number as the disk's version, so the version must
 * never fall below it. Returns 0 if the number is too large to keep counting in safe integers, as
 * with Deno Deploy.
 */
function numberIn(versionstamp: string | null): number {
  const number = versionstamp === null ? 0 : Number.parseInt(versionstamp.slice(0, -4), 16);
  return number <= Number.MAX_SAFE_INTEGER - 2 ** 40 ? number : 0;
}
