/**
 * The pages of a node's log of records. A page holds the changes of one commit, or a part of them,
 * and is written once. Pages have consecutive numbers.
 *
 * A page begins with its *heads*: one entry for each record that it changes. If the heads were
 * lost, the store could not tell which keys are affected, and its answer for any key could be
 * wrong. So the next page ends with a copy of them, and damage to one page costs at most the
 * records in that page. The commit mark (`commit_mark.ts`) holds the copy of the last page's heads.
 *
 * The layout, by offset:
 *
 *     0   CRC-32 of the page's number and of the bytes from 8 to the end of the heads
 *     4   CRC-32 of everything after the heads
 *     8   number of heads (16 bits)
 *     10  offset of the copy of the previous page's heads (16 bits)
 *     12  heads, each with the address without its keyspace (24 bytes), the frame's offset
 *         (16 bits), and the frame's size (16 bits; 0 if the record was deleted)
 *         frames (see `record_frame.ts`)
 *         the previous page up to the end of its heads
 */
import { crc32 } from "node:zlib";
import { type Address, OBJECT_ID_BYTES, objectAddressAt } from "../format/record_address.ts";
import { INLINE_BYTES_MAX, UnreadableFrame } from "../format/record_frame.ts";

/** Sets the frame of the record at an address. A null frame deletes the record. */
export type RecordChange = readonly [address: Address, frame: Uint8Array | null];

export interface Page {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly changes: readonly RecordChange[];
}

/**
 * The size limit of a page without its copy of the previous page's heads, unless it holds a single
 * larger record. Pages are small, because reading a record from the disk reads its whole page.
 */
export const PAGE_BYTES = 16_384;
const SCRATCH_BYTES = INLINE_BYTES_MAX + 2 * PAGE_BYTES;
const HEADS_AT = 12;
export const HEAD_BYTES = OBJECT_ID_BYTES + 4;
export const NO_HEADS = new Uint8Array(0);
/**
 * An upper bound for the number of heads in a page, used to pack a page and a head into one number.
 */
const HEADS_LIMIT = 1_024;
const scratch = new Uint8Array(SCRATCH_BYTES);
const view = new DataView(scratch.buffer);

/**
 * Returns the database key of page `number`, an integer below 2^43. Keys sort in the order of their
 * numbers.
 */
export function pageKey(number: number): Deno.KvKey {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer, bytes.byteOffset).setBigUint64(0, BigInt(number));
  return ["p", bytes];
}

export function pageNumber(key: Deno.KvKey): number {
  const bytes = key[1];
  if (!(bytes instanceof Uint8Array) || bytes.length !== 8) {
    throw new UnreadableFrame("a page of its log has a key without a number");
  }
  return Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0));
}

/**
 * Returns a record's *place*: its page number and the index of its head, packed into one number.
 * Pages begin at 1, so no place is 0.
 */
export function placeIn(page: number, head: number): number {
  return page * HEADS_LIMIT + head;
}

export function pageOf(place: number): number {
  return Math.floor(place / HEADS_LIMIT);
}

export function headOf(place: number): number {
  return place % HEADS_LIMIT;
}

/**
 * Packs the changes into pages, in order. The first page gets the number `number`, and `earlier`
 * holds the heads of the page before it.
 */
export function pagesOf(
  changes: readonly RecordChange[],
  number: number,
  earlier: Uint8Array,
): Page[] {
  const pages: Page[] = [];
  let before = earlier;
  for (let first = 0; first < changes.length;) {
    const end = endOfPage(changes, first);
    const page = {
      number: number + pages.length,
      bytes: write(changes, first, end, before),
      changes: changes.slice(first, end),
    };
    seal(page);
    pages.push(page);
    before = headsIn(page.bytes);
    first = end;
  }
  return pages;
}

/** Returns a valid page without changes, to replace a page that is lost. */
export function emptyPage(number: number): Uint8Array {
  const page = { number, bytes: write([], 0, 0, NO_HEADS), changes: [] };
  seal(page);
  return page.bytes;
}

/**
 * Returns the index after the last change that fits into a page beginning with the change `first`.
 * A page takes at least one change.
 */
function endOfPage(changes: readonly RecordChange[], first: number): number {
  let bytes = HEADS_AT;
  let end = first;
  for (; end < changes.length; end++) {
    bytes += HEAD_BYTES + ((changes[end] as RecordChange)[1]?.length ?? 0);
    if (bytes > PAGE_BYTES && end > first) break;
  }
  return end;
}

