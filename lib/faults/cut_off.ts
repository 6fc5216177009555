/** A partition that names one side only, so that it fits a cluster of any size. */
import { Fields } from "../config/fields.ts";
import type { RingMember } from "../dynamo/ring/ring_state.ts";

/**
 * The fault with `groups` in place of `cutOff`, which is a number of nodes, from the first, or a zone.
 * Any other fault is returned as it is.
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
