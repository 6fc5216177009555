/** Actions on all nodes of a cluster, for the API and the forms. */
import { CLUSTER_ACTS, type ClusterAct } from "../../contract/api.ts";
import { allowedActs } from "../../contract/cluster/allowed_acts.ts";
import type { NodeProcess } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { LaunchedCluster } from "../clusters/launched_cluster.ts";
import type { LiveCluster } from "../clusters/live_cluster.ts";

const ACTS: Readonly<
  Record<ClusterAct, (cluster: LaunchedCluster, node: NodeProcess) => Promise<void>>
> = {
  stop: async (cluster, { id, state }) => {
    if (state === "starting") await cluster.kill(id);
    if (state === "paused") await cluster.resume(id);
    if (state === "paused" || state === "running") await cluster.stop(id);
  },
  restart: async (cluster, { id, state }) => {
    if (allowedActs(state).includes("restart")) await cluster.restart(id);
  },
};

/**
 * Stops all nodes that have a process, or restarts all nodes that are not starting. Throws {@link
 * ProblemError}: 404 if there is no action with this name, 409 if the cluster is attached or not
 * running, 502 if a node fails.
 */
export async function actOnCluster(live: LiveCluster, name: string): Promise<void> {
  const act = CLUSTER_ACTS.find((each) => each === name);
  if (act === undefined) {
    throw new ProblemError(
      "not-found",
      `act must be one of ${CLUSTER_ACTS.join(", ")}: it is '${name}'`,
    );
  }
  const cluster = live.requireLaunched(`${act} all nodes`);
  const outcomes = await Promise.allSettled(
    cluster.nodes.map((node) => ACTS[act](cluster, node)),
  );
  const failures = outcomes.flatMap((outcome) =>
    outcome.status === "rejected" ? [(outcome.reason as Error).message] : []
  );
  if (failures.length === 0) return;
  throw new ProblemError(
    "node-unreachable",
    `Cannot ${act} ${failures.length} of ${outcomes.length} nodes: ${failures.join("; ")}`,
  );
}
