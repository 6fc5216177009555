/**
 * Group commit: one commit is in flight at a time, and the writes that arrive meanwhile form the
 * next commit.
 *
 * A commit costs one fsync whatever its size, so each commit is filled. A document is a *sequence*
 * of writes: its chunks, if it has any, and then its frame. The first half of a commit goes to
 * sequences that fit entirely, so that a key with many megabytes does not delay other keys. The
 * rest goes to the oldest sequences. A sequence that overflows the commit moves to the back of the
 * queue, and continues later.
 *
 * Writes to one address take effect in the order of submission. If several of them are in one
 * commit, the last one wins and all are acknowledged.
 *
 * While the disk is full, *ordinary* writes, such as a client's put, are refused. Other writes,
 * such as deletes and the node's metadata, may use the disk's reserve (`disk_space.ts`).
 */
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { assert, InvariantError } from "../../../lib/dynamo/util/assert.ts";
import { addDuration, type Durations, latencyCounts } from "../../../lib/stats/latency_counts.ts";
import type { DiskSpace } from "../disk/disk_space.ts";
import { storageErrorOf } from "./kv_errors.ts";
import { type Change, CHANGE_BYTES, type KvTable } from "./kv_table.ts";
import type { Address } from "../format/record_address.ts";
import { StorageError } from "../storage.ts";

// Deno KV allows 1,000 mutations and 80 KiB of keys in a commit. This limit leaves some of both for
// the log's own pages.
const MUTATIONS_MAX = 800;
const QUEUED_BYTES_MAX = 256 * 1_048_576;
/**
 * After a commit with at least `BUSY_WRITES` writes, the writer waits for more writes before it
 * commits again, because a commit costs as much CPU time as twenty writes in it. It waits in pauses
 * of a millisecond, at most `PAUSES_MAX` of them, as long as each pause brings new writes. It stops
 * waiting at `ENOUGH_WRITES`, because the callers of those writes are waiting too.
 */
const BUSY_WRITES = 10;
const ENOUGH_WRITES = 20;
const PAUSES_MAX = 3;
/** A kind of failure is reported again only after it has been absent for this long. */
const REPORT_PAUSE_MS = 60_000;

/** The changes of one commit. */
export class Batch {
  /** The changes in the order of their staging. A map would have to hash each address. */
  readonly changes: Change[] = [];
  /** The chunk sets that each changed document will have once this batch is durable. */
  readonly sets = new Map<Address, readonly ChunkSet[]>();
  /** The targets of the hints that this batch adds, by the record's address. */
  readonly hinted = new Map<Address, readonly NodeId[]>();
  /**
   * If set, the batch is committed even without changes, and compacts about this many bytes of the
   * log, as far as the commit has room.
   */
  compactedBytes: number | undefined;
  /**
   * A row to set just before the commit. It does not raise the table's version, and its write may
   * fail unnoticed.
   */
  uncounted: readonly [Address, Uint8Array] | undefined;

  /** Adds a change to the batch. A null value deletes the address. */
  set(address: Address, value: Uint8Array | null): void {
    this.changes.push([address, value]);
  }
}

/** The chunks of a large document or value. */
export interface ChunkSet {
  readonly id: string;
  readonly chunks: number;
  /** The total size of the chunks in bytes; 0 if it is not known. */
  readonly bytes: number;
}

/** A group of changes that always go into the same commit. */
export interface Write {
  /** The most bytes that the write adds to a commit. */
  readonly bytes: number;
  /** The most mutations that the write adds to a commit. */
  readonly mutations: number;
  /**
   * True if the write must not use the reserve of a full disk. The last write of a sequence decides
   * this for the whole sequence.
   */
  readonly isOrdinary?: boolean | undefined;
  /**
   * Adds the write's changes to the batch. By then all earlier writes are durable, dropped, or in
   * the same batch. `hasWholeSequence` is true if the batch contains every write of this write's
   * sequence. The writer calls `stage` again if it retries the batch on a full disk.
   */
  stage(batch: Batch, hasWholeSequence: boolean): void;
  /**
   * Called when the batch is durable, in the order of the writes, before any of their promises
   * resolves. `isLate` is true if the write was rejected, and later turned out to be durable.
   */
  committed?(isLate: boolean): void;
  /** Called instead of `committed` when it is certain that the write will never be durable. */
  dropped?(): void;
}

