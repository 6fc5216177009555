/** The faults that processes can have, and the body of `PUT /faults` that follows from them. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { CLIENTS, isLinkFault, type MachineFault } from "../../lib/faults/faults.ts";
import type { LastingLinkFault } from "../../lib/node_api/faults.ts";
import { DISK_SLOW_MS_MAX } from "../../lib/node_api/limits.ts";
import { parseDistribution } from "../../lib/random/latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { FaultRequest } from "../../nodes/faults/fault_settings.ts";
import type { UnsupportedKind } from "./support.ts";

type Untimed<F> = F extends unknown ? Omit<F, "atMs" | "forMs" | "downMs" | "agoMs"> : never;

export type NodeFault =
  | Untimed<Exclude<MachineFault, { kind: UnsupportedKind }>>
  /** Like `crash`, but the node completes its requests first. */
  | { readonly kind: "stop"; readonly node: NodeId }
  /** Each access takes `ms` longer. A real disk has no known latency that a factor could multiply. */
  | { readonly kind: "disk-slow"; readonly node: NodeId; readonly ms: number };

/** A scenario's fault. Its times are not needed, and are ignored. */
export type ProcessFault = LastingLinkFault | NodeFault;

/**
 * What node `id` must inject; null: nothing. Every node gets the faults of all links, as each message is
 * judged by the node that calls. `disk` has the latencies that the factor of `disk-slow` multiplies.
 */
export function requestFor(
  id: NodeId,
  faults: readonly ProcessFault[],
  disk?: Scenario["disk"],
): FaultRequest | null {
  const links = linksIn(faults).flatMap(betweenNodes);
  const own = diskUnder(faultsOf(id, faults), disk);
  if (links.length === 0 && own === null) return null;
  // A node may not know yet which nodes have joined, or no longer know which have left.
  const named = links.flatMap((link) =>
    link.kind === "partition" ? link.groups.flat() : [...link.from ?? [], ...link.to ?? []]
  );
  return { links, strangers: [...new Set(named)], ...own && { disk: own } };
}

export function faultsOf(id: NodeId, faults: readonly ProcessFault[]): NodeFault[] {
  return faults.filter((fault): fault is NodeFault => "node" in fault && fault.node === id);
}

/** The link faults without their times, which a node refuses. */
export function linksIn(faults: readonly ProcessFault[]): LastingLinkFault[] {
  return faults.filter(isLinkFault).map((fault) => {
    const { atMs: _at, forMs: _for, ...lasting } = { atMs: 0, forMs: 0, ...fault };
    return lasting;
  });
}

/** The part of the fault that affects messages between nodes, which do not know the clients. */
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

/** The disk faults that follow from all faults of a node; null: none. */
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
    if ("ms" in fault) extraMs += fault.ms;
    else if (fault.kind === "disk-slow") slowness *= fault.factor;
    else if (fault.kind === "disk-full") full = true;
    else if (fault.kind === "disk-failing") {
      failing = Math.max(failing, fault.probability);
      operations.add(fault.operations);
    }
  }
  if (slowness === 1 && extraMs === 0 && failing === 0 && !full) return null;
  const accessMs = (parseDistribution(load).mean() + parseDistribution(store).mean()) / 2;
  const [only] = operations;
  return {
    // The real disk gets the time that the factor would add to the scenario's disk.
    slowMs: Math.min(DISK_SLOW_MS_MAX, Math.ceil((slowness - 1) * accessMs + extraMs)),
    failing,
    operations: operations.size === 1 && only !== undefined ? only : "both",
    full,
  };
}
