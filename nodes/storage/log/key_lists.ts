/**
 * *Key lists* name the keys in the log, so that a store can open without reading its records.
 * Bitcask calls them hint files (Sheehy and Smith, 2010), but here "hint" means something else.
 *
 * A list holds the heads (`record_pages.ts`) of a *segment*: consecutive pages with about 600
 * records. A list is written once, in a commit after the one that wrote its last page, and is
 * removed after that page. Lists only save time: if one is missing or damaged, its pages are read
 * and the list is built again.
 *
 * The layout, by offset:
 *
 *     0  CRC-32 of the first page's number and of the rest
 *     4  for each page: its size (16 bits), 1 if it is notable or else 0, and the page up to the
 *        end of its heads
 */
import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { headsIn, PAGE_BYTES } from "./record_pages.ts";

const KEYSPACE = "k";
const PAGES_AT = 4;
const HEADS_AT = 3;
/** A key list is closed as soon as a page brings it to this size. */
const LIST_BYTES = 16_384;
/**
 * The most key lists that one commit writes, and the most that it removes. One commit's pages never
 * fill more lists than this.
 */
const LISTS_PER_COMMIT = 4;

/** A page's entry in a key list: all that the store needs to know about the page when it opens. */
export interface ListedPage {
  readonly number: number;
  /** The size of the whole page, in bytes. */
  readonly size: number;
  /**
   * True if the page must be read when the store opens, because one of its frames has chunks, marks
   * a lost record, or may be damaged.
   */
  readonly isNotable: boolean;
  readonly heads: Uint8Array;
}

interface Segment {
  readonly first: number;
  /** The number of the segment's last page, plus one. */
  readonly end: number;
}

interface KeyList extends Segment {
  readonly bytes: Uint8Array;
}

/** The number of key lists that a commit writes and removes, and the bytes of the written lists. */
export interface ListChange {
  readonly written: number;
  readonly removed: number;
  readonly bytes: number;
}

export class KeyLists {
  /** The segments whose key lists are on the disk, oldest first. */
  readonly #stored: Segment[] = [];
  /** The key lists that are full but not yet on the disk, oldest first. */
  readonly #unwritten: KeyList[] = [];
  /** The key list that is being filled. It covers the pages from `#first` to just before `#end`. */
  readonly #draft = Buffer.alloc(LIST_BYTES + HEADS_AT + PAGE_BYTES);
  #draftBytes = PAGES_AT;
  #first = 0;
  #end = 0;

  constructor(readonly kv: Deno.Kv) {}

  /**
   * Yields the pages of each stored key list, in order. Deletes damaged lists. Also deletes lists
   * that reach beyond the log's `end`, because new pages will get those numbers.
   */
  async *open(end: number): AsyncGenerator<readonly ListedPage[]> {
    for await (const { key, value } of this.kv.list({ prefix: [KEYSPACE] })) {
      const first = Number(key[1]);
      const pages = pagesIn(first, value);
      if (pages === null || first + pages.length > end) await this.kv.delete(key);
      else {
        this.#stored.push({ first, end: first + pages.length });
        yield pages;
      }
    }
  }

  /**
   * Adds a durable page that is in no key list yet. Pages must be added in order of their numbers.
   */
  add({ number, size, isNotable, heads }: ListedPage): void {
    if (number !== this.#end) this.#beginAt(number);
    this.#draft.writeUint16BE(Math.min(size, 0xffff), this.#draftBytes);
    this.#draft[this.#draftBytes + 2] = Number(isNotable);
    this.#draft.set(heads, this.#draftBytes + HEADS_AT);
    this.#draftBytes += HEADS_AT + heads.length;
    this.#end++;
    if (this.#draftBytes >= LIST_BYTES) this.#beginAt(this.#end);
  }

  /**
   * Adds up to `bytesMax` of unwritten key lists to a commit, and makes it delete the lists whose
   * pages all lie before the page `firstKept`.
   */
  stage(atomic: Deno.AtomicOperation, firstKept: number, bytesMax: number): ListChange {
    while (this.#unwritten.length > 0 && (this.#unwritten[0] as KeyList).end <= firstKept) {
      this.#unwritten.shift();
    }
    const change = { written: 0, removed: 0, bytes: 0 };
    for (const { first, end } of this.#stored) {
      if (end > firstKept || change.removed === LISTS_PER_COMMIT) break;
      atomic.delete([KEYSPACE, first]);
      change.removed++;
    }
    for (const { first, bytes } of this.#unwritten) {
      if (change.bytes + bytes.length > bytesMax || change.written === LISTS_PER_COMMIT) break;
      atomic.set([KEYSPACE, first], bytes);
      change.written++;
      change.bytes += bytes.length;
    }
    return change;
  }

  /** Applies the change that `stage` returned last, once its commit is durable. */
  committed({ written, removed }: ListChange): void {
    if (written + removed === 0) return;
    this.#stored.splice(0, removed);
    for (const { first, end } of this.#unwritten.splice(0, written)) {
      this.#stored.push({ first, end });
    }
  }

  /** Closes the key list that is being filled, and begins a new list at the page `number`. */
  #beginAt(number: number): void {
    if (this.#end > this.#first) {
      const list = this.#draft.subarray(0, this.#draftBytes);
      list.writeUint32BE(checksum(this.#first, list));
      this.#unwritten.push({ first: this.#first, end: this.#end, bytes: new Uint8Array(list) });
    }
    this.#first = this.#end = number;
    this.#draftBytes = PAGES_AT;
  }
}

/** Decodes the key list that begins with the page `first`. Returns null if the list is damaged. */
function pagesIn(first: number, list: unknown): ListedPage[] | null {
  if (!(list instanceof Uint8Array) || list.length <= PAGES_AT) return null;
  const view = new DataView(list.buffer, list.byteOffset);
  if (view.getUint32(0) !== checksum(first, list)) return null;
  const pages: ListedPage[] = [];
  for (let at = PAGES_AT; at < list.length;) {
    const heads = headsIn(list.subarray(at + HEADS_AT));
    const number = first + pages.length;
    pages.push({ number, size: view.getUint16(at), isNotable: list[at + 2] === 1, heads });
    at += HEADS_AT + heads.length;
  }
  return pages;
}

function checksum(first: number, list: Uint8Array): number {
  return crc32(list.subarray(PAGES_AT), crc32(String(first)));
}
