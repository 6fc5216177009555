/** Tells why a simulated cluster is not yet serving, or has not yet settled. */
import { divergentKeys, hintsHeld } from "../simulation/healing.ts";
import { hasRequests, unsettled } from "../simulation/unfinished.ts";
import { latestStatus } from "../simulation/world/membership_orders.ts";
import { activeReplicasOf } from "../simulation/world/running.ts";
import type { Task } from "../simulation/world/tasks.ts";
import type { LiveRun } from "./live_run.ts";

export const IN_DOUBT = "ranges are in doubt";

/** Returns the members' ids. If all nodes are down, returns each that has run and has not left. */
export function membersOf({ world }: LiveRun): string[] {
  const isAnyUp = world.machines.some(({ isUp }) => isUp);
  return world.machines.filter(({ id, boot, isGone }) =>
    boot > 0 && (isAnyUp ? latestStatus(world, id) === "member" : !isGone)
  ).map(({ id }) => id);
}

/**
 * Returns why the cluster has not settled, or undefined if it has. `underWay` holds the messages
 * that were in flight when the faults ended, since a late message can still change a replica.
 */
export function whyUnsettled(live: LiveRun, underWay: ReadonlySet<Task>): string | undefined {
  const { world, run } = live;
  if (world.waiting.some((task) => underWay.has(task))) return "delayed messages are under way";
  const withLostRanges = world.machines.find(({ replica }) => replica?.lostRanges.length);
  if (withLostRanges !== undefined) {
    return `ranges of ${withLostRanges.id} are lost with all their owners' disks`;
  }
  const [key] = divergentKeys(world, run.driver.keys);
  const { antiEntropyIntervalMs, hintedHandoff } = live.scenario.config;
  const noRepair = antiEntropyIntervalMs === 0 ? ", and antiEntropyIntervalMs is 0" : "";
  if (key !== undefined) return `the replicas of '${key}' differ${noRepair}`;
  if (hasRequests(world)) return "requests are in flight";
  const [held] = hintsHeld(world);
  const noHandoff = hintedHandoff ? "" : ", and hintedHandoff is off";
  if (held !== undefined) return `${held.node} holds hints for ${held.target}${noHandoff}`;
  const unready = whyNotServing(live);
  if (unready !== undefined) return unready;
  const states = activeReplicasOf(world.machines).map(({ recovery }) => recovery);
  const isCopied = states.every(({ status, ranges }) => status === "settled" && ranges === 0);
  return isCopied && states.some(({ doubtful }) => doubtful) ? IN_DOUBT : unsettled(world)[0];
}

/** Returns why one of `ids` (default: all members) cannot serve yet, or undefined if all can. */
export function whyNotServing(live: LiveRun, ids?: readonly string[]): string | undefined {
  const replicaOf = (node: string) => live.world.machine(live.world.indexOf(node)).replica;
  const members = membersOf(live);
  const running = members.filter((peer) => replicaOf(peer) !== null);
  for (const id of ids ?? members) {
    const replica = replicaOf(id);
    if (replica?.isReady !== true) return `${id} is not ready`;
    const unheard = running.find((peer) => replica.withholdsFrom(peer));
    if (unheard !== undefined) return `${id} has not heard from ${unheard} since its start`;
    const observer = running.find((peer) => replicaOf(peer)?.suspects(id));
    if (observer !== undefined) return `${observer} believes that ${id} is down`;
  }
  return undefined;
}
