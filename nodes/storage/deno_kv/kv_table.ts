/**
 * A table of addresses and values in Deno KV. Records are in a {@link RecordLog}, everything else in rows
 * of its own: there is little of it, or it is large.
 *
 * The *version* of the table grows with each commit, so an older copy of the database has a lower one.
 *
 * A commit that fails is *indeterminate*: it may have happened, or may still be on its way to a remote database.
 * No other change is made until that is settled. A *fence* settles it: a commit that only replaces the mark.
 * Both check the same mark, so at most one of them happens.
 */
import { assert } from "../../../lib/dynamo/util/assert.ts";
import { type LogExtent, MARK_KEY, readMark, writeMark } from "../log/commit_mark.ts";
import { GROUP_MAX, GroupReader } from "./group_reader.ts";
import { storageErrorOf } from "./kv_errors.ts";
import { type Address, addressOf, type Keyspace, kvKey, newId } from "../format/record_address.ts";
import { GARBAGE_MIN, type LogChange, type NotableFrames, RecordLog } from "../log/record_log.ts";
import { StorageError } from "../storage.ts";

/** Deno KV returns at most this many entries at a time. */
const BLOCK_MAX = 500;
// Deno KV allows 1,000 mutations and 800 KiB in a commit. Compaction fills a commit up to these limits.
// The rest is for the log's last page, the copies of heads and the mark.
const MUTATIONS_MAX = 900;
const COMMIT_BYTES_MAX = 700 * 1_024;
/** The changes of a commit leave this much room for lists of keys, or for compaction when it is due. */
const LISTS_ROOM_BYTES = 40 * 1_024;
const COMPACTION_ROOM_BYTES = 300 * 1_024;
/** What a change costs in a commit beside its value. */
export const CHANGE_BYTES = 80;
/** When compaction is due, a commit compacts twice its own size plus this many bytes. */
const COMPACTED_BYTES_MIN = 16 * 1_024;

/** A null value deletes. */
export type Change = readonly [address: Address, value: Uint8Array | null];

interface TableEntry {
  readonly address: Address;
  readonly value: unknown;
}

interface Commit {
  /** The id in the commit's mark. */
  readonly id: string;
  readonly log: LogChange;
  /** The id of every fence against the commit. */
  fenceId?: string;
  /** This is set once the caller has been told that the commit failed. */
  onSettled?: CommitOptions["onSettled"];
}

interface CommitOptions {
  /** Commits even without a change, and compacts at least this many bytes of the log. */
  readonly compactedBytes?: number | undefined;
  /** Called once if the commit is rejected, as soon as it is known whether it happened all the same. */
  readonly onSettled?: ((hasHappened: boolean) => void) | undefined;
}