function write(
  changes: readonly RecordChange[],
  first: number,
  end: number,
  before: Uint8Array,
): Uint8Array {
  let head = HEADS_AT;
  let at = HEADS_AT + HEAD_BYTES * (end - first);
  for (let i = first; i < end; i++) {
    const [address, frame] = changes[i] as RecordChange;
    for (let j = 0; j < OBJECT_ID_BYTES; j++) scratch[head + j] = address.charCodeAt(j + 1);
    view.setUint16(head + OBJECT_ID_BYTES, at);
    view.setUint16(head + OBJECT_ID_BYTES + 2, frame?.length ?? 0);
    if (frame !== null) scratch.set(frame, at);
    at += frame?.length ?? 0;
    head += HEAD_BYTES;
  }
  view.setUint16(8, end - first);
  view.setUint16(10, at);
  scratch.set(before, at);
  return scratch.slice(0, at + before.length);
}

function seal({ number, bytes }: Page): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setUint32(0, headsChecksum(number, bytes));
  view.setUint32(4, crc32(bytes.subarray(headsEnd(bytes))));
}

/** Returns the beginning of the page, up to the end of its heads. */
export function headsIn(page: Uint8Array): Uint8Array {
  return page.subarray(0, headsEnd(page));
}

function headsEnd(page: Uint8Array): number {
  return HEADS_AT + HEAD_BYTES * headCount(page);
}

function headsChecksum(number: number, page: Uint8Array): number {
  return crc32(page.subarray(8, headsEnd(page)), crc32(String(number)));
}

/**
 * True if `value` begins with the intact heads of page `number`. The value may be the page or a
 * copy of its heads, and anything after the heads may be damaged.
 */
export function hasHeads(number: number, value: unknown): value is Uint8Array {
  return value instanceof Uint8Array && value.length >= HEADS_AT &&
    value.length >= headsEnd(value) && uint32At(value, 0) === headsChecksum(number, value);
}

/** True if everything after the page's heads matches its checksum. The heads must be intact. */
export function isSound(page: Uint8Array): boolean {
  return uint32At(page, 4) === crc32(page.subarray(headsEnd(page)));
}

/**
 * Returns the total size of a page's heads and frames in bytes. It reads only the page's header.
 */
export function changeBytesIn(page: Uint8Array): number {
  return uint16At(page, 10) - HEADS_AT;
}

/** Returns the page's copy of the previous page's heads, unchecked; null if `page` is too short. */
export function earlierHeads(page: unknown): Uint8Array | null {
  return page instanceof Uint8Array && page.length >= HEADS_AT
    ? page.subarray(uint16At(page, 10))
    : null;
}

/**
 * Returns the page with its damaged heads replaced by `copy`. Its frames may still be damaged,
 * which their own checksums will show. Throws {@link UnreadableFrame} if the copy is damaged too.
 */
export function withHeads(number: number, value: unknown, copy: Uint8Array | null): Uint8Array {
  if (!hasHeads(number, copy)) {
    throw new UnreadableFrame(`page ${number} of its log is damaged`);
  }
  const rest = value instanceof Uint8Array ? value : new Uint8Array(0);
  const heads = headsIn(copy);
  const page = new Uint8Array(Math.max(rest.length, heads.length));
  page.set(rest);
  page.set(heads);
  return page;
}

/** Returns the changes in a page whose heads are intact. */
export function changesIn(page: Uint8Array): RecordChange[] {
  const changes: RecordChange[] = [];
  for (let head = 0; head < headCount(page); head++) {
    changes.push([addressIn(page, head), frameIn(page, head)]);
  }
  return changes;
}

export function headCount(page: Uint8Array): number {
  return uint16At(page, 8);
}

/** Returns the address of the record that the page's head number `head` describes. */
export function addressIn(page: Uint8Array, head: number): Address {
  return objectAddressAt(page, HEADS_AT + HEAD_BYTES * head);
}

/** Returns the size of the frame of head number `head`; 0 if the record was deleted. */
export function sizeIn(page: Uint8Array, head: number): number {
  return uint16At(page, HEADS_AT + HEAD_BYTES * head + OBJECT_ID_BYTES + 2);
}

/**
 * The placeholder for a frame that is damaged or lost. Reading it fails, so its record is
 * unreadable and not deleted.
 */
export const LOST = new Uint8Array(1);

/** Returns the frame of head number `head`; null if the record was deleted. */
export function frameIn(page: Uint8Array, head: number): Uint8Array | null {
  const start = uint16At(page, HEADS_AT + HEAD_BYTES * head + OBJECT_ID_BYTES);
  const size = sizeIn(page, head);
  if (size === 0) return null;
  return start + size > page.length ? LOST : page.subarray(start, start + size);
}

function uint16At(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) << 8 | (bytes[at + 1] as number);
}

function uint32At(bytes: Uint8Array, at: number): number {
  return (uint16At(bytes, at) << 16 | uint16At(bytes, at + 2)) >>> 0;
}
