/**
 * Launches a cluster of real node processes on this machine. `deno task cluster`, the dashboard,
 * live experiments and many tests use it.
 *
 * The launcher takes no part in the protocol. It creates the initial configuration, the secret and
 * the directories, chooses the ports, and starts and signals processes. It changes the membership
 * through the nodes' REST API, as an operator would.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { parseLegs } from "../../lib/random/latency.ts";
import { bypassProxyForLoopback } from "../../nodes/http/loopback_proxy.ts";
import {
  makeInitialConfig,
  reopenedConfig,
  requireNodes,
} from "../../nodes/config/cluster_config_file.ts";
import { ClusterDirectory } from "./cluster_directory.ts";
import { HOST, portsFor, portsOf, requireFree, sparesAt } from "./cluster_ports.ts";
import { LaunchError } from "./launch_error.ts";
import type { LaunchOptions } from "./launch_options.ts";
import { currentMembers } from "./member_list.ts";
import { NODE_SOURCE, nodeProgram } from "./node_program.ts";
import { fetchPackages } from "./package_cache.ts";
import { RunningCluster } from "./running_cluster.ts";

export { PORT_DEFAULT } from "./cluster_ports.ts";
export { LaunchError } from "./launch_error.ts";
export type { LaunchOptions } from "./launch_options.ts";
export type { ChangePlan, ChangeRequest } from "./membership.ts";
export type { FaultRequest } from "../../nodes/faults/fault_settings.ts";
export type { NodeExit } from "./node_process.ts";
export type { NodeChange, RunningCluster } from "./running_cluster.ts";
export type { NodeProcess, NodeState } from "./supervised_node.ts";

/**
 * With `port: 0`, free ports are chosen up to this many times, because another program can take a
 * port before the node listens on it.
 */
const PORT_CHOICES_MAX = 3;

/**
 * Starts a cluster and resolves when its nodes serve: all nodes of a new cluster, and at least one
 * of a stored cluster, whose `failures` name the others. Throws `ConfigError` or `SpecError` for
 * invalid options, and {@link LaunchError} if the directory or the ports are in use or the nodes do
 * not start. A failed launch leaves no process and no new initial configuration behind.
 */
export async function launchCluster(options: LaunchOptions): Promise<RunningCluster> {
  bypassProxyForLoopback();
  if (options.nodes !== undefined) requireNodes(options.nodes);
  if (options.latency !== undefined) parseLegs(options.latency);
  const directory = await ClusterDirectory.open(options.dataDir);
  try {
    if (options.restored !== undefined && directory.stored === null) {
      throw new ConfigError("--restored needs --data with the directory of an earlier cluster");
    }
    return await launchIn(directory, options);
  } catch (error) {
    directory.close();
    throw error;
  }
}

async function launchIn(
  directory: ClusterDirectory,
  options: LaunchOptions,
): Promise<RunningCluster> {
  // Profiled nodes run from source instead of the bundle, so that the profile names each function's
  // own file.
  const program = options.profileDir === undefined ? await nodeProgram() : NODE_SOURCE;
  let hasFetched = false;
  for (let choices = 1;; choices++) {
    // Options are checked before ports, because a wrong option is the more useful error.
    const ports = portsFor(directory.stored, directory.storedMemberList, options);
    const urls = ports.map((port) => `http://${HOST}:${port}`);
    const initialConfig = directory.stored === null
      ? makeInitialConfig(options, urls)
      : reopenedConfig(directory.stored, options, urls);
    requireFree(portsOf(currentMembers(initialConfig.members, directory.storedMemberList)));
    await directory.write(initialConfig);
    const spares = sparesAt(options.spares ?? [], ports);
    for (const { id } of spares) await directory.createNodeDirectory(id);
    const cluster = new RunningCluster(options, initialConfig, directory, program, spares);
    try {
      await cluster.begin();
      return cluster;
    } catch (error) {
      await cluster.endAll("SIGKILL");
      await directory.undoWrite(initialConfig);
      const reason = error instanceof LaunchError ? error.reason : null;
      if (reason === "package-missing" && !hasFetched) {
        hasFetched = await fetchPackages().then(() => true, () => false);
        // If the download failed too, as without a network, the node's error is thrown, since it is
        // the more useful one.
        if (hasFetched) continue;
      }
      const mayRetry = options.port === 0 && choices < PORT_CHOICES_MAX && reason === "port-taken";
      if (!mayRetry) throw error;
    }
  }
}
