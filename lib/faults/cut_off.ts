/**
 * Reads a partition that names only the side that is cut off, so that it fits a cluster of any
 * size.
 */
import { Fields } from "../config/fields.ts";
import type { RingMember } from "../dynamo/ring/ring_state.ts";

/**
 * Returns the fault's fields with `cutOff` expanded to `groups`. `cutOff` is either a zone, or a
 * number of nodes counted from the first. Any other fault is returned unchanged.
 */
export function withGroups(
  fault: Fields,
  nodes: readonly RingMember[],
  spares: readonly RingMember[],
): Fields {
  if (fault.raw("kind") !== "partition" || !fault.has("cutOff")) return fault;
  if (fault.has("groups")) fault.fail("cutOff", "left out, as groups is given too");
  const cutOff = fault.raw("cutOff");
  const zones = [...new Set(nodes.flatMap(({ zone }) => zone ?? []))];
  const isZone = typeof cutOff === "string" && zones.length > 1;
  if (isZone) fault.oneOf("cutOff", zones);
  else fault.integer("cutOff", 1, nodes.length - 1);
  const sides = Map.groupBy(
    [...nodes, ...spares],
    ({ zone }, i) => isZone ? zone === cutOff : i < Number(cutOff),
  );
  const groups = [true, false].map((side) => sides.get(side)?.map(({ id }) => id));
  const given = Object.fromEntries(fault.names().map((name) => [name, fault.raw(name)]));
  delete given.cutOff;
  return new Fields(fault.path, { ...given, groups });
}
