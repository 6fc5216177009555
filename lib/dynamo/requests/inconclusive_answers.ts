/**
 * Decides which replies to a read do not count towards R because of a warning (a caveat) in them.
 *
 * A read concludes that a key is absent when R replicas have no value. That is sound only if each
 * of them would still have a value that it was sent. A replica that cannot promise this refuses the
 * read, or adds a caveat to its reply. Whether a caveat matters depends on what the read has found.
 */
import type { NodeId } from "../types/ids.ts";
import type { Caveat } from "../types/records.ts";
import { type Siblings, valuesOf } from "../versions/versions.ts";
import type { ReplicaResponses } from "./replica_responses.ts";

export interface InconclusiveAnswers {
  readonly nodes: readonly NodeId[];
  /** How many of the replies that do not count towards R are from nodes asked as owners. */
  readonly primaries: number;
  /** True if a reply does not count because its sender says that the range is lost or in doubt. */
  readonly isLost: boolean;
  /** True if a reply does not count because its sender has given up a damaged record of the key. */
  readonly isDamaged: boolean;
}

const NONE: InconclusiveAnswers = { nodes: [], primaries: 0, isLost: false, isDamaged: false };

/**
 * Returns the replies that a warning (caveat) keeps from counting towards R. `merged` is the merge
 * of all replies so far. Of a non-owner's caveats, only `lost` is considered. The rules are:
 *
 * - `full`: the replica's disk is full, so it may have refused the key. The reply counts if the
 *   read has found a value.
 * - `lost`: values may be on a missing disk. The reply counts for a get that has found a value. The
 *   reply never counts for a delete, which must find all values, or the others would reappear with
 *   the disk.
 * - `damaged`: the replica has given up an unreadable record. That record cannot reappear, so the
 *   reply always counts for a delete. The reply counts for a get that has found any version, even a
 *   tombstone.
 */
export function inconclusiveAnswers(
  { caveats }: ReplicaResponses,
  merged: Siblings,
  purpose: "get" | "delete",
): InconclusiveAnswers {
  if (caveats === null) return NONE;
  const hasNoValue = valuesOf(merged).length === 0;
  const matters: Record<Caveat, boolean> = {
    full: hasNoValue,
    lost: hasNoValue || purpose === "delete",
    damaged: merged.length === 0 && purpose === "get",
  };
  // A peer of a later release may send an unknown caveat, which is treated like `full`.
  const left = caveats.filter(({ caveat }) => matters[caveat] ?? hasNoValue);
  return {
    nodes: left.map(({ node }) => node),
    primaries: left.filter(({ primary }) => primary).length,
    isLost: left.some(({ caveat }) => caveat === "lost"),
    isDamaged: left.some(({ caveat }) => caveat === "damaged"),
  };
}
