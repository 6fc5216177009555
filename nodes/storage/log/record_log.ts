/**
 * Keeps a node's records as a log in Deno KV, like Riak's Bitcask (Sheehy and Smith, 2010). Each
 * commit appends its records in pages, and {@link RecordIndex} knows where the *current* (latest)
 * record of each key is. So a record is written once and sequentially, however many keys there are.
 *
 * Records that were replaced are garbage. If more than half of the log is garbage, commits also
 * *compact* it: they append copies of the current records in the oldest pages. Only the next commit
 * removes those pages, because until then a read may still use them. Pages are removed in the order
 * of their numbers, so an old record never outlives the entry that deletes it.
 */
import { assert } from "../../../lib/dynamo/util/assert.ts";
import type { LogExtent } from "./commit_mark.ts";
import type { GroupReader } from "../deno_kv/group_reader.ts";
import { KeyLists, type ListChange, type ListedPage } from "./key_lists.ts";
import { PageReader } from "./page_reader.ts";
import { type Address, OBJECTS_END } from "../format/record_address.ts";
import { RecordIndex } from "./record_index.ts";
import { isIntact, isSmallFrame, UnreadableFrame } from "../format/record_frame.ts";
import { isLostMark } from "../format/record_values.ts";
import {
  addressIn,
  changeBytesIn,
  changesIn,
  frameIn,
  hasHeads,
  HEAD_BYTES,
  headCount,
  headOf,
  headsIn,
  isSound,
  LOST,
  type Page,
  pageKey,
  pageOf,
  pagesOf,
  placeIn,
  type RecordChange,
  sizeIn,
} from "./record_pages.ts";
import { EMPTY_LOG, extentOnDisk, storedPages } from "./stored_pages.ts";

/**
 * The overhead of a page in memory and in the database, in bytes. It is counted as garbage, so that
 * a log of many small pages is compacted too.
 */
const PAGE_COST = 512;
export const GARBAGE_MIN = 8 * 1_048_576;
/** A commit compacts at most this many pages. */
const COMPACTED_PAGES_MAX = 256;

/** The bytes and mutations that the log may still add to a commit. */
interface CommitRoom {
  readonly bytes: number;
  readonly mutations: number;
}

/** The changes that one commit makes to the log. */
export interface LogChange {
  readonly pages: readonly Page[];
  /** The range of pages that the log has on the disk after the commit. */
  readonly extent: LogExtent;
  /** The first page that may hold a current record after the commit. */
  readonly firstCurrent: number;
  /** The number of the repaired page that the commit writes back; 0 if there is none. */
  readonly repaired: number;
  readonly lists: ListChange;
}

/**
 * The frames that a store must inspect when it opens, by address: frames that have chunks, mark a
 * lost record, or may be damaged.
 */
export type NotableFrames = ReadonlyMap<Address, Uint8Array>;

export class RecordLog {
  readonly #index = new RecordIndex();
  readonly #pages: PageReader;
  readonly #lists: KeyLists;
  #extent = EMPTY_LOG;
  /** The first page that may hold a current record. All earlier pages are garbage. */
  #firstCurrent = 1;
  /**
   * For each page from `#firstCurrent` on: its size with overhead, and the size of its heads and
   * frames alone. `#bytes` and `#changeBytes` are the sums of these two.
   */
  readonly #costs = new Map<number, readonly [bytes: number, changeBytes: number]>();
  #bytes = 0;
  #changeBytes = 0;

  /**
   * `cacheBytesMax` limits the memory for cached pages. Compaction tolerates `garbageMin` bytes of
   * garbage, however small the log is.
   */
  constructor(readonly reader: GroupReader, cacheBytesMax: number, readonly garbageMin: number) {
    this.#pages = new PageReader(reader, this, cacheBytesMax);
    this.#lists = new KeyLists(reader.kv);
  }

  get count(): number {
    return this.#index.count;
  }

  /** The total size of the current records' frames, in bytes. */
  get frameBytes(): number {
    return this.#index.bytes;
  }

