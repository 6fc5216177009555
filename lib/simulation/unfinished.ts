/** The work that a simulated cluster still has to do. A run ends only when there is none. */
import type { Replica } from "../dynamo/replica.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { Life } from "../dynamo/types/life.ts";
import { clocksMs } from "../faults/faults.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { activeReplicasOf } from "./world/running.ts";
import type { World } from "./world/world.ts";

/** Comparing the lives of all pairs of nodes is skipped in larger clusters. */
const COMPARED_NODES_MAX = 64;
/** More than a round of reaping takes. */
const ROUND_TIMEOUTS = 12;

/** Whether a permanently removed machine is still a member. Then its ranges cannot move. */
export function hasLostMember({ machines }: World): boolean {
  return machines.some(({ id, isGone }) =>
    isGone && machines.some(({ replica }) => replica?.membership.isActive(id) === true)
  );
}

/** The unfinished membership changes and transfers; empty if everything is complete. */
export function unsettled(world: World): string[] {
  const replicas = activeReplicasOf(world.machines);
  const version = replicas[0]?.membership.version;
  const restless = replicas.flatMap(({ self: id, membership, ring, isAtRest, recovery }) =>
    recovery.status !== "settled"
      ? [`${id} is ${recovery.status} and waits for ${recovery.waitingFor.join(", ")}`]
      : ring.steps.length > 0
      ? [`${id} has ${ring.steps.length} ranges that must still move`]
      : membership.version !== version
      ? [`${id} has another membership than ${replicas[0]?.self}`]
      : isAtRest
      ? []
      : [`${id} has unfinished transfers or orphaned copies`]
  );
  const all = [...restless, ...unknownLives(replicas)];
  return world.orders.isIdle ? all : ["a membership change is not committed or refused", ...all];
}

/**
 * Whether a period leaves enough of the time to heal in, also if wrong clocks prolong it. With `node`, it is
 * a timer of that node, which is late only if its own clock is set back.
 */
export function hasTimeFor(periodMs: number, scenario: Scenario, node?: string): boolean {
  const faults = scenario.faults.filter((each) =>
    node === undefined ||
    ("node" in each && each.node === node && !(each.kind === "clock-jump" && each.byMs > 0))
  );
  return periodMs + clocksMs(faults) <= scenario.convergeWithinMs / 2;
}

/** Whether anti-entropy makes the owners equal without reads. */
export function healsItself({ config }: Scenario): boolean {
  return config.antiEntropyIntervalMs > 0 && config.gossipIntervalMs > 0;
}

/**
 * Whether all tombstones must go before the run ends. Only after that can a resurrected key be
 * detected. A run does not wait for a grace time that takes most of its limit, nor for a member that
 * is dead and was not removed.
 */
export function mustReap(world: World, scenario: Scenario): boolean {
  const { reapIntervalMs, tombstoneGraceMs } = scenario.config;
  return reapIntervalMs > 0 && healsItself(scenario) && !hasLostMember(world) &&
    hasTimeFor(tombstoneGraceMs, scenario);
}

/**
 * What keeps members from rest. Gossip, comparisons and scrubs never end, so some work is always under
 * way. It counts only if it is the same as `earlier`, several timeouts ago.
 */
export function unrest(world: World, scenario: Scenario, earlier: readonly string[][]): string[] {
  const { antiEntropyIntervalMs: treesMs, reapIntervalMs, tombstoneGraceMs, timeoutMs } =
    scenario.config;
  const canReap = hasTimeFor(
    tombstoneGraceMs + reapIntervalMs + ROUND_TIMEOUTS * timeoutMs,
    scenario,
  );
  return activeReplicasOf(world.machines).flatMap(({ self, trees, isReaping, workUnderWay }) => {
    const isUnsure = treesMs > 0 && !trees.isSure && hasTimeFor(treesMs, scenario, self);
    const stuck = workUnderWay
      .filter((work) =>
        earlier[world.indexOf(self)]?.includes(work) && hasTimeFor(timeoutMs, scenario, self)
      );
    if (isReaping && canReap) stuck.push("a round of reaping");
    return isUnsure
      ? `${self} is not sure of its trees`
      : stuck.map((work) => `${self} still has ${work}`);
  });
}

/** Nodes whose current life is unknown to others; those could not recognise an older copy of its disk. */
function unknownLives(replicas: readonly Replica[]): string[] {
  if (replicas.length > COMPARED_NODES_MAX) return [];
  return replicas.flatMap(({ self: id, life }) =>
    replicas.filter((other) => other.self !== id && !knows(other.remembers(id), life, other.config))
      .map((other) => `${other.self} does not know the current life of ${id}`)
  );
}

/** Whether the life is known. Without gossip, nodes do not learn of first starts. */
function knows(remembered: Life | null, life: Life, { gossipIntervalMs }: ClusterConfig): boolean {
  if (remembered === null) return gossipIntervalMs === 0;
  return remembered.bootNumber === life.bootNumber;
}

/** Whether requests are open. A clock that was set back can delay their timeouts. */
export function hasRequests(world: World): boolean {
  return world.machines.some(({ replica }) => (replica?.requestsInFlight ?? 0) > 0);
}

/** Whether a process that was slow has events left to handle, such as the end of a store. */
export function hasBacklog({ waiting }: World): boolean {
  return waiting.some(({ kind }) => kind === "arrival");
}

export function isBusy(world: World): boolean {
  return world.machines.some(({ replica }) => (replica?.conversationsOpen ?? 0) > 0);
}