/**
 * A list of writes that may span several commits. A write becomes durable only if all earlier
 * writes of the list do.
 */
interface WriteSequence {
  readonly address: Address;
  readonly writes: readonly Write[];
  /** The number of the sequence's writes that are durable so far. */
  done: number;
  isEnded: boolean;
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

export class KvWriter {
  /** A histogram of how long the successful commits took. */
  readonly durations: Durations = { counts: latencyCounts(), sumS: 0 };
  /** The unfinished sequences. A sequence stays here until it has been committed or has failed. */
  #queue: WriteSequence[] = [];
  #queuedBytes = 0;
  #running: Promise<void> | null = null;
  #closed = false;
  #commits = 0;
  #recordWrites = 0;
  /** The error of the last commit; null if that commit succeeded. */
  #failure: StorageError | null = null;
  readonly #lastFailedAt = new Map<StorageError["code"], number>();
  /** The number of times that the current commit has failed on a full disk. */
  #attempts = 0;
  /**
   * Stops waiting for the write of an uncounted row, which is not worth delaying the store's close.
   */
  #stopWaiting = (): void => {};

  /**
   * `failed` is called when commits begin to fail with a new error code. `space` is null for a
   * database that has no file.
   */
  constructor(
    readonly table: KvTable,
    readonly failed: (error: StorageError) => void,
    readonly space: DiskSpace | null = null,
  ) {}

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get commits(): number {
    return this.#commits;
  }

  /** How many writes of records were ever queued, and how many of those still wait. */
  get recordWrites(): { queued: number; waiting: number } {
    const waiting = this.#queue.filter(({ address, isEnded }) => address[0] === "o" && !isEnded);
    return { queued: this.#recordWrites, waiting: waiting.length };
  }

  /** The reason why ordinary writes fail at present; null if they succeed. */
  get failure(): string | null {
    return this.space?.shortage ?? this.#failure?.message ?? null;
  }

  /** True if the last commit failed. */
  get hasFailed(): boolean {
    return this.#failure !== null;
  }

  /**
   * Queues a sequence of writes, and resolves once all of them are durable. Rejects with {@link
   * StorageError} if a commit fails before then.
   */
  submit(address: Address, ...writes: readonly [...Write[], Write]): Promise<void> {
    const bytes = bytesOf(writes);
    if (this.#closed) return refuse(writes, new StorageError("closed", "The store is closed"));
    if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > QUEUED_BYTES_MAX) {
      const message =
        `The store is overloaded: at most ${QUEUED_BYTES_MAX} bytes may wait for the ` +
        `disk, and ${this.#queuedBytes} bytes do`;
      return refuse(writes, new StorageError("overloaded", message));
    }
    this.#queuedBytes += bytes;
    if (address[0] === "o") this.#recordWrites++;
    return new Promise((resolve, reject) => {
      this.#queue.push({ address, writes, done: 0, isEnded: false, resolve, reject });
      // Start in a microtask, so that the first commit includes all writes submitted in this turn.
      this.#running ??= Promise.resolve().then(() => this.#run());
    });
  }

  /** Finishes the submitted writes and refuses later ones. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#stopWaiting();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      if (this.space?.shortage) this.#refuseOrdinary(this.space);
      const sequences = await this.#commitNext();
      this.#queue = this.#queue.filter(({ isEnded }) => !isEnded);
      await (sequences >= BUSY_WRITES && this.#hasRoom ? this.#gather() : pause(0));
    }
    assert(this.#queuedBytes === 0, "an idle writer has no bytes queued", this.#queuedBytes);
    this.#running = null;
  }

  /**
   * Fills one batch and commits it. Returns the number of sequences that had a write in the commit,
   * or 0 if the commit failed.
   */
  async #commitNext(): Promise<number> {
    const { table } = this;
    // What a write stages depends on the earlier writes, so their outcome must be known first.
    const unsettled = table.isIndeterminate
      ? await table.settle().then(() => null, failureOf)
      : null;
    const batch = new Batch();
    const taken = this.#take(batch);
    if (batch.uncounted !== undefined) await this.#setUncounted(...batch.uncounted);
    const bytesBefore = table.bytesWritten;
    const startedAtMs = performance.now();
    let isIndeterminate = unsettled === null;
    let isRejected = false;
    const onSettled = (hasHappened: boolean) => {
      isIndeterminate = false;
      if (!isRejected) return;
      for (const write of taken.flatMap(({ writes }) => writes)) {
        if (hasHappened) write.committed?.(true);
        else write.dropped?.();
      }
    };
    try {
      if (unsettled !== null) throw unsettled;
      await table.commit(batch.changes, { compactedBytes: batch.compactedBytes, onSettled });
    } catch (error) {
      isRejected = true;
      this.#onCommitFailed(taken, failureOf(error), isIndeterminate);
      return 0;
    }
    for (const { writes } of taken) for (const write of writes) write.committed?.(false);
    for (const { sequence, writes } of taken) this.#onCommitted(sequence, writes);
    if (batch.changes.length > 0 || batch.compactedBytes !== undefined) {
      this.#commits++;
      addDuration(this.durations, performance.now() - startedAtMs);
      this.#attempts = 0;
      this.#failure = null;
      this.space?.onCommitted(table.bytesWritten - bytesBefore);
    }
    return taken.length;
  }

