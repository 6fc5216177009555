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

/** A page that was read from the disk and found sound is not read again by a scrub for this long. */
const CHECKED_MS = 600_000;

interface PagedLog {
  readonly extent: LogExtent;
  readonly pagesInUse: { readonly first: number };
}

export class PageReader {
  /**
   * The pages that were last written, or read from the disk. Reads of the database queue behind its writes, so
   * under load an uncached read takes ten times as long. Records stay as they are on the disk: parsed, they
   * take four times the memory.
   */
  readonly cache: PageCache;
  /** Reads in progress, by page. */
  readonly #reading = new Map<number, Promise<Uint8Array>>();
  /** Pages whose heads, or the copy of earlier ones, were damaged. Commits write them again. */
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
    // A damaged page does not replace a sound one in memory.
    if (isSound(page)) {
      this.#checked.add(number);
      this.cache.add(number, page);
    } else await this.#repairCopy(number, page).catch(() => {});
    return page;
  }

  /** Repairs a page with the copy of its heads, and queues the page for a commit. */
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
   * If only the copy of the earlier page's heads is damaged, the page is written again with another. Throws
   * if the earlier page cannot be read.
   */
  async #repairCopy(number: number, page: Uint8Array): Promise<void> {
    const changes = changesIn(page);
    if (changes.some(([address, frame]) => frame !== null && !isIntact(address, frame))) return;
    const before = number === this.log.extent.first ? null : await this.read(number - 1);
    const [repaired] = pagesOf(changes, number, before === null ? NO_HEADS : headsIn(before));
    if (repaired !== undefined) this.#repairs.set(number, repaired.bytes);
  }

  /** Writes one repaired page, if one waits and fits. The number is 0 otherwise. */
  stageRepair(atomic: Deno.AtomicOperation, bytesMax: number): { number: number; bytes: number } {
    const [[number, page] = [0, NO_HEADS]] = this.#repairs;
    if (number === 0 || page.length > bytesMax) return { number: 0, bytes: 0 };
    atomic.set(pageKey(number), page);
    return { number, bytes: page.length };
  }

  /** The repair of this page is durable. */
  onRepaired(number: number): void {
    this.#repairs.delete(number);
  }

  /** The page has no current record any more. */
  forget(number: number): void {
    this.cache.delete(number);
    this.#checked.delete(number);
    this.#repairs.delete(number);
  }
}
