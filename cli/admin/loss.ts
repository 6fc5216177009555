/** The cluster's lost ranges. Only its owners know of one, so the verdict needs all members. */
import { type ClusterView, type Loss, lossOf, type RangeView } from "../../lib/dynamo/health.ts";
import { extentOf, waysOut } from "../../nodes/host/loss.ts";
import type { Access } from "./access.ts";
import { type Cluster, findAgain } from "../../cluster/client/members.ts";

/** What is used of `GET /ring`. */
interface RingTable {
  readonly ringVersion: string;
  readonly ranges: readonly RangeView[];
}

/** The members' states and a ring that fit together, and the loss that they show. */
interface Survey {
  readonly cluster: Cluster;
  readonly view: ClusterView;
  readonly loss: Loss;
}

/**
 * A state from before a transfer does not list the range that the transfer has brought, so a later ring
 * would make that owner look complete. If the ring has moved, the members are therefore asked again.
 */
export async function survey(access: Access, found: Cluster): Promise<Survey> {
  const ring = await access.ask<RingTable>(found.reached[0].url, "/ring", { isOpen: true });
  const isStill = found.reached.every(({ status }) => status.ringVersion === ring.ringVersion);
  const cluster = isStill ? found : await findAgain(access, found);
  const reports = cluster.members.map((each) =>
    [each.id, "status" in each ? each.status : null] as const
  );
  const view = { ranges: ring.ranges, members: new Map(reports) };
  return { cluster, view, loss: lossOf(view) };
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