  /**
   * The bytes that compaction can free: the heads and frames of records that were replaced or
   * deleted.
   */
  get deadBytes(): number {
    return this.#changeBytes - this.#currentBytes;
  }

  get extent(): LogExtent {
    return this.#extent;
  }

  /** The pages that may hold current records, from `first` (included) to `end` (excluded). */
  get pagesInUse(): { first: number; end: number } {
    return { first: this.#firstCurrent, end: this.#extent.end };
  }

  get cacheBytes(): number {
    return this.#pages.cache.bytes;
  }

  /**
   * Builds the index from the key lists, and from the pages that no list covers. `extent` names the
   * pages that should exist, or is null if that is not known. Throws {@link UnreadableFrame} if a
   * page is so damaged that its keys cannot be determined.
   */
  async open(extent: LogExtent | null): Promise<NotableFrames> {
    this.#extent = await extentOnDisk(this.reader.kv, extent);
    const notable = new Map<Address, Uint8Array>();
    this.#firstCurrent = this.#extent.first;
    let next = this.#extent.first;
    for await (const listed of this.#lists.open(this.#extent.end)) {
      const pages = listed.filter(({ number }) => number >= next);
      const [first] = pages;
      if (first === undefined) continue;
      await this.#openUnlisted(next, first.number, notable);
      await this.#openListed(pages, notable);
      next = first.number + pages.length;
    }
    await this.#openUnlisted(next, this.#extent.end, notable);
    return notable;
  }

  async #openListed(
    pages: readonly ListedPage[],
    notable: Map<Address, Uint8Array>,
  ): Promise<void> {
    const read = await Promise.all(
      pages.map(({ number, isNotable }) => isNotable ? this.#pages.read(number) : null),
    );
    pages.forEach(({ number, size, heads }, i) => {
      for (let head = 0; head < headCount(heads); head++) {
        const address = addressIn(heads, head);
        this.#updateIndex(address, sizeIn(heads, head), placeIn(number, head));
        if (notable.size > 0) notable.delete(address);
      }
      this.#addCost(number, size, heads);
      const page = read[i];
      if (page) findNotable(changesIn(page), isSound(page), notable);
    });
  }

  async #openUnlisted(
    first: number,
    end: number,
    notable: Map<Address, Uint8Array>,
  ): Promise<void> {
    for await (const { number, value } of storedPages(this.reader.kv, first, end)) {
      const bytes = hasHeads(number, value) ? value : await this.#pages.repairHeads(number, value);
      const changes = changesIn(bytes);
      const sound = isSound(bytes);
      findNotable(changes, sound, notable);
      this.#add({ number, bytes, changes }, sound);
    }
  }

  /** Returns the size of the record's frame in bytes; 0 if there is no such record. */
  sizeOf(address: Address): number {
    return this.#index.sizeOf(address);
  }

  /**
   * Returns the record's frame from the cache: undefined if its page is not cached, and null if
   * there is no such record.
   */
  frameInMemory(address: Address): Uint8Array | null | undefined {
    const place = this.#index.placeOf(address);
    if (place === 0) return null;
    const page = this.#pages.cache.get(pageOf(place));
    return page && (frameIn(page, headOf(place)) as Uint8Array);
  }

  /** Returns about `count` addresses from `start` up to `end`; see {@link RecordIndex.from}. */
  from(start: Address, end: Address, count: number): Address[] {
    return this.#index.from(start, end, count);
  }

