/**
 * Tells since when a simulated cluster has been left in peace. A *disturbance* is the beginning or
 * end of a fault, a process that starts or stops, or a message or disk access that is not prompt
 * (`lib/health/time_bounds.ts`). So a fault disturbs for as long as its delayed messages travel.
 */
import { REST_MS } from "../../dynamo/replica.ts";
import type { Knobs } from "../../dynamo/types/knobs.ts";
import { isInGroup } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { meanDelayMsMax } from "../../health/time_bounds.ts";
import { MESSAGE_LEGS, parseDistribution, parseLegs } from "../../random/latency.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { inEmptyRestore } from "../world/membership_orders.ts";
import { activeReplicasOf } from "../world/running.ts";
import type { World } from "../world/world.ts";

/**
 * - `calm`: no fault is active, and every member runs.
 * - `outage`: some members are dead or frozen, and there is no other fault.
 * - `disturbed`: any other state.
 */
export type Weather = "calm" | "outage" | "disturbed";

/**
 * In a restore of all nodes, the nodes agree within this many ticks of their recovery after the
 * last has started. Each then resumes its gossip within `REST_MS`, and is silent until it does.
 */
const RESTORE_TICKS = 4;

/** Returns the cluster's state, which has lasted since `world.disturbedUntil`. */
export function weatherOf(world: World): Weather {
  const active = [...world.faults.active.values()];
  const isDisturbed = world.now < world.disturbedUntil || world.isOrdered || !world.orders.isIdle;
  if (isDisturbed || !active.every(isOutage)) return "disturbed";
  // A restore that cannot end is a fault that lasts until the operator cancels the restore.
  if (inEmptyRestore(world).length > 0) return "disturbed";
  const members = activeReplicasOf(world.machines);
  const hasDeadMember = world.machines.some(({ id, isUp }) =>
    !isUp && members.some(({ membership }) => membership.isActive(id))
  );
  return active.length > 0 || hasDeadMember ? "outage" : "calm";
}

/** Returns when the present calm began, if both nodes count as members everywhere. */
export function calmBetween(world: World, node: string, peer: string): number | undefined {
  if (weatherOf(world) !== "calm") return undefined;
  const areMembers = activeReplicasOf(world.machines)
    .every(({ membership }) => membership.isActive(node) && membership.isActive(peer));
  return areMembers ? world.disturbedUntil : undefined;
}

/**
 * Notes that the fault begins or ends. Its aftermath is added to any that has not passed yet, since
 * a clock that is set back twice is late by the sum.
 */
export function disturbBy(world: World, fault: Fault): void {
  world.disturb(Math.max(world.now, world.disturbedUntil) + aftermathUs(fault, world.knobs));
}

/** Returns how long the fault disturbs after its beginning and after its end, in µs. */
function aftermathUs(fault: Fault, { recoveryTickMs }: Knobs): number {
  // A node's deadlines are times of its clock, so setting the clock back makes them late by as
  // much.
  if (isInGroup(fault, "clock")) return usOf(Math.abs(fault.byMs));
  const isRestoreOfAll = fault.kind === "restore" && fault.name !== undefined;
  return isRestoreOfAll ? usOf(RESTORE_TICKS * recoveryTickMs + REST_MS) : 0;
}

function isOutage(fault: Fault): boolean {
  return fault.kind === "pause" || (isInGroup(fault, "outage") && "downMs" in fault);
}

/**
 * Returns why the scenario's messages or disk accesses need not be prompt, or null if they are
 * prompt on average and never queue.
 */
export function whyNotPrompt({ config, network, disk, capacity }: Scenario): string | null {
  if (capacity !== undefined) return "the nodes have a capacity, so messages may queue";
  if (network.bytesPerSecond !== undefined) {
    return "the links have a bandwidth, so messages may queue";
  }
  const near = parseLegs(network.latency);
  const delaysMs = [
    ...[near, near.far ?? near].flatMap((legs) =>
      MESSAGE_LEGS.map((leg) => legs[leg].mean() + legs.remoteMs)
    ),
    ...new ZoneLatency(network.zones).all.map((latency) => latency.mean()),
    ...[disk.load, disk.store].map((spec) => parseDistribution(spec).mean()),
  ];
  const limitMs = meanDelayMsMax(config);
  if (Math.max(...delaysMs) <= limitMs) return null;
  return `messages or disk accesses take more than ${limitMs} ms on average`;
}
