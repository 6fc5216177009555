/** What a node stores for a key, and how keys are named in pages and in Merkle trees. */
import type { TreeHash } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { Actor } from "../versions/clock.ts";
import type { Siblings } from "../versions/versions.ts";
import type { Micros, NodeId } from "./ids.ts";

/** What a node stores for one key: the replicated siblings, and some data local to the node. */
export interface StoredRecord {
  readonly key: string;
  readonly siblings: Siblings;
  /**
   * The actor (the name in vector clocks) under which this node numbers its writes of the key. This
   * field is never replicated. If the actor is missing, retired or from an earlier boot, the disk
   * may not know all its writes, so the next write chooses an actor anew
   * (`VersionChanges.actorFor`). That way no two writes get the same dot.
   */
  readonly actor?: Actor;
  /** The record's hints, one for each node to which this node must deliver it. Never replicated. */
  readonly hintFor?: readonly Hint[];
  /**
   * True if this record only marks a loss: the key's record was damaged, and no readable copy was
   * found. A mark has no siblings, and any version of the key replaces it. Transfers and refills
   * copy marks. Merkle trees, reaping and exports leave them out.
   *
   * A write that replaces a mark has not seen the lost versions. So a later import adds the lost
   * versions as siblings, even if the write was a delete.
   */
  readonly isLost?: true;
}

/**
 * The reason why a key may have values that a node's answer lacks, so that an empty answer does not
 * prove that the key is absent.
 *
 * - `lost`: the node owns the key, but its disk is not known to have received the whole range. Or
 *   the node knows that the range is in doubt.
 * - `damaged`: the key's record was given up as damaged, here or where the range was copied from.
 * - `full`: the node has no record, and its disk refuses new keys, so it may have refused this key.
 */
export type Caveat = "lost" | "damaged" | "full";

/** A promise to deliver a record to a node that seemed unable to take it. */
export interface Hint {
  readonly node: NodeId;
  readonly since: Micros;
}

/** The target nodes whose hints are added or removed when a record is written to disk. */
export interface HintChange {
  readonly add?: readonly NodeId[];
  readonly remove?: readonly NodeId[];
}

/** A key and its position. Pages are ordered by position, then key. */
export interface KeyPlace {
  readonly key: string;
  readonly position: Position;
}

/** True if `place` comes after `cursor`, by position and then by key. Null is the ring's start. */
export function isAfter(place: KeyPlace, cursor: KeyPlace | null): boolean {
  if (cursor === null) return true;
  return place.position > cursor.position ||
    (place.position === cursor.position && place.key > cursor.key);
}

/**
 * A key, and the digest of the versions that a replica holds of the key. A reply to `range.keys`
 * has the digest of no versions for a record that is damaged, or is sent but not yet stored.
 */
export type KeyDigest = readonly [key: string, hash: TreeHash];

/** The key of a large record, the total bytes of its values, and its latest version's timestamp. */
export type LargeRecord = readonly [key: string, bytes: number, stampUs: number];
