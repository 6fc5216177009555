/** Ranges that no owner has a complete disk for, and the operator's way out of that state. */
import { whilePlansAreOutdated } from "../../lib/client/membership_client.ts";
import { askForJson } from "../../lib/client/node_requests.ts";
import type { RunningCluster } from "../../nodes/cluster/launcher.ts";
import { readSecret } from "../../nodes/process/secret.ts";

const REQUEST_TIMEOUT_MS = 15_000;

type Cluster = Pick<RunningCluster, "nodes" | "secretFile">;

/** The running node that knows of the most lost ranges; null if none knows of any. */
export async function findLoss(
  { nodes }: Cluster,
): Promise<{ readonly url: string; readonly lostRanges: number } | null> {
  const running = nodes.filter(({ state }) => state === "running");
  const counts = await Promise.all(running.map(async ({ url }) => {
    const request = { url: `${url}/status`, secret: null, timeoutMs: REQUEST_TIMEOUT_MS };
    // Earlier releases know of no lost ranges.
    const { lostRanges = 0 } = await askForJson<{ lostRanges?: number }>(request);
    return { url, lostRanges };
  }));
  const [most] = counts.toSorted((a, b) => b.lostRanges - a.lostRanges);
  return most === undefined || most.lostRanges === 0 ? null : most;
}

/** Accepts the loss of the ranges that are lost, and returns their number. Throws `NodeError`. */
export function acceptLoss(cluster: Cluster): Promise<number> {
  return whilePlansAreOutdated(async () => {
    const loss = await findLoss(cluster);
    if (loss === null) return 0;
    const url = `${loss.url}/membership/accept-loss`;
    const secret = await readSecret(cluster.secretFile);
    const post = (json: object) =>
      askForJson<{ planId: string }>({
        method: "POST",
        url,
        json,
        secret,
        timeoutMs: REQUEST_TIMEOUT_MS,
      });
    try {
      const { planId } = await post({ plan: true });
      await post({ planId });
      return loss.lostRanges;
    } catch (error) {
      // A disk that had just returned may have ended the loss meanwhile.
      if (await findLoss(cluster) === null) return 0;
      throw error;
    }
  });
}
