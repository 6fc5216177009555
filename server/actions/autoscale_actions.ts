/** Switches a cluster's autoscaler on and off, for the API and the form. */
import type { AutoscaleSettings } from "../../lib/autoscale/live_settings.ts";
import { policyProblem } from "../../lib/autoscale/policy.ts";
import type { ScaledCluster } from "../../cluster/autoscale/autoscaler.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { LiveCluster } from "../clusters/live_cluster.ts";
import type { ClusterRegistry } from "../clusters/registry.ts";

/**
 * Starts the cluster's autoscaler, or restarts it with new settings. Throws {@link ProblemError}:
 * 400 for invalid settings, 409 if the cluster is attached or not running.
 */
export async function startAutoscaler(
  registry: ClusterRegistry,
  live: LiveCluster,
  settings: AutoscaleSettings,
): Promise<void> {
  const cluster = live.requireLaunched("autoscale");
  const problem = policyProblem({ ...settings, n: cluster.initialConfig.config.n });
  if (problem !== null) throw new ProblemError("invalid", problem);
  const withinLimits: ScaledCluster = {
    initialConfig: cluster.initialConfig,
    client: cluster.client,
    get nodes() {
      return cluster.nodes;
    },
    transfers: () => cluster.transfers(),
    planChange: (request) => {
      if (request.kind === "add") registry.requireRoomForNode(live);
      return cluster.planChange(request);
    },
    commitChange: (planId) => cluster.commitChange(planId),
    discardChange: (planId) => cluster.discardChange(planId),
  };
  await live.autoscaling.start(withinLimits, settings);
}

/**
 * Stops the cluster's autoscaler. Throws a 409 {@link ProblemError} if the cluster is attached or
 * not running.
 */
export async function stopAutoscaler(live: LiveCluster): Promise<void> {
  live.requireLaunched("autoscale");
  await live.autoscaling.stop();
}
