/**
 * Finds the work that a simulated cluster still has to do. A run goes on until no work is left, or
 * until its time to converge is over.
 */
import type { Replica } from "../dynamo/replica.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import { KNOBS } from "../dynamo/types/knobs.ts";
import type { Life } from "../dynamo/types/life.ts";
import { clocksMs } from "../faults/fault_traits.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { activeReplicasOf } from "./world/running.ts";
import type { World } from "./world/world.ts";

/**
 * The largest cluster in which every node is checked for knowing every other node's life. That
 * check is quadratic.
 */
const COMPARED_NODES_MAX = 64;
/** An upper bound on the duration of a round of reaping, in request timeouts. */
const ROUND_TIMEOUTS = 12;

/**
 * Describes the unfinished recoveries, membership changes and transfers. Returns nothing if all are
 * finished.
 */
export function unsettled(world: World): string[] {
  const replicas = activeReplicasOf(world.machines);
  const version = replicas[0]?.membership.version;
  // If every disk that knew the era is lost, the members rightly keep asking each other for it.
  const isEraLost = replicas.every(({ self }) => {
    const { disk, boot } = world.machine(world.indexOf(self));
    return boot > 1 && disk.document?.blank === true;
  });
  const unfinished = replicas.flatMap(({ self: id, membership, ring, isAtRest, recovery }) => {
    if (recovery.status !== "settled") {
      return [`${id} is ${recovery.status} and waits for ${recovery.waitingFor.join(", ")}`];
    }
    if (ring.steps.length > 0) {
      return [`${id} has ${ring.steps.length} ranges that must still move`];
    }
    if (membership.version !== version) {
      return [`${id} has another membership than ${replicas[0]?.self}`];
    }
    return isAtRest || isEraLost ? [] : [`${id} has unfinished transfers or orphaned copies`];
  });
  const all = [...unfinished, ...unknownLives(replicas)];
  return world.orders.isIdle ? all : ["a membership change is not committed or refused", ...all];
}

/**
 * True if `periodMs` fits into half of the time to converge, even if wrong clocks prolong it. If
 * `node` is given, the period is a timer of that node, which is late only if that node's clock is
 * set back.
 */
export function hasTimeFor(periodMs: number, scenario: Scenario, node?: string): boolean {
  const faults = scenario.faults.filter((each) =>
    node === undefined ||
    ("node" in each && each.node === node && !(each.kind === "clock-jump" && each.byMs > 0))
  );
  return periodMs + clocksMs(faults) <= scenario.convergeWithinMs / 2;
}

/** True if anti-entropy and gossip are on, so that the owners become equal without reads. */
export function healsItself({ config }: Scenario): boolean {
  return config.antiEntropyIntervalMs > 0 && config.gossipIntervalMs > 0;
}

/**
 * True if all tombstones must be reaped before the run ends. Only after reaping can a resurrected
 * key be detected. A run does not wait for a grace time that takes most of its time limit, nor if
 * clocks have jumped so far that reaping waits for their correction, which never comes.
 */
export function mustReap(scenario: Scenario): boolean {
  const { reapIntervalMs, tombstoneGraceMs } = scenario.config;
  const { clockOffsetMsMax } = { ...KNOBS, ...scenario.knobs };
  const jumps = scenario.faults.filter(({ kind }) => kind === "clock-jump");
  return reapIntervalMs > 0 && healsItself(scenario) && clocksMs(jumps) <= clockOffsetMsMax &&
    hasTimeFor(tombstoneGraceMs, scenario);
}

/**
 * Describes the work on which members are stuck. Gossip, comparisons and scrubs never end, so some
 * work is always in progress. Work is stuck only if it is also listed in `earlier`, which was
 * sampled several timeouts ago.
 */
export function stuckWork(
  world: World,
  scenario: Scenario,
  earlier: readonly string[][],
): string[] {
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

/**
 * Describes each pair of nodes in which one does not know the other's current life, and so could
 * not recognise an older copy of its disk.
 */
function unknownLives(replicas: readonly Replica[]): string[] {
  if (replicas.length > COMPARED_NODES_MAX) return [];
  return replicas.flatMap(({ self: id, life }) =>
    replicas.filter((other) => other.self !== id && !knows(other.remembers(id), life, other.config))
      .map((other) => `${other.self} does not know the current life of ${id}`)
  );
}

/**
 * True if the life that a peer remembers for a node is that node's current `life`. Without gossip,
 * a peer that remembers nothing passes too, because it need not learn of a first start.
 */
function knows(remembered: Life | null, life: Life, { gossipIntervalMs }: ClusterConfig): boolean {
  if (remembered === null) return gossipIntervalMs === 0;
  return remembered.bootNumber === life.bootNumber;
}

/**
 * True if any node has a request in flight. A clock that was set back can delay a request's
 * timeout.
 */
export function hasRequests(world: World): boolean {
  return world.machines.some(({ replica }) => (replica?.requestsInFlight ?? 0) > 0);
}

/** True if a process that was slow has events left to handle, such as the end of a store. */
export function hasBacklog({ waiting }: World): boolean {
  return waiting.some(({ kind }) => kind === "arrival");
}

export function isBusy(world: World): boolean {
  return world.machines.some(({ replica }) => (replica?.conversationsOpen ?? 0) > 0);
}
