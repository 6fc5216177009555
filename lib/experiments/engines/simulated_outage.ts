/**
 * Simulated clusters in which nodes fail. Gossip and hinted handoff are on. An experiment waits for
 * `NOTICED_MS` if the failure detector is to notice the failed nodes before anything is measured.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { SimulatedCluster, type SimulatedClusterPlan } from "./simulated_cluster.ts";

/**
 * Settings for a cluster that copes with failures. Nodes gossip twice a second, so that they detect
 * a failed node within half a minute of virtual time.
 */
export const RESILIENT: Partial<ClusterConfig> = {
  gossipIntervalMs: 500,
  hintedHandoff: true,
  timeoutMs: 1_000,
  patienceMs: 100,
  siblingsMax: 10_000,
};
/**
 * The time after a node fails by which all running nodes believe it to be down, with a phi
 * threshold of 8 and two heartbeats a second.
 */
export const NOTICED_MS = 20_000;
/** The downtime of a node that never comes back: a day, which is longer than any experiment. */
const FOREVER_MS = 86_400_000;

export function resilientCluster(plan: SimulatedClusterPlan): SimulatedCluster {
  return new SimulatedCluster({ ...plan, config: { ...RESILIENT, ...plan.config } });
}

/** Crashes `count` random nodes, which stay down for the rest of the experiment. */
export function failNodes(cluster: SimulatedCluster, count: number, random: SeededRandom): void {
  const left = [...cluster.ids];
  for (let i = 0; i < count; i++) {
    const [node] = left.splice(Math.floor(random.float() * left.length), 1);
    if (node === undefined) {
      throw new RangeError(`count must be at most ${i}, the number of nodes: it is ${count}`);
    }
    crash(cluster, node, FOREVER_MS);
  }
}

/** Stops a node's process now. It restarts after `downMs`. */
export function crash(cluster: SimulatedCluster, node: string, downMs: number): void {
  cluster.simulation.inject({ kind: "crash", atMs: cluster.nowMs, node, downMs });
}

/** Returns a random running node, or undefined if all nodes are down. */
export function liveNode(cluster: SimulatedCluster, random: SeededRandom): string | undefined {
  const up = cluster.ids.filter((id) => cluster.isUp(id));
  return up[Math.floor(random.float() * up.length)];
}
