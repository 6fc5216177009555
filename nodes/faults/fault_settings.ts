/**
 * The faults that a node injects, as `PUT /faults` accepts them. They are faults of real networks
 * and disks that killing or pausing a process cannot produce.
 *
 * A message is a call to a peer or its answer. `drop`, `duplicate` and `latency` apply to the
 * messages of calls that this node makes. A partition cuts the node off from other nodes: it loses
 * this node's calls to them (`out`), their calls to this node (`in`), or `both`. Neither end is
 * told that a message was lost. `links` are faults of single links, written as in a scenario
 * (`link_faults.ts`). `partition` and `links` may name members and the nodes listed in `strangers`,
 * for example a node that joins later.
 *
 * `bytesPerSecond` applies to all that this node sends. Its calls to a peer and its answers to that
 * peer share one link, so only the sender can make them wait for each other.
 */
import { ScenarioError } from "../../lib/config/fields.ts";
import { ConfigError, requireOneOf } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeApi, Shape } from "../../lib/node_api/routes.ts";
import { parseLegs, SpecError } from "../../lib/random/latency.ts";
import { readLinkFaults } from "./link_faults.ts";

export type FaultSettings = Omit<Shape<"Faults">, "injected">;

/** The body of `PUT /faults`. A field that is left out means no such fault. */
export type FaultRequest = NodeApi["PUT /faults"]["body"];

export const NO_FAULTS: FaultSettings = {
  latency: null,
  drop: 0,
  duplicate: 0,
  partition: null,
  disk: { slowMs: 0, failing: 0, operations: "both", full: false },
  links: [],
};

/**
 * Fills in the defaults, and checks what the request's schema cannot: the names of nodes, the
 * latency and the link faults. `linkEnds` are the members that `links` may name: this node and its
 * peers. Throws a {@link ConfigError} that names the field, its value and what is allowed.
 */
export function readFaults(
  request: Shape<"FaultRequest">,
  peers: readonly NodeId[],
  linkEnds: readonly NodeId[] = peers,
): FaultSettings {
  const { latency = null, drop = 0, duplicate = 0, partition = null, strangers = [] } = request;
  const { slowMs = 0, failing = 0, operations = "both", full = false } = request.disk ?? {};
  const nodes = [...new Set(partition?.nodes)];
  for (const node of nodes) requireOneOf("partition.nodes", node, [...peers, ...strangers]);
  try {
    return {
      latency: latency === null ? null : parseLegs(latency).spec,
      drop,
      duplicate,
      partition: partition && { nodes, direction: partition.direction ?? "both" },
      disk: { slowMs, failing, operations, full },
      links: readLinkFaults(request.links ?? [], [...linkEnds, ...strangers]),
      ...request.bytesPerSecond !== undefined && { bytesPerSecond: request.bytesPerSecond },
    };
  } catch (error) {
    if (error instanceof SpecError) throw new ConfigError(`latency: ${error.message}`);
    throw error instanceof ScenarioError ? new ConfigError(error.message) : error;
  }
}
