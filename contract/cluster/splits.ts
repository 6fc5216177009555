/**
 * True if the fault is a network split: a cut between some nodes and all others, in both
 * directions.
 */
import type { FaultOrder } from "../api.ts";

export function isSplit({ kind, peer, direction = "both" }: FaultOrder): boolean {
  return kind === "cut" && peer === undefined && direction === "both";
}

/** Returns the nodes at the near end of a link fault: `node`, and the nodes on its side. */
export function ownSide({ node, side = [] }: FaultOrder): string[] {
  return [...new Set([node, ...side])];
}

/**
 * Returns the groups of nodes that can reach each other, the nodes outside any cut first. Empty
 * without a split.
 */
export function sidesOf(faults: readonly FaultOrder[], ids: readonly string[]): string[][] {
  const cuts = faults.filter(isSplit).map(ownSide);
  const sides = Map.groupBy(ids, (id) => cuts.map((side) => side.includes(id) ? 1 : 0).join());
  return sides.size < 2 ? [] : [...sides].toSorted().map(([, side]) => side);
}
