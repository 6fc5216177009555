/** Which answers a read cannot rely on, as their disks are full or their range is lost. */
import type { NodeId } from "../types/ids.ts";
import { type Siblings, valuesOf } from "../versions/versions.ts";
import type { ReplicaResponses } from "./replica_responses.ts";

export interface DoubtfulAnswers {
  readonly nodes: readonly NodeId[];
  /** How many of them were asked as primaries. */
  readonly primaries: number;
  /** An owner says that the key's range is lost. */
  readonly isLost: boolean;
}

const NONE: DoubtfulAnswers = { nodes: [], primaries: 0, isLost: false };

/**
 * A get may return the values that it finds. A delete must find all of them, and in a lost range some
 * may be on a missing disk.
 */
export function doubtfulAnswers(
  { doubts }: ReplicaResponses,
  merged: Siblings,
  purpose: "get" | "delete",
): DoubtfulAnswers {
  if (doubts === null) return NONE;
  const lost = doubts.filter(({ doubt }) => doubt === "lost");
  const left = valuesOf(merged).length === 0 ? doubts : purpose === "delete" ? lost : [];
  return {
    nodes: left.map(({ node }) => node),
    primaries: left.filter(({ primary }) => primary).length,
    isLost: left.some(({ doubt }) => doubt === "lost"),
  };
}