  #setUncounted(address: Address, value: Uint8Array): Promise<void> {
    if (this.#closed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#stopWaiting = resolve;
      this.table.setUncounted(address, value).then(resolve, () => resolve());
    });
  }

  /**
   * Rejects the sequences of a failed commit. On a full disk, sequences that may use the reserve
   * stay in the queue instead, and are retried for as long as the reserve can free space.
   */
  #onCommitFailed(
    taken: readonly TakenWrites[],
    failure: StorageError,
    isIndeterminate: boolean,
  ): void {
    const sequences = taken.map(({ sequence }) => sequence);
    const mayUseReserve = failure.code === "full" && !isIndeterminate
      ? sequences.filter((sequence) => !isOrdinary(sequence))
      : [];
    const isVital = mayUseReserve.some(({ address }) => address[0] === "m");
    const isRepeated = mayUseReserve.length > 0 && this.space?.makeRoom(this.#attempts++, isVital);
    const repeated = new Set(isRepeated ? mayUseReserve : []);
    if (!isRepeated) this.#attempts = 0;
    if (isRepeated && repeated.size === taken.length) return;
    for (const { sequence, writes } of taken) {
      if (!repeated.has(sequence)) {
        this.#onFailed(sequence, failure, isIndeterminate ? writes.length : 0);
      }
    }
    if (!isRepeated) this.space?.measure();
    this.#failure = failure;
    this.#report(failure);
  }

  /**
   * Rejects the queued ordinary writes, unless a new measurement shows that the disk has room
   * again.
   */
  #refuseOrdinary(space: DiskSpace): void {
    if (!this.#queue.some(isOrdinary)) return;
    space.measure();
    if (space.shortage === null) return;
    const failure = new StorageError("full", space.shortage);
    const refused = this.#queue.filter(isOrdinary);
    this.#queue = this.#queue.filter((sequence) => !isOrdinary(sequence));
    for (const sequence of refused) this.#onFailed(sequence, failure, 0);
    this.#report(failure);
  }

  #report(failure: StorageError): void {
    const now = performance.now();
    const before = this.#lastFailedAt.get(failure.code) ?? -Infinity;
    this.#lastFailedAt.set(failure.code, now);
    if (now - before > REPORT_PAUSE_MS) this.failed(failure);
  }

  /** True if the queued writes do not yet fill the next commit. */
  get #hasRoom(): boolean {
    return this.#queuedBytes < this.table.roomBytes;
  }

  /** Delays the next commit while new writes keep arriving, until enough of them are queued. */
  async #gather(): Promise<void> {
    for (let pauses = 0; pauses < PAUSES_MAX && this.#hasRoom; pauses++) {
      const before = this.#queue.length;
      if (before >= ENOUGH_WRITES) return;
      await pause(1);
      if (this.#queue.length === before) return;
    }
  }

  #onCommitted(sequence: WriteSequence, writes: readonly Write[]): void {
    this.#queuedBytes -= bytesOf(writes);
    sequence.done += writes.length;
    sequence.isEnded = sequence.done === sequence.writes.length;
    if (sequence.isEnded) return sequence.resolve();
    // Move the unfinished sequence to the back of the queue. Later sequences for the same address
    // move with it, because they must not overtake it.
    const isHeld = ({ address }: WriteSequence) => address === sequence.address;
    this.#queue = [...this.#queue.filter((each) => !isHeld(each)), ...this.#queue.filter(isHeld)];
  }

  /**
   * Rejects a sequence and drops its remaining writes, except for the next `indeterminate` writes,
   * which may still turn out to be durable.
   */
  #onFailed(sequence: WriteSequence, failure: StorageError, indeterminate: number): void {
    this.#queuedBytes -= bytesOf(sequence.writes.slice(sequence.done));
    for (const write of sequence.writes.slice(sequence.done + indeterminate)) write.dropped?.();
    sequence.isEnded = true;
    sequence.reject(failure);
  }

  /** Fills the batch from the queue, and returns the writes that it has staged. */
  #take(batch: Batch): TakenWrites[] {
    const taken: TakenWrites[] = [];
    const half = { bytes: this.table.roomBytes / 2, mutations: MUTATIONS_MAX / 2 };
    const room = { ...half };
    const take = (sequence: WriteSequence, count: number) => {
      const writes = sequence.writes.slice(sequence.done, sequence.done + count);
      for (const write of writes) {
        room.bytes -= write.bytes + CHANGE_BYTES * write.mutations;
        room.mutations -= write.mutations;
        write.stage(batch, count === sequence.writes.length);
      }
      taken.push({ sequence, writes });
    };
    const skipped: WriteSequence[] = [];
    const held = new Set<Address>();
    // If the oldest write is larger than half a commit, skip the pass over the small sequences.
    // Otherwise they could keep it waiting forever.
    const [oldest] = this.#queue;
    const firstPass = oldest && countThatFit(oldest, room) > 0 ? this.#queue : [];
    for (const sequence of firstPass) {
      const count = countThatFit(sequence, room);
      const isAll = sequence.done + count === sequence.writes.length;
      if (isAll && (held.size === 0 || !held.has(sequence.address))) take(sequence, count);
      else {
        held.add(sequence.address);
        skipped.push(sequence);
        // Stop after this many skipped sequences, so that a long queue does not slow each commit.
        if (skipped.length === MUTATIONS_MAX) break;
      }
    }
    // The second half goes to the oldest sequences that are left, even if they fit only in part.
    room.bytes += half.bytes;
    room.mutations += half.mutations;
    for (const sequence of taken.length === 0 ? this.#queue : skipped) {
      const count = Math.max(countThatFit(sequence, room), taken.length === 0 ? 1 : 0);
      if (count > 0) take(sequence, count);
      if (sequence.done + count < sequence.writes.length) break;
    }
    return taken;
  }
}

