/** Chooses the nodes to which the dashboard sends a load. */
import type { LoadPlan } from "../../contract/api.ts";
import type { SendOperation } from "../../lib/load/sender.ts";
import { storeSender } from "../../lib/load/store_sender.ts";
import type { LiveCluster } from "./live_cluster.ts";

/**
 * Returns the function that sends a load's requests. Depending on `plan.to`, they go to all running
 * nodes in turn, to the key's owners, or to one node.
 */
export function clientSender(live: LiveCluster, plan: LoadPlan): SendOperation {
  const nodes = live.summary().nodes;
  const running = nodes.filter((node) => node.state === "running");
  const named = nodes.filter((node) => node.id === plan.to);
  const byDefault = running.length > 0 ? running : nodes;
  const chosen = named.length > 0 ? named : byDefault;
  return storeSender({
    nodes: chosen.map((node) => node.url),
    routing: plan.to === "partition-aware" ? "partition-aware" : "any",
    r: plan.r,
    w: plan.w,
  });
}
