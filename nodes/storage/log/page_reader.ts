/** Reads the pages of a log, keeps them in memory, and repairs those whose heads are damaged. */
import type { GroupReader } from "../deno_kv/group_reader.ts";
import { isIntact } from "../format/record_frame.ts";
import type { LogExtent } from "./commit_mark.ts";
import { PageCache } from "./page_cache.ts";
import {
  changesIn,
  earlierHeads,
  hasHeads,
  headsIn,
  isSound,
  NO_HEADS,
  pageKey,
  pagesOf,
  withHeads,
} from "./record_pages.ts";
import { storedPage } from "./stored_pages.ts";

/**
 * After a page was read from the disk and found sound, a scrub uses the cached copy for up to this
 * long.
 */
const CHECKED_MS = 600_000;

interface PagedLog {
  readonly extent: LogExtent;
  readonly pagesInUse: { readonly first: number };
}

export class PageReader {
  /**
   * The pages that were most recently written or read from the disk. The database queues reads
   * behind writes, so under load an uncached read takes ten times as long. Records are cached in
   * their stored form, because parsed records take four times the memory.
   */
  readonly cache: PageCache;
  /** The reads that are in progress, by page number. */
  readonly #reading = new Map<number, Promise<Uint8Array>>();
  /**
   * Repaired pages that wait for a commit to write them back, by page number. In each, the page's
   * own heads or its copy of the previous page's heads were damaged.
   */
  readonly #repairs = new Map<number, Uint8Array>();
  #checked = new Set<number>();
  #checkedSince = 0;

  constructor(
    private readonly reader: GroupReader,
    private readonly log: PagedLog,
    cacheBytesMax: number,
  ) {
    this.cache = new PageCache(cacheBytesMax);
  }

  async read(number: number, fromDisk = false): Promise<Uint8Array> {
    const cached = this.cache.get(number);
    if (cached !== undefined && (!fromDisk || this.#wasChecked(number))) return cached;
    const shared = this.#reading.get(number);
    if (shared !== undefined) return await shared;
    const reading = this.#readPage(number).finally(() => this.#reading.delete(number));
    this.#reading.set(number, reading);
    return await reading;
  }

  #wasChecked(number: number): boolean {
    const now = performance.now();
    if (now - this.#checkedSince > CHECKED_MS) {
      this.#checked = new Set();
      this.#checkedSince = now;
    }
    return this.#checked.has(number);
  }

  async #readPage(number: number): Promise<Uint8Array> {
    const value = await storedPage(this.reader, number);
    const page = hasHeads(number, value) ? value : await this.repairHeads(number, value);
    if (number < this.log.pagesInUse.first) return page;
    // Cache only a sound page, so that a damaged page never replaces a good copy in memory.
    if (isSound(page)) {
      this.#checked.add(number);
      this.cache.add(number, page);
    } else await this.#repairCopy(number, page).catch(() => {});
    return page;
  }

  /**
   * Repairs a page's heads from their copy in the next page or the commit mark. Returns the
   * repaired page, and queues it to be written back.
   */
  async repairHeads(number: number, value: unknown): Promise<Uint8Array> {
    const { end, lastHeads } = this.log.extent;
    const copy = number === end - 1
      ? lastHeads
      : earlierHeads(await storedPage(this.reader, number + 1));
    const page = withHeads(number, value, copy);
    if (number >= this.log.pagesInUse.first) this.#repairs.set(number, page);
    return page;
  }

  /**
   * Queues a rebuilt page for writing if its only damage is in its copy of the previous page's
   * heads. Throws if the previous page cannot be read.
   */
  async #repairCopy(number: number, page: Uint8Array): Promise<void> {
    const changes = changesIn(page);
    if (changes.some(([address, frame]) => frame !== null && !isIntact(address, frame))) return;
    const before = number === this.log.extent.first ? null : await this.read(number - 1);
    const [repaired] = pagesOf(changes, number, before === null ? NO_HEADS : headsIn(before));
    if (repaired !== undefined) this.#repairs.set(number, repaired.bytes);
  }

  /**
   * Adds one repaired page to the commit, if one is waiting and fits into `bytesMax`. Returns the
   * page's number and size, or zeros if no page was added.
   */
  stageRepair(atomic: Deno.AtomicOperation, bytesMax: number): { number: number; bytes: number } {
    const [oldest] = this.#repairs;
    if (oldest === undefined) return { number: 0, bytes: 0 };
    const [number, page] = oldest;
    if (page.length > bytesMax) return { number: 0, bytes: 0 };
    atomic.set(pageKey(number), page);
    return { number, bytes: page.length };
  }

  /** Removes a page from the queue of repairs, once its repair is durable. */
  onRepaired(number: number): void {
    this.#repairs.delete(number);
  }

  /**
   * Drops the cached copy and any pending repair of a page that holds no current record any more.
   */
  forget(number: number): void {
    this.cache.delete(number);
    this.#checked.delete(number);
    this.#repairs.delete(number);
  }
}
