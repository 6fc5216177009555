/** Has small pure functions that inspect a stored record or derive a new record from it. */
import { hexOf, recordDigest, type TreeHash } from "../repair/merkle.ts";
import type { Caveat, StoredRecord } from "../types/records.ts";
import type { Actor } from "../versions/clock.ts";
import { highestCounterIn, type Siblings, valuesOf } from "../versions/versions.ts";

/** True if the record has at least one tombstone, no value and no hint. */
export function isDeleted({ siblings, hintFor }: StoredRecord): boolean {
  return siblings.length > 0 && valuesOf(siblings).length === 0 && hintFor === undefined;
}

/** True if the record has no hint, and its key and siblings have the given digest. */
export function isSame(record: StoredRecord, digest: TreeHash | undefined): boolean {
  return record.hintFor === undefined &&
    hexOf(recordDigest(record.key, record.siblings)) === digest;
}

/**
 * Returns the actor under which this node numbers the record's writes, for the record to keep once
 * the siblings are replaced by `after`. Returns undefined if there is none, or if `after` has
 * forgotten the actor's highest counter, because two writes could then get the same number.
 */
export function actorAfter({ siblings, actor }: StoredRecord, after: Siblings): Actor | undefined {
  if (actor === undefined) return undefined;
  return highestCounterIn(after, actor, 0) < highestCounterIn(siblings, actor, 0)
    ? undefined
    : actor;
}

export function withSiblings(
  { key, hintFor }: StoredRecord,
  siblings: Siblings,
  actor: Actor | undefined,
): StoredRecord {
  const record = actor === undefined ? { key, siblings } : { key, siblings, actor };
  return hintFor === undefined ? record : { ...record, hintFor };
}

/** Returns the record. If it has no version, it is marked to say that the key's data was lost. */
export function markedIfEmpty(record: StoredRecord): StoredRecord {
  return record.siblings.length > 0 || record.isLost ? record : { ...record, isLost: true };
}

/** Returns the most serious reason why a read cannot prove that the key is absent, if any. */
export function caveatOf(
  record: StoredRecord | null,
  isRangeLost: boolean,
  isFull?: true,
): Caveat | undefined {
  if (isRangeLost) return "lost";
  if (record?.isLost) return "damaged";
  return isFull ? "full" : undefined;
}
