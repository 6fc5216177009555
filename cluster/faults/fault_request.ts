/**
 * Defines the faults that real processes support, and translates them to the body of a node's `PUT
 * /faults`.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { FaultWith } from "../../lib/faults/fault_table.ts";
import { isInGroup, isLinkFault } from "../../lib/faults/fault_traits.ts";
import { CLIENTS } from "../../lib/faults/faults.ts";
import type { LastingLinkFault } from "../../lib/node_api/faults.ts";
import { DISK_SLOW_MS_MAX } from "../../lib/node_api/limits.ts";
import { parseDistribution } from "../../lib/random/latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { FaultRequest } from "../../nodes/faults/fault_settings.ts";

type Untimed<F> = F extends unknown ? Omit<F, "atMs" | "forMs" | "downMs" | "agoMs"> : never;

export type NodeFault =
  | Untimed<
    FaultWith<{ simulatorOnly: null; group: "outage" | "health" | "clock" | "other" }>
  >
  /** `stop` is like `crash`, but the node completes its requests first. */
  | { readonly kind: "stop"; readonly node: NodeId }
  /**
   * This form of `disk-slow` adds `ms` to each access, as a real disk has no known latency that a
   * factor could multiply.
   */
  | { readonly kind: "disk-slow"; readonly node: NodeId; readonly ms: number };

/** A fault on real processes. A scenario's fault can be passed as it is; its times are ignored. */
export type ProcessFault = LastingLinkFault | NodeFault;

/**
 * Returns the faults that node `id` must inject, or null if there are none. Every node gets the
 * faults of all links, as the calling node decides the fate of each message. `disk` has the
 * latencies that the factor of `disk-slow` multiplies.
 */
export function requestFor(
  id: NodeId,
  faults: readonly ProcessFault[],
  disk?: Scenario["disk"],
): FaultRequest | null {
  const links = linksIn(faults).flatMap(betweenNodes);
  const own = diskUnder(faultsOf(id, faults), disk);
  if (links.length === 0 && own === null) return null;
  // All ids in the faults are declared as `strangers`, so that a node accepts them even if it has
  // not heard of a join yet, or has forgotten a node that left.
  const named = links.flatMap((link) =>
    link.kind === "partition" ? link.groups.flat() : [...link.from ?? [], ...link.to ?? []]
  );
  return { links, strangers: [...new Set(named)], ...own && { disk: own } };
}

export function faultsOf(id: NodeId, faults: readonly ProcessFault[]): NodeFault[] {
  return faults.filter((fault): fault is NodeFault => "node" in fault && fault.node === id);
}

/** Returns the link faults without their time fields, which a node would refuse. */
export function linksIn(faults: readonly ProcessFault[]): LastingLinkFault[] {
  return faults.filter(isLinkFault).map((fault) => {
    const { atMs: _at, forMs: _for, ...lasting } = { atMs: 0, forMs: 0, ...fault };
    return lasting;
  });
}

/**
 * Returns the part of a link fault that affects messages between nodes. The clients are removed
 * from it, as nodes do not know them.
 */
export function betweenNodes(fault: LastingLinkFault): LastingLinkFault[] {
  const nodes = (ends: readonly string[]) => ends.filter((end) => end !== CLIENTS);
  if (fault.kind === "partition") {
    const groups = fault.groups.map(nodes).filter((group) => group.length > 0);
    return groups.length < 2 ? [] : [{ ...fault, groups }];
  }
  const { from, to } = fault;
  const narrowed = { ...fault, ...from && { from: nodes(from) }, ...to && { to: nodes(to) } };
  return narrowed.from?.length === 0 || narrowed.to?.length === 0 ? [] : [narrowed];
}

/**
 * Combines a node's active faults into the disk settings of `PUT /faults`. Returns null if none
 * affects the disk.
 */
export function diskUnder(
  faults: readonly NodeFault[],
  { load, store }: Scenario["disk"] = { load: "0", store: "0" },
): NonNullable<FaultRequest["disk"]> | null {
  let slowness = 1;
  let extraMs = 0;
  let failing = 0;
  let full = false;
  const operations = new Set<"loads" | "stores" | "both">();
  for (const fault of faults) {
    if (!isInGroup(fault, "health")) continue;
    switch (fault.kind) {
      case "disk-slow":
        if ("ms" in fault) extraMs += fault.ms;
        else slowness *= fault.factor;
        break;
      case "disk-full":
        full = true;
        break;
      case "disk-failing":
        failing = Math.max(failing, fault.probability);
        operations.add(fault.operations);
        break;
      default:
        fault satisfies never;
    }
  }
  if (slowness === 1 && extraMs === 0 && failing === 0 && !full) return null;
  const accessMs = (parseDistribution(load).mean() + parseDistribution(store).mean()) / 2;
  const [only] = operations;
  return {
    // A factor becomes a fixed delay: the time that it would add to an average access of the
    // scenario's disk.
    slowMs: Math.min(DISK_SLOW_MS_MAX, Math.ceil((slowness - 1) * accessMs + extraMs)),
    failing,
    operations: operations.size === 1 && only !== undefined ? only : "both",
    full,
  };
}