export class KvTable {
  /** Whether the opening found a sound mark. */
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
    /** The versionstamp of the mark, which every commit replaces. */
    private versionstamp: string | null,
    markedVersion: number | undefined,
  ) {
    this.#chunkReader = new GroupReader(reader.kv);
    this.hadMark = markedVersion !== undefined;
    this.#version = Math.max(markedVersion ?? 0, numberIn(versionstamp));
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
    const mark = readMark(value);
    const notable = await records.open(mark);
    return { table: new KvTable(records, reader, versionstamp, mark?.version), notable };
  }

  /** The version of the last commit, a safe integer. An earlier copy of the database has a lower one. */
  get version(): number {
    return this.#version;
  }

  /** About how much all commits since the opening have written. */
  get bytesWritten(): number {
    return this.#bytesWritten;
  }

  /** How many bytes of changes the next commit should have at most. */
  get roomBytes(): number {
    return COMMIT_BYTES_MAX - (this.records.isBehind ? COMPACTION_ROOM_BYTES : LISTS_ROOM_BYTES);
  }

  get isIndeterminate(): boolean {
    return this.#indeterminate !== null;
  }

  /**
   * Makes the changes durable, all or none; of several for one address the last one counts. After a
   * rejection with `io` the commit may be indeterminate. Only one commit may be in progress.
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
   * Sets a row without a new mark, so the version stays. If this fails, the row is the old or the new
   * one, and nothing needs to be settled. No commit may be in progress.
   */
  async setUncounted(address: Address, value: Uint8Array): Promise<void> {
    const mark = { key: MARK_KEY, versionstamp: this.versionstamp };
    await outcomeOf(this.reader.kv.atomic().check(mark).set(kvKey(address), value));
  }

  /** Settles the commit that is indeterminate, if there is one. Throws if the disk does not allow that yet. */
  async settle(): Promise<void> {
    const commit = this.#indeterminate;
    if (commit === null || await this.#look(commit) !== "open") return;
    const fence = this.reader.kv.atomic();
    this.#mark(fence, commit.fenceId ??= newId(), this.records.extent);
    const outcome = await outcomeOf(fence);
    if (typeof outcome === "string") this.#settled(commit, false, outcome);
    else if (outcome.code !== "io" || await this.#look(commit) === "open") throw outcome;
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
    const commit = this.#indeterminate = { id: newId(), log };
    this.#mark(atomic, commit.id, log.extent);
    const outcome = await outcomeOf(atomic);
    if (typeof outcome === "string") return this.#settled(commit, true, outcome);
    if (outcome.code !== "io") {
      this.#indeterminate = null;
      throw outcome;
    }
    // KV Connect's client repeats a request whose answer was lost. Then the second one is refused.
    if (await this.#look(commit) !== "happened") throw outcome;
  }

  /** The check also stops a second process that uses the same KV Connect service, where no file lock does. */
  #mark(atomic: Deno.AtomicOperation, id: string, extent: LogExtent): void {
    atomic.check({ key: MARK_KEY, versionstamp: this.versionstamp })
      .set(MARK_KEY, writeMark({ id, version: this.#version + 1, ...extent }));
  }

  /** Reads in the mark what has become of the commit. Throws if the disk does not answer. */
  async #look(commit: Commit): Promise<"happened" | "fenced" | "open"> {
    const { value, versionstamp } = await this.reader.kv.get(MARK_KEY).catch((error) => {
      throw storageErrorOf(error);
    });
    if (versionstamp === this.versionstamp) return "open";
    const id = readMark(value)?.id ?? null;
    if (versionstamp === null || (id !== commit.id && id !== commit.fenceId)) {
      this.#indeterminate = null;
      commit.onSettled?.(false);
      throw this.#broken = new StorageError(
        "in-use",
        "Another process writes to this store. Stop that process, then restart this node",
      );
    }
    this.#settled(commit, id === commit.id, versionstamp);
    return id === commit.id ? "happened" : "fenced";
  }

  /** The commit, or else a fence against it, has got this versionstamp. */
  #settled(commit: Commit, hasHappened: boolean, versionstamp: string): void {
    assert(commit === this.#indeterminate, "a commit is settled once");
    this.#indeterminate = null;
    this.versionstamp = versionstamp;
    this.#version = Math.max(this.#version + 1, numberIn(versionstamp));
    if (hasHappened) this.records.committed(commit.log);
    commit.onSettled?.(hasHappened);
  }

  /** Returns the value, or null if it is absent. A read sees every commit that has resolved. */
  async get(address: Address): Promise<unknown> {
    return address[0] === "o"
      ? await this.records.read(address)
      : await this.reader.read(kvKey(address));
  }

  /** Reads the rows of chunks, with null for absent ones. Long lists take turns, a group at a time. */
  async getRows(addresses: readonly Address[]): Promise<unknown[]> {
    const values: unknown[] = [];
    for (let at = 0; at < addresses.length; at += GROUP_MAX) {
      const keys = addresses.slice(at, at + GROUP_MAX).map(kvKey);
      values.push(...await Promise.all(keys.map((key) => this.#chunkReader.read(key))));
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

/** Commits, and returns the new versionstamp or the error. */
async function outcomeOf(atomic: Deno.AtomicOperation): Promise<string | StorageError> {
  try {
    const result = await atomic.commit();
    return result.ok ? result.versionstamp : new StorageError("io", "The commit was refused");
  } catch (error) {
    return storageErrorOf(error);
  }
}

/**
 * A versionstamp is ten opaque bytes, so the mark counts the commits. But a mark may lack the count, and
 * peers then remember the number in the first eight bytes. So the version never falls below that number.
 * It is 0 where it leaves no room to count on in safe integers, as with Deno Deploy.
 */
function numberIn(versionstamp: string | null): number {
  const number = versionstamp === null ? 0 : Number.parseInt(versionstamp.slice(0, -4), 16);
  return number <= Number.MAX_SAFE_INTEGER - 2 ** 40 ? number : 0;
}