function isOrdinary({ writes }: WriteSequence): boolean {
  return writes.at(-1)?.isOrdinary === true;
}

function refuse(writes: readonly Write[], error: StorageError): Promise<void> {
  for (const write of writes) write.dropped?.();
  return Promise.reject(error);
}

/**
 * Converts the error to a `StorageError`. Rethrows a broken invariant, which is a bug and not a
 * failure of the disk, and so must end the node.
 */
function failureOf(error: unknown): StorageError {
  if (error instanceof InvariantError) throw error;
  return storageErrorOf(error);
}

/**
 * Waits for `ms` milliseconds. With 0, waits until the event loop has handled its pending input.
 */
function pause(ms: number): Promise<void> {
  return new Promise((resolve) => ms === 0 ? setImmediate(resolve) : setTimeout(resolve, ms));
}

/** The writes of one sequence that went into a commit. */
interface TakenWrites {
  readonly sequence: WriteSequence;
  readonly writes: readonly Write[];
}

/** The bytes and mutations that can still be added to a commit. */
interface Room {
  bytes: number;
  mutations: number;
}

/** Returns how many of the sequence's next writes fit into the remaining room of a commit. */
function countThatFit({ writes, done }: WriteSequence, { bytes, mutations }: Room): number {
  for (let next = done; next < writes.length; next++) {
    const write = writes[next] as Write;
    bytes -= write.bytes + CHANGE_BYTES * write.mutations;
    mutations -= write.mutations;
    if (bytes < 0 || mutations < 0) return next - done;
  }
  return writes.length - done;
}

function bytesOf(writes: readonly Write[]): number {
  let bytes = 0;
  for (const write of writes) bytes += write.bytes;
  return bytes;
}
