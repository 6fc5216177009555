/** What `admin accept-loss` does, for a scenario's fault, its healing phase, and the end of a soak. */
import { lossOf, rangeViewsOf } from "../../lib/dynamo/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { ClusterView } from "./cluster_view.ts";
import { LaunchError } from "../launcher/launch_error.ts";
import type { RunningCluster } from "../launcher/launcher.ts";
import { MembershipRequests } from "../launcher/membership_requests.ts";
import { memberViews } from "./membership_watch.ts";

const NO_LOSS = { starts: [], owners: [] };

/** The starts of the lost ranges, and their owners that answer. None while the members disagree on the ring. */
export async function findLoss(
  view: ClusterView,
): Promise<{ readonly starts: readonly Position[]; readonly owners: readonly NodeId[] }> {
  const reports = new Map(
    await Promise.all(
      view.running.map(async (id) => [id, await view.status(id).catch(() => null)] as const),
    ),
  );
  if (![...reports.values()].some((report) => report?.recovery.neverComplete?.length)) {
    return NO_LOSS;
  }
  const [first, ...others] = await memberViews(view) ?? [];
  if (first === undefined || others.some(({ ring }) => ring.version !== first.ring.version)) {
    return NO_LOSS;
  }
  const members = [...first.memberStatuses]
    .filter(([, status]) => status === "member" || status === "leaving")
    .map(([id]) => [id, reports.get(id) ?? null] as const);
  const ranges = rangeViewsOf(first.ring);
  const { starts, waitingFor } = lossOf({ ranges, members: new Map(members) });
  return { starts, owners: waitingFor.filter((id) => reports.get(id)) };
}

/** Returns the number of ranges that were lost. Skips an owner that dies meanwhile. */
export async function acceptLoss(
  cluster: Pick<RunningCluster, "node" | "secretFile">,
  view: ClusterView,
): Promise<number> {
  const { starts, owners } = await findLoss(view);
  const requests = new MembershipRequests(cluster.secretFile);
  await Promise.all(
    owners.map((id) =>
      requests.acceptLoss(cluster.node(id), starts).catch((error: unknown) => {
        if (!(error instanceof LaunchError) || error.kind !== "failed") throw error;
      })
    ),
  );
  return starts.length;
}
