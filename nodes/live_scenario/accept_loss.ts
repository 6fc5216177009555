/** What `admin accept-loss` does, for a scenario's fault and for its healing phase. */
import { lossOf, rangeViewsOf } from "../../lib/dynamo/health.ts";
import type { ClusterView } from "../cluster/cluster_view.ts";
import { LaunchError } from "../cluster/launch_error.ts";
import type { RunningCluster } from "../cluster/launcher.ts";
import { MembershipRequests } from "../cluster/membership_requests.ts";
import { memberViews } from "./membership.ts";

/** Does nothing while the members disagree on the ring, and skips an owner that dies meanwhile. */
export async function acceptLoss(cluster: RunningCluster, view: ClusterView): Promise<void> {
  const reports = new Map(
    await Promise.all(
      view.running.map(async (id) => [id, await view.status(id).catch(() => null)] as const),
    ),
  );
  if (![...reports.values()].some((report) => report?.recovery.neverComplete?.length)) return;
  const [first, ...others] = await memberViews(view) ?? [];
  if (first === undefined || others.some(({ ring }) => ring.version !== first.ring.version)) return;
  const members = [...first.memberStatuses]
    .filter(([, status]) => status === "member" || status === "leaving")
    .map(([id]) => [id, reports.get(id) ?? null] as const);
  const ranges = rangeViewsOf(first.ring);
  const { starts, waitingFor } = lossOf({ ranges, members: new Map(members) });
  const requests = new MembershipRequests(cluster.secretFile);
  await Promise.all(
    waitingFor.filter((id) => reports.get(id)).map((id) =>
      requests.acceptLoss(cluster.node(id), starts).catch((error: unknown) => {
        if (!(error instanceof LaunchError) || error.kind !== "failed") throw error;
      })
    ),
  );
}
