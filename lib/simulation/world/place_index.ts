/**
 * An index of a disk's records by *place*: ring position, then key. It serves scans over a range of
 * the ring. The places are kept in short sorted chunks, so neither a change nor a page has to touch
 * all of them.
 */
import { firstWhere } from "../../dynamo/util/search.ts";
import type { Effect } from "../../dynamo/types/events.ts";
import type { KeyPlace } from "../../dynamo/types/records.ts";
import { compareText } from "../../dynamo/util/compare.ts";

type Scan = Pick<Extract<Effect, { kind: "scan" }>, "from" | "to" | "after" | "limit">;

/**
 * A test for binary search. It must be false for all places before some point, and true for all
 * from there on.
 */
type IsReached = (place: KeyPlace) => boolean;

const CHUNK_MAX = 512;

export class PlaceIndex {
  /** All places in order, cut into chunks. No chunk is empty. */
  private chunks: KeyPlace[][] = [];

  constructor(places: Iterable<KeyPlace> = []) {
    for (const place of places) this.add(place);
  }

  clone(): PlaceIndex {
    const copy = new PlaceIndex();
    copy.chunks = this.chunks.map((chunk) => chunk.slice());
    return copy;
  }

  get size(): number {
    return this.chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  }

  add(place: KeyPlace): void {
    const { number, offset } = this.find((each) => comparePlaces(each, place) >= 0);
    const chunk = this.chunks[number] ??= [];
    if (chunk[offset]?.key === place.key) return;
    chunk.splice(offset, 0, place);
    if (chunk.length > CHUNK_MAX) this.chunks.splice(number + 1, 0, chunk.splice(CHUNK_MAX / 2));
  }

  delete(place: KeyPlace): void {
    const { number, offset } = this.find((each) => comparePlaces(each, place) >= 0);
    const chunk = this.chunks[number];
    if (chunk?.[offset]?.key !== place.key) return;
    chunk.splice(offset, 1);
    if (chunk.length === 0) this.chunks.splice(number, 1);
  }

  /**
   * Returns one page of the places in [from, to), clockwise. Equal ends mean the entire ring.
   * `next` is the place after which the next page starts, or null after the last page.
   */
  page(
    { from = "", to, after, limit }: Scan,
  ): { readonly places: readonly KeyPlace[]; readonly next: KeyPlace | null } {
    const wraps = to !== undefined && to <= from;
    const hasWrapped = after !== null && after.position < from;
    const untilEnd = (places: readonly KeyPlace[]): KeyPlace[] =>
      places.slice(0, firstWhere(places, ({ position }) => to !== undefined && position >= to));
    const isUnread: IsReached = (place) =>
      after === null ? place.position >= from : comparePlaces(place, after) > 0;
    // One place more than the limit is taken, to find out whether another page follows.
    const unread = hasWrapped && !wraps ? [] : this.take(isUnread, limit + 1);
    const found = wraps && !hasWrapped
      ? unread.concat(untilEnd(this.take(() => true, limit + 1 - unread.length)))
      : untilEnd(unread);
    const places = found.slice(0, limit);
    return { places, next: found.length > limit ? places.at(-1) ?? null : null };
  }

  /** Returns at most `count` places, starting with the first for which `isReached` is true. */
  private take(isReached: IsReached, count: number): KeyPlace[] {
    const places: KeyPlace[] = [];
    let { number, offset } = this.find(isReached);
    for (; number < this.chunks.length && places.length < count; number++, offset = 0) {
      const chunk = this.chunks[number] as KeyPlace[];
      places.push(...chunk.slice(offset, offset + count - places.length));
    }
    return places;
  }

  /**
   * Returns the chunk number and offset of the first place for which `isReached` is true, or else
   * the end of the last chunk.
   */
  private find(isReached: IsReached): { readonly number: number; readonly offset: number } {
    const { chunks } = this;
    const first = firstWhere(chunks, (chunk) => isReached(chunk.at(-1) as KeyPlace));
    const number = Math.max(0, Math.min(first, chunks.length - 1));
    return { number, offset: firstWhere(chunks[number] ?? [], isReached) };
  }
}

function comparePlaces(a: KeyPlace, b: KeyPlace): number {
  return compareText(a.position, b.position) || compareText(a.key, b.key);
}
