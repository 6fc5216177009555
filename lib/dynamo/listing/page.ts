/** Collects the keys for one page of a listing, slice by slice, and decides where the page ends. */
import type { ResolvedOptions } from "../requests/request_options.ts";
import type { Position } from "../ring/position.ts";
import { positionBetween } from "../ring/span.ts";
import { type Micros, MICROS_PER_MS } from "../types/ids.ts";
import type { ListedSlice, ListReply, ListRequest } from "../types/listing.ts";
import type { KeyPlace } from "../types/records.ts";

/**
 * A page of a key listing reads no further slice of the ring once it has examined this many
 * records, even if none matched.
 */
const WORK_MAX = 10_000;
/**
 * A slice counts as at least this many examined records, which is about what its calls cost.
 * Without the minimum, one page could read all ranges of an empty ring, which may have 65,536.
 */
const SLICE_WORK_MIN = 32;

export class Page {
  /** The ring position at which the listing continues; null once the ring's top is reached. */
  next: Position | null;
  private readonly keys: string[] = [];
  private readonly slices: ListedSlice[] = [];
  private work = 0;

  constructor(
    readonly id: number,
    readonly request: ListRequest,
    readonly options: ResolvedOptions,
    private readonly startedAt: Micros,
  ) {
    this.next = request.start;
  }

  get keysLeft(): number {
    return this.request.limit - this.keys.length;
  }

  get hasAdvanced(): boolean {
    return this.slices.length > 0;
  }

  leftMs(now: Micros): number {
    const spentMs = Math.floor(Math.max(0, now - this.startedAt) / MICROS_PER_MS);
    return Math.max(1, this.options.timeoutMs - spentMs);
  }

  /**
   * True if the page should read no further slice: the ring has ended, the page has enough keys, it
   * has examined `WORK_MAX` records, or half of its timeout has passed. With less than half of the
   * timeout left, a slice might not finish in time.
   */
  isDone(now: Micros): boolean {
    return this.next === null || this.keysLeft <= 0 || this.work >= WORK_MAX ||
      this.leftMs(now) <= this.options.timeoutMs / 2;
  }

  /**
   * Adds the slice's keys up to the page's limit, and moves `next` past them. Keys with the same
   * MD5 stay on one page even if that exceeds the limit, because a cursor is only a position.
   */
  add(slice: ListedSlice, found: readonly KeyPlace[], examined: number): void {
    const last = found[this.keysLeft - 1]?.position;
    const taken = found.filter(({ position }) => last === undefined || position <= last);
    const left = found[taken.length];
    this.next = last === undefined || left === undefined
      ? slice.end
      : positionBetween(last, left.position);
    this.keys.push(...taken.map(({ key }) => key));
    this.slices.push({ ...slice, end: this.next });
    this.work += Math.max(examined, SLICE_WORK_MIN);
  }

  reply(): ListReply {
    return { status: "listed", keys: this.keys, next: this.next, slices: this.slices };
  }
}
