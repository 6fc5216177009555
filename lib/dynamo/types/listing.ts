/** The messages of a listing of keys. `listing/listings.ts` says how they fit together. */
import type { Position } from "../ring/position.ts";
import type { Span } from "../ring/span.ts";
import type { Siblings } from "../versions/versions.ts";
import type { RequestOptions } from "./client_messages.ts";
import type { NodeId } from "./ids.ts";

export const PAGE_KEYS_DEFAULT = 1_000;
export const PAGE_KEYS_MAX = 10_000;

/**
 * A client's request for one page of up to `limit` keys, from the position `start` on. Keys with
 * the same MD5 stay on one page, even beyond the limit.
 */
export interface ListRequest extends RequestOptions {
  readonly method: "list";
  readonly prefix: string;
  readonly start: Position;
  readonly limit: number;
}

export interface ListReply {
  readonly status: "listed";
  /** The page's keys, sorted by position and then by key. */
  readonly keys: readonly string[];
  /** The position at which the next page starts; null after the last page. */
  readonly next: Position | null;
  /** The page's slices, which cover the ring from the request's `start` to `next`, in order. */
  readonly slices: readonly ListedSlice[];
}

export interface ListedSlice extends Span {
  readonly answerers: readonly NodeId[];
  /** True if this span may lack keys because disks are missing, or owners' disks are full. */
  readonly isInDoubt: boolean;
}

/**
 * Asks a replica for its keys in a span within one range. The replica may stop before the span's
 * end, as it does when it has found more than `limit` keys.
 */
export interface SliceRequest extends Span {
  readonly method: "replica.list";
  readonly prefix: string;
  readonly limit: number;
  /** The range's owners as the caller knows them. Any other node is asked as a stand-in. */
  readonly owners: readonly NodeId[];
}

/** A key and its versions, including tombstones. Each value is replaced by an empty string. */
export type KeyVersions = readonly [key: string, siblings: Siblings];

export interface SliceReply {
  readonly status: "slice";
  /** The replica's keys that have the prefix: all from `start` to `end`, perhaps some beyond. */
  readonly entries: readonly KeyVersions[];
  readonly end: Span["end"];
  /** The number of records that the replica has read for this reply, with or without the prefix. */
  readonly examined: number;
  /** The nodes in the request's `owners` that the replica knows to be removed. */
  readonly removed: readonly NodeId[];
  /** True if the replica has peers and its disk refuses new keys, which stand-ins may then have. */
  readonly isFull: boolean;
  readonly isInDoubt: boolean;
}