  /**
   * Returns the record's frame, or null if there is no such record. With `fromDisk`, the cache is
   * used only for a page that was read from the disk in the last ten minutes.
   */
  async read(address: Address, fromDisk = false): Promise<Uint8Array | null> {
    for (;;) {
      const place = this.#index.placeOf(address);
      if (place === 0) return null;
      const hasMoved = () => this.#index.placeOf(address) !== place;
      const page = await this.#pages.read(pageOf(place), fromDisk).catch((error) => {
        if (hasMoved()) return null;
        throw error;
      });
      if (page !== null && !hasMoved()) return frameIn(page, headOf(place));
    }
  }

  /** True if compaction cannot keep up with the garbage, and needs a commit of its own. */
  get isFarBehind(): boolean {
    return this.#bytes > 2.5 * this.#currentBytes + 2 * this.garbageMin;
  }

  /** True if more than half of the log is garbage, so that each commit should compact some of it. */
  get isBehind(): boolean {
    return this.#bytes > 2 * this.#currentBytes + this.garbageMin;
  }

  /**
   * Adds the changes to a commit, along with as much compaction and other upkeep as `room` allows.
   * Compaction copies up to `compactedBytes`. Only one commit may be in progress at a time.
   */
  async stage(
    atomic: Deno.AtomicOperation,
    changes: readonly RecordChange[],
    compactedBytes: number,
    room: CommitRoom,
  ): Promise<LogChange> {
    const first = this.#stageRemovals(atomic, room.mutations);
    const repair = this.#pages.stageRepair(atomic, room.bytes);
    const lists = this.#lists.stage(atomic, first, room.bytes - repair.bytes);
    const bytesMax = Math.min(compactedBytes, room.bytes - repair.bytes - lists.bytes);
    const { copies, firstCurrent } = await this.#compact(changes, bytesMax);
    const { pages, extent } = this.#stagePages(atomic, [...copies, ...changes], first);
    return { pages, extent, firstCurrent, repaired: repair.number, lists };
  }

  /**
   * Makes the commit delete pages that earlier commits have compacted. Returns the first page that
   * stays.
   */
  #stageRemovals(atomic: Deno.AtomicOperation, pagesMax: number): number {
    const first = Math.min(this.#firstCurrent, this.#extent.first + pagesMax);
    for (let number = this.#extent.first; number < first; number++) atomic.delete(pageKey(number));
    return first;
  }

  /**
   * Collects about `bytesMax` of current records from the oldest pages, to be appended again. Skips
   * records that `changes` replace.
   */
  async #compact(changes: readonly RecordChange[], bytesMax: number) {
    const copies: RecordChange[] = [];
    let firstCurrent = this.#firstCurrent;
    const end = Math.min(this.#extent.end, firstCurrent + COMPACTED_PAGES_MAX);
    const replaced = new Set(bytesMax > 0 ? changes.map(([address]) => address) : []);
    for (let bytes = 0; firstCurrent < end && bytes < bytesMax; firstCurrent++) {
      const records = await this.#currentIn(firstCurrent);
      if (records === null) break;
      for (const [address, frame] of records) {
        if (replaced.has(address)) continue;
        copies.push([address, frame]);
        bytes += frame.length + 2 * HEAD_BYTES;
      }
    }
    return { copies, firstCurrent };
  }

  /**
   * Appends the changes as new pages. Returns these pages and the log's new extent, which begins at
   * the page `first`.
   */
  #stagePages(atomic: Deno.AtomicOperation, changes: readonly RecordChange[], first: number) {
    const { end, lastHeads } = this.#extent;
    const pages = pagesOf(changes, end, lastHeads);
    for (const { number, bytes } of pages) atomic.set(pageKey(number), bytes);
    const heads = pages.length === 0 ? lastHeads : headsIn((pages.at(-1) as Page).bytes);
    return { pages, extent: { first, end: end + pages.length, lastHeads: heads } };
  }

  /** Applies a staged change whose commit is durable. */
  committed({ pages, extent, firstCurrent, repaired, lists }: LogChange): void {
    const { end } = this.#extent;
    assert(extent.end === end + pages.length, "a commit continues the log", extent.end, end);
    assert(extent.first <= this.#firstCurrent, "only pages without current records are removed");
    this.#lists.committed(lists);
    for (const page of pages) this.#add(page);
    for (; this.#firstCurrent < firstCurrent; this.#firstCurrent++) {
      const number = this.#firstCurrent;
      this.#pages.forget(number);
      const [bytes, changeBytes] = this.#costs.get(number) ?? [0, 0];
      this.#bytes -= bytes;
      this.#changeBytes -= changeBytes;
      this.#costs.delete(number);
    }
    this.#extent = extent;
    this.#pages.onRepaired(repaired);
    assert(this.deadBytes >= 0, "the log's pages hold all current records", this.deadBytes);
  }

  get #currentBytes(): number {
    return this.#index.bytes + HEAD_BYTES * this.#index.count;
  }

  /**
   * Returns the current records in a page, or null if the disk fails to read it. A failing read
   * must not stop all writes, so compaction waits at that page until there is too much garbage.
   */
  async #currentIn(number: number): Promise<(readonly [Address, Uint8Array])[] | null> {
    try {
      const page = await this.#pages.read(number);
      const sound = isSound(page);
      const records: (readonly [Address, Uint8Array])[] = [];
      for (const [head, [address, frame]] of changesIn(page).entries()) {
        if (frame === null || this.#index.placeOf(address) !== placeIn(number, head)) continue;
        // The new page gets a valid checksum, which would hide the damage of a frame. So a damaged
        // frame is replaced with the placeholder `LOST`.
        records.push([address, sound || isIntact(address, frame) ? frame : LOST]);
      }
      return records;
    } catch (error) {
      if (!(error instanceof UnreadableFrame) && !await this.#mustGiveUp(number)) return null;
      // The page is lost, so ask the index which records it held, and keep them as unreadable.
      return this.from("o", OBJECTS_END, Infinity)
        .filter((address) => pageOf(this.#index.placeOf(address)) === number)
        .map((address) => [address, LOST]);
    }
  }

  /**
   * True if compaction should treat an unreadable page as lost: too much garbage has piled up
   * behind it, and the page fails again although a later page can be read.
   */
  async #mustGiveUp(number: number): Promise<boolean> {
    if (!this.isFarBehind) return false;
    const isReadable = (page: number) =>
      this.reader.read(pageKey(page)).then(() => true, () => false);
    for (let step = 1; step <= COMPACTED_PAGES_MAX && number + step < this.#extent.end; step *= 2) {
      if (await isReadable(number + step)) return !await isReadable(number);
    }
    return false;
  }

  #add({ number, bytes, changes }: Page, sound = true): void {
    changes.forEach(([address, frame], head) =>
      this.#updateIndex(address, frame?.length ?? 0, placeIn(number, head))
    );
    if (sound) this.#pages.cache.add(number, bytes);
    this.#addCost(number, bytes.length, bytes);
    const isNotable = changes.some(([, frame]) => frame !== null && isNotableFrame(frame, sound));
    this.#lists.add({ number, size: bytes.length, isNotable, heads: headsIn(bytes) });
  }

  /** Updates the record's entry in the index. A size of 0 removes the entry. */
  #updateIndex(address: Address, size: number, place: number): void {
    if (size === 0) this.#index.delete(address);
    else this.#index.set(address, size, place);
  }

  #addCost(number: number, size: number, heads: Uint8Array): void {
    const changeBytes = changeBytesIn(heads);
    this.#costs.set(number, [size + PAGE_COST, changeBytes]);
    this.#bytes += size + PAGE_COST;
    this.#changeBytes += changeBytes;
  }
}

/**
 * Adds to `notable` the frames of a page that the store must inspect when it opens, and removes the
 * older frames that this page replaces.
 */
function findNotable(
  changes: readonly RecordChange[],
  sound: boolean,
  notable: Map<Address, Uint8Array>,
): void {
  for (const [address, frame] of changes) {
    if (frame !== null && isNotableFrame(frame, sound)) notable.set(address, frame.slice());
    else if (notable.size > 0) notable.delete(address);
  }
}

/**
 * True if the store must inspect the frame when it opens: its page is not `sound`, it has chunks,
 * or it marks a lost record.
 */
function isNotableFrame(frame: Uint8Array, sound: boolean): boolean {
  return !sound || !isSmallFrame(frame) || isLostMark(frame);
}
