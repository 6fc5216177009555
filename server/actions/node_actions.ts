/** Actions on a node's process, for the API and the forms. */
import { NODE_ACTS } from "../../contract/api.ts";
import { allowedActs } from "../../contract/cluster/allowed_acts.ts";
import { suggestion } from "../../lib/text/suggestion.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { whyNoOrder } from "../api/schemas_faults.ts";
import { requireNode } from "../clusters/launched_cluster.ts";
import type { LiveCluster } from "../clusters/live_cluster.ts";

/**
 * Performs the named action, such as `kill` or `restart`, on a node. Throws {@link ProblemError}:
 * 404 if there is no such action or node, 409 if the cluster is attached or not running or the
 * node's state does not allow the action, 502 if the action fails.
 */
export async function actOnNode(live: LiveCluster, id: string, name: string): Promise<void> {
  // A scenario's `crash` is accepted as a name for `kill`, since both do the same to a real
  // process.
  const act = NODE_ACTS.find((each) => each === (name === "crash" ? "kill" : name));
  if (act === undefined) {
    const why = whyNoOrder(name);
    const hint = suggestion(name, [...NODE_ACTS, "crash"]);
    throw new ProblemError(
      "not-found",
      why !== null
        ? `${name} is no act on a node: ${why}`
        : `act must be one of ${NODE_ACTS.join(", ")}: it is '${name}'${hint && `.${hint}`}`,
    );
  }
  const cluster = live.requireLaunched(`${act} ${id}`);
  const { state } = requireNode(cluster, id);
  const allowed = allowedActs(state);
  if (!allowed.includes(act)) {
    throw new ProblemError(
      "conflict",
      `Cannot ${act} ${id} while it is ${state}: allowed are ${allowed.join(", ")}`,
    );
  }
  try {
    await cluster[act](id);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new ProblemError("node-unreachable", `Cannot ${act} ${id}: ${reason}`);
  }
  // Poll again after a wipe, because the warning before the next wipe depends on what this disk
  // lacks.
  if (act === "wipe") await live.refreshAnew();
}
