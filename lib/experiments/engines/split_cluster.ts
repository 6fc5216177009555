/**
 * A cluster of four nodes, simulated or real, that a network partition can split two against two.
 * Both kinds offer the client library's interface, so the library's own helpers for writing run on
 * either.
 */
import { clientWithoutRetries } from "../../client/client.ts";
import type { Store } from "../../client/writers.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { PointContext } from "../experiment.ts";
import { primariesOf } from "./live_requests.ts";
import { SimulatedCluster, type Steps } from "./simulated_cluster.ts";

export interface SplitCluster {
  /**
   * Returns two clients, one for each half of the cluster. Each talks to a node of its half that
   * owns the key, which requires N to be at least 3.
   */
  clientsOf(key: string): Promise<Store[]>;
  /**
   * Partitions the network between the two halves. Call this only before `heal`, because a healed
   * simulation accepts no more faults.
   */
  split(): Promise<void>;
  heal(): Promise<void>;
  close(): Promise<void>;
}

const NODES = 4;
const DAY_MS = 86_400_000;

export async function splitCluster(
  config: Partial<ClusterConfig> & Pick<ClusterConfig, "timeoutMs">,
  { engine, launch, seed }: PointContext,
): Promise<SplitCluster> {
  if (engine !== "live") return simulated(config, seed);
  if (launch === undefined) throw new Error("--engine live needs a launcher");
  const cluster = await launch({ nodes: NODES, config, seed: `${seed}`, allowFaults: true });
  const { nodes, partition, close } = cluster;
  if (partition === undefined) {
    await close();
    throw new Error("--engine live needs a launcher that can partition its cluster");
  }
  // The node must time out before the client does, and a get may use only half of the client's
  // time. So the client gets three times the node's timeout.
  const timeoutMs = 3 * config.timeoutMs;
  return {
    clientsOf: async (key) =>
      ownerInEachHalf(nodes.map(({ url }) => url), await primariesOf(cluster, key))
        .map((url) => clientWithoutRetries({ nodes: [url], timeoutMs })),
    split: () => partition(halvesOf(nodes.map(({ id }) => id))),
    heal: () => partition([]),
    close,
  };
}

function simulated(config: Partial<ClusterConfig>, seed: number): SplitCluster {
  const cluster = new SimulatedCluster({ nodes: NODES, latency: "exp(1)", seed, config });
  const { ids, simulation } = cluster;
  return {
    clientsOf: (key) =>
      Promise.resolve(
        ownerInEachHalf(ids, cluster.primaries(key)).map((id) => simulatedClient(cluster, id)),
      ),
    split() {
      const fault = { kind: "partition", how: "drop", forMs: 365 * DAY_MS } as const;
      simulation.inject({ ...fault, atMs: cluster.nowMs, groups: halvesOf(ids) });
      return Promise.resolve();
    },
    heal: () => Promise.resolve(simulation.faults.heal(simulation)),
    close: () => Promise.resolve(),
  };
}

/**
 * Returns a client of one simulated node. Each of its calls runs the simulation until the answer
 * has come. Values must be ASCII text.
 */
function simulatedClient(cluster: SimulatedCluster, node: string): Store {
  function finished<T>(steps: Steps<T>): Promise<T> {
    return new Promise((resolve) => {
      cluster.spawn(function* () {
        resolve(yield* steps);
      }());
      cluster.run();
    });
  }
  const errorOf = (code = "") => ({ code, message: code, status: null, tried: [node] });
  return {
    async get(key, { resolve: _resolve, signal: _signal, ...options } = {}) {
      const read = await finished(cluster.get(node, key, options));
      if (read.outcome !== "ok") return { outcome: "failed", error: errorOf(read.reason) };
      const context = JSON.stringify(read.context);
      const siblings = read.values.map((value) => ({
        value: Uint8Array.fromBase64(value),
        contentType: "text/plain",
      }));
      return { outcome: "ok", found: "siblings", siblings, context, node };
    },
    async put(key, value, given = {}) {
      const { context, contentType: _type, isIdempotent: _is, signal: _signal, ...options } = given;
      const put = await finished(
        cluster.put(node, key, btoa(String(value)), {
          ...options,
          context: JSON.parse(context ?? "null"),
        }),
      );
      if (put.outcome !== "ok") return { outcome: put.outcome, error: errorOf(put.reason) };
      const written = {
        context: JSON.stringify(put.context),
        coordinator: put.coordinator ?? node,
      };
      return { outcome: "ok", ...written, acks: [], hints: [], node };
    },
  };
}

function halvesOf(nodes: readonly string[]): string[][] {
  return [nodes.slice(0, NODES / 2), nodes.slice(NODES / 2)];
}

function ownerInEachHalf(nodes: readonly string[], owners: readonly string[]): string[] {
  return halvesOf(nodes).map((half) => owners.find((owner) => half.includes(owner)) as string);
}
