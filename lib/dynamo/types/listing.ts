/** The messages of a listing of keys. `listing/listings.ts` says how they fit together. */
import type { Position } from "../ring/position.ts";
import type { Span } from "../ring/span.ts";
import type { Siblings } from "../versions/versions.ts";
import type { RequestOptions } from "./client_messages.ts";
import type { NodeId } from "./ids.ts";

export const PAGE_KEYS_DEFAULT = 1_000;
export const PAGE_KEYS_MAX = 10_000;

/** A client asks for one page: up to `limit` keys, from the position `start` on. */
export interface ListRequest extends RequestOptions {
  readonly method: "list";
  readonly prefix: string;
  readonly start: Position;
  readonly limit: number;
}

export interface ListReply {
  readonly status: "listed";
  /** By position, then by key. */
  readonly keys: readonly string[];
  /** Where the next page starts; null after the last one. */
  readonly next: Position | null;
  /** They follow each other from the request's `start` to `next`. */
  readonly slices: readonly ListedSlice[];
}

export interface ListedSlice extends Span {
  readonly answerers: readonly NodeId[];
  /** Further keys may be on a disk that was not read. */
  readonly isInDoubt: boolean;
}

/** Asks a replica for its keys in a span within one range. It may stop after `limit` of them. */
export interface SliceRequest extends Span {
  readonly method: "replica.list";
  readonly prefix: string;
  readonly limit: number;
  /** The range's owners, as the sender knows them. Any other receiver is asked as a stand-in. */
  readonly owners: readonly NodeId[];
}

/** A key and its versions, tombstones too. Each value is replaced by an empty one. */
export type KeyVersions = readonly [key: string, siblings: Siblings];

export interface SliceReply {
  readonly status: "slice";
  /** All that have the prefix and lie below `end`, and perhaps some beyond. */
  readonly entries: readonly KeyVersions[];
  readonly end: Span["end"];
  /** How many records the replica has read for this. */
  readonly examined: number;
  /** The nodes in the request's `owners` that the replica knows to be removed. */
  readonly removed: readonly NodeId[];
  /** Its disk refuses new keys, so stand-ins may have some that it lacks. */
  readonly isFull: boolean;
  readonly isInDoubt: boolean;
}
