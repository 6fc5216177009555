/** The cluster's lost ranges. Only its owners know of one, so the verdict needs all members. */
import { type ClusterView, type Loss, lossOf } from "../../lib/dynamo/health.ts";
import { extentOf, waysOut } from "../../nodes/host/loss.ts";
import type { Access } from "./access.ts";
import { type Cluster, readRing, type RingTable } from "./members.ts";

export function viewOf({ members }: Cluster, { ranges }: RingTable): ClusterView {
  const reports = members.map((each) => [each.id, "status" in each ? each.status : null] as const);
  return { ranges, members: new Map(reports) };
}

export async function readLoss(access: Access, cluster: Cluster): Promise<Loss> {
  return lossOf(viewOf(cluster, await readRing(access, cluster)));
}

/** The loss in a result of `--json`. */
export function lossFields({ starts, share, waitingFor }: Loss): object {
  return { lostRanges: starts.length, lostShare: share, lostWaitingFor: waitingFor };
}

/** What is lost, and what to do. Empty if nothing is. */
export function lossLines(loss: Loss): string[] {
  if (loss.starts.length === 0) return [];
  return [
    `Lost: ${extentOf(loss.starts.length, loss.share)}. A get that finds nothing there fails.`,
    `${waysOut(loss)}.`,
  ];
}
