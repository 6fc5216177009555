/** The splits among a cluster's faults: cuts between some nodes and all others, in both directions. */
import type { FaultOrder } from "../api.ts";

export function isSplit({ kind, peer, direction = "both" }: FaultOrder): boolean {
  return kind === "cut" && peer === undefined && direction === "both";
}

/** The nodes at the order's own end of a link. */
export function ownSide({ node, side = [] }: FaultOrder): string[] {
  return [...new Set([node, ...side])];
}

/** The groups of nodes that reach each other, the uncut ones first; none while the network is whole. */
export function sidesOf(faults: readonly FaultOrder[], ids: readonly string[]): string[][] {
  const cuts = faults.filter(isSplit).map(ownSide);
  const sides = Map.groupBy(ids, (id) => cuts.map((side) => Number(side.includes(id))).join());
  return sides.size < 2 ? [] : [...sides].toSorted().map(([, side]) => side);
}
