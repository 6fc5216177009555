/** Chooses the ports of a cluster's nodes and checks that they are free. */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { NODES_DEFAULT } from "../../nodes/config/cluster_config_file.ts";
import { freePorts, listenErrorOf, PORT_MAX } from "../../nodes/system/ports.ts";
import { LaunchError } from "./launch_error.ts";
import type { MemberList } from "./member_list.ts";

export const HOST = "127.0.0.1";
export const PORT_DEFAULT = 9_100;

interface WantedPorts {
  /**
   * The first node's port, or 0 for any free ports. If absent, a stored cluster uses its previous
   * ports.
   */
  readonly port?: number;
  readonly nodes?: number;
}

/**
 * Returns the ports of the initial members. Throws {@link ConfigError} if the requested port is not
 * allowed.
 */
export function portsFor(
  stored: InitialClusterConfig | null,
  { joined, leaving, gone }: MemberList,
  wanted: WantedPorts,
): number[] {
  const count = stored?.members.length ?? wanted.nodes ?? NODES_DEFAULT;
  if (wanted.port === undefined && stored !== null) return portsOf(stored.members);
  const port = wanted.port ?? PORT_DEFAULT;
  if (joined.length + leaving.length + gone.length > 0) {
    throw new ConfigError(
      "port must be left out, as the membership has changed since the cluster was created and the " +
        `nodes know each other by their addresses: current value is ${port}`,
    );
  }
  if (port === 0) return freePorts(HOST, count);
  const max = PORT_MAX + 1 - count;
  if (!Number.isInteger(port) || port < 1 || port > max) {
    throw new ConfigError(
      `port must be 0 (any free ports) or, for ${count} nodes, from 1 to ${max}: current value is ${port}`,
    );
  }
  return Array.from({ length: count }, (_, i) => port + i);
}

/**
 * Returns a member entry for each spare node, on free ports that differ from the ports in
 * `members`.
 */
export function sparesAt(ids: readonly NodeId[], members: readonly number[]): Member[] {
  const ports = freePorts(HOST, ids.length, members);
  return ids.map((id, i) => ({ id, url: `http://${HOST}:${ports[i]}`, weight: 1 }));
}

export function portsOf(members: readonly Pick<Member, "url">[]): number[] {
  return members.map(({ url }) => Number(new URL(url).port));
}

/** Throws a {@link LaunchError} that lists the ports on which no node can listen, if any. */
export function requireFree(ports: readonly number[]): void {
  const list = ports.map((port) => {
    const error = listenErrorOf(HOST, port);
    if (error === null) return "";
    const isTaken = error instanceof Deno.errors.AddrInUse;
    return `\n  port ${port} ${isTaken ? "is taken" : `cannot be used: ${error.message}`}`;
  }).join("");
  if (list === "") return;
  const first = ports[0];
  const last = ports.at(-1);
  const where = first === last ? `a node on port ${first}` : `nodes on ports ${first} to ${last}`;
  throw new LaunchError(
    "refused",
    `Cannot start ${where} of ${HOST}:${list}\n` +
      "Stop the programs that listen there, or choose another first port (0: any free ports)",
  );
}
