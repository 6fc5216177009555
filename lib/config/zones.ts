/** Reads `network.zones`, and checks that it has a latency for every link of the scenario. */
import type { RingMember } from "../dynamo/ring/ring_state.ts";
import { ZoneLatency, type ZoneSpecs } from "../random/zone_latency.ts";
import { type Fields, ID, ID_RULE, ScenarioError } from "./fields.ts";

export function readZones(network: Fields): ZoneSpecs | undefined {
  network.refuseFile("zones");
  if (network.has("zonesAre")) network.fail("zonesAre", "left out unless zones names a file");
  if (!network.has("zones")) return undefined;
  const senders = network.object("zones");
  const specs = Object.fromEntries(
    senders.names().map((from) => {
      const row = senders.object(from);
      return [from, Object.fromEntries(row.names().map((to) => [to, row.latency(to)]))];
    }),
  );
  const names = zoneNames(specs);
  if (names.length > 0 && names.every((name) => ID.test(name))) return specs;
  return network.fail("zones", `like {"eu": {"us": "40"}}, with names of ${ID_RULE}`);
}

/** Returns the names of all zones in the specs, in the order of their first mention. */
export function zoneNames(specs: ZoneSpecs): string[] {
  return [...new Set(Object.entries(specs).flatMap(([from, row]) => [from, ...Object.keys(row)]))];
}

/**
 * Returns the latencies between only those zones that have nodes or clients. Throws {@link
 * ScenarioError} if one of those zones, or a pair of them, is missing from `specs`.
 */
export function zonesInUse(
  specs: ZoneSpecs,
  lists: Readonly<Record<"nodes" | "spares", readonly RingMember[]>>,
  clientZone: string | undefined,
): ZoneSpecs {
  const names = zoneNames(specs);
  const used = new Set<string>();
  const use = (field: string, zone: string | undefined): void => {
    if (zone !== undefined && names.includes(zone)) used.add(zone);
    else throw new ScenarioError(field, `a zone of network.zones (${names.join(", ")})`, zone);
  };
  for (const [list, nodes] of Object.entries(lists)) {
    nodes.forEach(({ zone }, i) => use(`${list}[${i}].zone`, zone));
  }
  if (clientZone !== undefined) use("workload.zone", clientZone);
  const latency = new ZoneLatency(specs);
  return Object.fromEntries([...used].map((from) => {
    const lacking = [...used].find((to) => to !== from && latency.between(from, to) === undefined);
    if (lacking !== undefined) {
      const allowed = "a latency, as both zones are in use";
      throw new ScenarioError(`network.zones.${from}.${lacking}`, allowed, undefined);
    }
    const row = Object.entries(specs[from] ?? {}).filter(([to]) => used.has(to));
    return [from, Object.fromEntries(row)];
  }));
}
