/**
 * The places of a disk's records, ordered by position and then key, for scans over a range of the ring.
 * They are kept in short sorted chunks, so neither a change nor a page has to touch all of them.
 */
import { firstWhere } from "../../dynamo/util/search.ts";
import type { Effect } from "../../dynamo/types/events.ts";
import type { KeyPlace } from "../../dynamo/types/records.ts";
import { compareText } from "../../dynamo/util/compare.ts";

type Scan = Pick<Extract<Effect, { kind: "scan" }>, "from" | "to" | "after" | "limit">;

/** It must hold for all places from some point on, and for no earlier one. */
type IsReached = (place: KeyPlace) => boolean;

const CHUNK_MAX = 512;

export class PlaceIndex {
  /** No chunk is empty. */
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
    return this.chunks.reduce((sum, { length }) => sum + length, 0);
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
   * One page of [from, to), clockwise, and where the next page starts; null after the last page.
   * Equal ends mean the whole ring.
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
    // One place more tells whether another page follows.
    const unread = hasWrapped && !wraps ? [] : this.take(isUnread, limit + 1);
    const found = wraps && !hasWrapped
      ? unread.concat(untilEnd(this.take(() => true, limit + 1 - unread.length)))
      : untilEnd(unread);
    const places = found.slice(0, limit);
    return { places, next: found.length > limit ? places.at(-1) ?? null : null };
  }

  /** At most `count` places, from the first one that is reached. */
  private take(isReached: IsReached, count: number): KeyPlace[] {
    const places: KeyPlace[] = [];
    let { number, offset } = this.find(isReached);
    for (; number < this.chunks.length && places.length < count; number++, offset = 0) {
      const chunk = this.chunks[number] as KeyPlace[];
      places.push(...chunk.slice(offset, offset + count - places.length));
    }
    return places;
  }

  /** The chunk and the offset of the first place that is reached, or else the end of the last chunk. */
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
