/** A page of a listing while it is filled, slice by slice. */
import type { ResolvedOptions } from "../requests/request_options.ts";
import type { Position } from "../ring/position.ts";
import { positionBetween } from "../ring/span.ts";
import { type Micros, MICROS_PER_MS } from "../types/ids.ts";
import type { ListedSlice, ListReply, ListRequest } from "../types/listing.ts";
import type { KeyPlace } from "../types/records.ts";

/** A page takes no further slice after this many records, even if none of them had the prefix. */
const WORK_MAX = 10_000;
/** The calls of a slice cost about as much as this many records. A ring may have 65,536 empty ranges. */
const SLICE_WORK_MIN = 32;

export class Page {
  /** Where the next slice starts; null at the top of the ring. */
  next: Position | null;
  private readonly keys: string[] = [];
  private readonly slices: ListedSlice[] = [];
  private work = 0;

  constructor(
    /** The id of the client's request. */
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

  /** Every slice gets at least half of the request's time. */
  isDone(now: Micros): boolean {
    return this.next === null || this.keysLeft <= 0 || this.work >= WORK_MAX ||
      this.leftMs(now) <= this.options.timeoutMs / 2;
  }

  /** Adds as many of the slice's keys as fit. A cursor is a position, so keys with equal MD5 stay together. */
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
