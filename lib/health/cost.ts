/** What requests with the default quorums meet in each range, by the members' reports. */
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
  /** Gets fail there. Lost ranges are not among them, as they return what they have. */
  readonly unreadable: readonly RangeView[];
  /** Puts fail there. */
  readonly unwritable: readonly RangeView[];
  /** Gets succeed only with stand-ins, which lack the older data. */
  readonly unsure: readonly RangeView[];
}

/** A member in these conditions still answers the gets of its peers, and in the others their puts too. */
const READ_ONLY: readonly Condition[] = ["store-gone", "storage-failing", "copies-refused"];
const SERVING: readonly (Condition | null)[] = [null, "recovering", "withheld", "claimed"];

/** `isReached`: whether the coordinator's calls get through to a member. */
export function costOf(
  view: ClusterView,
  { r, w, pr, pw, sloppy }: Quorums,
  isReached: (id: NodeId) => boolean = () => true,
): Cost {
  const membersIn = (conditions: readonly (Condition | null)[]): NodeId[] =>
    [...view.members].filter(([id, report]) =>
      isReached(id) && conditions.includes(conditionOf(report))
    ).map(([id]) => id);
  const [writers, readers] = [membersIn(SERVING), membersIn([...SERVING, ...READ_ONLY])];
  const lost = new Set(lossOf(view).starts);
  const isComplete = completeIn(view);
  const cost: Record<keyof Cost, RangeView[]> = { unreadable: [], unwritable: [], unsure: [] };
  for (const range of view.ranges) {
    const { primaries, start } = range;
    // A stand-in takes the place of an owner, so there are never more replicas than owners.
    const replicas = (owners: number, willing: readonly NodeId[]): number => {
      const standIns = sloppy ? willing.filter((id) => !primaries.includes(id)).length : 0;
      return Math.min(primaries.length, owners + standIns);
    };
    const taking = primaries.filter((id) => writers.includes(id)).length;
    if (taking < pw || replicas(taking, writers) < w) cost.unwritable.push(range);
    if (lost.has(start)) continue;
    const counting = primaries.filter((id) => readers.includes(id) && isComplete(id, range)).length;
    // Only an owner has the older keys, and only it can say that one is absent.
    if (counting < Math.max(1, pr) || replicas(counting, readers) < r) cost.unreadable.push(range);
    else if (counting < r) cost.unsure.push(range);
  }
  return cost;
}

/** A disk that is being refilled counts for a range once it has copied from all other owners. */
function completeIn({ members }: ClusterView): (id: NodeId, range: RangeView) => boolean {
  const lacks = lackingIn(members);
  return (id, { start, primaries }) => {
    const { status, waitingFor = primaries } = members.get(id)?.recovery ?? {};
    if (lacks(id, start) || status === "unconfirmed") return false;
    return status === "settled" || !primaries.some((owner) => waitingFor.includes(owner));
  };
}
