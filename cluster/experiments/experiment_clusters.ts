/** Clusters of real processes for live experiments: the launcher behind `lib/experiments`' interface. */
import type { ClusterLauncher } from "../../lib/experiments/engines/live_cluster.ts";
import { FaultApplier } from "../faults/fault_applier.ts";
import { launchCluster } from "../launcher/launcher.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";
import { LagProbe } from "./lag_probe.ts";

/** Starts clusters that close at the latest when `signal` aborts, so no process outlives the run. */
export function clusterLauncher(signal: AbortSignal, onLag?: (lag: Lag) => void): ClusterLauncher {
  return async ({ nodes, zones, config, latency, seed, allowFaults = false }) => {
    const cluster = await launchCluster({
      nodes,
      config,
      allowFaults,
      port: 0,
      signal,
      ...(zones === undefined ? {} : { zones }),
      ...(latency === undefined ? {} : { latency }),
      ...(seed === undefined ? {} : { seed }),
    });
    const faults = new FaultApplier(cluster);
    let closing: Promise<void> | null = null;
    // An experiment without delays measures no times.
    const probe = latency === undefined ? null : new LagProbe(cluster, { latency, clients: "0" });
    const close = () =>
      closing ??= Promise.resolve(probe?.end().then(onLag)).then(() => cluster.close());
    signal.addEventListener("abort", close, { once: true });
    return {
      nodes: cluster.nodes.map(({ id, url }) => ({ id, url })),
      partition: (groups) => faults.set([{ kind: "partition", groups, how: "drop" }]),
      kill: (id) => cluster.kill(id),
      close: async () => {
        signal.removeEventListener("abort", close);
        await close();
      },
    };
  };
}
