/**
 * Chooses a range's owners when nodes have zones (SOSP 2007, section 4.6).
 *
 * The owners are chosen in rounds: the nearest node of each zone, clockwise from the range, then
 * the second nearest of each zone, and so on. With N = 5, three zones with enough nodes thus get 2,
 * 2 and 1 owners. A ring without a `zoneRule` has only the first round, and then takes the nearest
 * nodes of any zone, which can give 3, 1 and 1. Up to N = 3, both rules choose the same owners.
 */
import type { NodeId } from "../types/ids.ts";
import type { ZoneRule } from "./ring_state.ts";

/**
 * Returns the `n` owners among `nodes`, or all nodes if there are fewer. `nodes` must be distinct
 * and in clockwise order, and the result keeps that order.
 */
export function ownersAmong(
  nodes: readonly NodeId[],
  n: number,
  zones: ReadonlyMap<NodeId, string | undefined>,
  rule: ZoneRule | undefined,
): NodeId[] {
  const seen = new Map<string | undefined, number>();
  const rounds = nodes.map((id) => {
    const round = seen.get(zones.get(id)) ?? 0;
    seen.set(zones.get(id), round + 1);
    return rule === "rounds" ? round : Math.min(round, 1);
  });
  const chosen = new Set<number>();
  for (let round = 0; chosen.size < Math.min(n, nodes.length); round++) {
    rounds.forEach((its, i) => {
      if (its === round && chosen.size < n) chosen.add(i);
    });
  }
  return nodes.filter((_, i) => chosen.has(i));
}
