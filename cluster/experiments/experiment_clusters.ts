/**
 * Adapts the launcher to the interface of `lib/experiments`, so that experiments can run on real
 * processes.
 */
import type { ClusterLauncher } from "../../lib/experiments/engines/live_cluster.ts";
import { FaultApplier } from "../faults/fault_applier.ts";
import { launchCluster } from "../launcher/launcher.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";
import { LagProbe } from "./lag_probe.ts";

/**
 * Returns a function that starts clusters. Each closes when `signal` aborts, if not before, so that
 * no process outlives the run.
 */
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
    // An experiment that injects no latency measures no times, so it needs no probe for the
    // machine's lag.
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
