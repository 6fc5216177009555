/**
 * Works out from the members' reports in which ranges gets and puts with the default quorums fail.
 */
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import {
  type ClusterView,
  type Condition,
  conditionOf,
  lackingIn,
  lossOf,
  type RangeView,
} from "./health.ts";

export const QUORUM_SETTINGS = ["r", "w", "pr", "pw", "sloppy"] as const;
export type Quorums = Pick<ClusterConfig, typeof QUORUM_SETTINGS[number]>;

export interface Cost {
  /**
   * The ranges in which gets fail. Lost ranges are not listed, because a get there still returns
   * the values that the owners have.
   */
  readonly unreadable: readonly RangeView[];
  /** The ranges in which puts fail. */
  readonly unwritable: readonly RangeView[];
  /**
   * The ranges in which gets reach R replies only with the help of stand-ins. A stand-in lacks the
   * older data, so such a get may miss a write.
   */
  readonly unsure: readonly RangeView[];
}

/** The conditions in which a member still answers its peers' gets, but cannot store their puts. */
const READ_ONLY: readonly Condition[] = ["store-gone", "storage-failing", "copies-refused"];
/** The conditions in which a member answers both the gets and the puts of its peers. */
const SERVING: readonly (Condition | null)[] = [null, "recovering", "withheld", "claimed"];

/**
 * Returns the ranges in which requests with the given quorums fail. `isReached` says whether the
 * coordinator's calls get through to a member.
 */
export function costOf(
  view: ClusterView,
  { r, w, pr, pw, sloppy }: Quorums,
  isReached: (id: NodeId) => boolean = () => true,
): Cost {
  const membersIn = (conditions: readonly (Condition | null)[]): NodeId[] =>
    [...view.members].filter(([id, report]) =>
      isReached(id) && conditions.includes(conditionOf(report))
    ).map(([id]) => id);
  const writers = membersIn(SERVING);
  const readers = membersIn([...SERVING, ...READ_ONLY]);
  const lost = new Set(lossOf(view).starts);
  const isComplete = completeIn(view);
  const cost: Record<keyof Cost, RangeView[]> = { unreadable: [], unwritable: [], unsure: [] };
  for (const range of view.ranges) {
    const { primaries, start } = range;
    // A stand-in takes the place of an owner, so there are never more replicas than owners.
    const replicas = (owners: number, available: readonly NodeId[]): number => {
      const standIns = sloppy ? available.filter((id) => !primaries.includes(id)).length : 0;
      return Math.min(primaries.length, owners + standIns);
    };
    const writingOwners = primaries.filter((id) => writers.includes(id)).length;
    if (writingOwners < pw || replicas(writingOwners, writers) < w) cost.unwritable.push(range);
    if (lost.has(start)) continue;
    const readingOwners =
      primaries.filter((id) => readers.includes(id) && isComplete(id, range)).length;
    // A get needs at least one owner: only an owner has the older keys, and can say that a key
    // is absent.
    if (readingOwners < Math.max(1, pr) || replicas(readingOwners, readers) < r) {
      cost.unreadable.push(range);
    } else if (readingOwners < r) cost.unsure.push(range);
  }
  return cost;
}

/**
 * Returns a function that says whether a range is complete on a member's disk. On a disk that is
 * being refilled, a range is complete once it has been copied from all its other owners.
 */
function completeIn({ members }: ClusterView): (id: NodeId, range: RangeView) => boolean {
  const lacks = lackingIn(members);
  return (id, { start, primaries }) => {
    const { status, waitingFor = primaries } = members.get(id)?.recovery ?? {};
    if (lacks(id, start) || status === "unconfirmed") return false;
    return status === "settled" || !primaries.some((owner) => waitingFor.includes(owner));
  };
}
