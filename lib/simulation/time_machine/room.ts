/** Makes a run long enough to show what an added request or fault does. */
import { legDelayMs, parseDistribution, parseLegs } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { DURATION_MS_MAX, endOf, type Fault } from "../../faults/faults.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";

const ROOM_MS_MIN = 50;
const DRAWS = 100;
/**
 * The round trips of the slowest operation: an update is two requests, and each may be forwarded
 * before it goes to the replicas.
 */
const ROUND_TRIPS = 4;

/**
 * Returns the scenario, lengthened if the added fault or operation would end near or after the
 * scenario's end. The result does not depend on the order of additions, so a link that lists them
 * opens the same run.
 */
export function withRoomFor(scenario: Scenario, added: Fault | ScriptedOperation): Scenario {
  const endMs = "atUs" in added ? added.atUs / 1_000 : effectEndMs(added);
  const durationMs = Math.min(DURATION_MS_MAX, Math.ceil(endMs + roomMs(scenario)));
  return durationMs > scenario.durationMs ? { ...scenario, durationMs } : scenario;
}

function effectEndMs(fault: Fault): number {
  // A fault that lasts until it is undone needs room only for its beginning.
  if (endOf(fault) >= DURATION_MS_MAX) return fault.atMs;
  return endOf(fault) + (fault.kind === "delay" ? Number(fault.latency) || 0 : 0);
}

/**
 * Returns the time that a run needs after an addition: about as long as a slow update takes with
 * the scenario's latencies, but at most two timeouts. With limited bandwidth it is always two
 * timeouts. It is never less than `ROOM_MS_MIN`.
 */
function roomMs({ network, disk, config }: Scenario): number {
  if (network.bytesPerSecond !== undefined) return Math.max(ROOM_MS_MIN, 2 * config.timeoutMs);
  const random = SeededRandom.from("room");
  const slowest = (draw: () => number) => Math.max(...Array.from({ length: DRAWS }, draw));
  const legs = parseLegs(network.latency);
  const hops = (["W", "A", "R", "S"] as const)
    .map((leg) => slowest(() => legDelayMs(legs.far ?? legs, leg, random, true)));
  const others = [network.clients, disk.load, disk.store].map(parseDistribution)
    .reduce((sum, latency) => sum + slowest(() => latency.sample(random)), 0);
  const updateMs = ROUND_TRIPS *
    (2 * Math.max(...hops, new ZoneLatency(network.zones).farthestMs) + others);
  return Math.max(ROOM_MS_MIN, Math.min(updateMs, 2 * config.timeoutMs));
}
