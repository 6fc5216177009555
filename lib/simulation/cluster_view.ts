/**
 * Lets a simulated operator do what `admin` does: view the cluster's health, accept a loss, and
 * order a repair.
 */
import {
  type ClusterView,
  type MemberReport,
  rangeViewsOf,
  shortfallWithout,
} from "../health/health.ts";
import { isHealthy } from "../health/findings.ts";
import { isLossPossible, lossesOf, startsOf } from "../health/losses.ts";
import type { Replica } from "../dynamo/replica.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import type { Machine } from "./world/machine.ts";
import { activeReplicasOf } from "./world/running.ts";
import type { World } from "./world/world.ts";

/**
 * Returns the cluster as `admin` would see it. Returns null while no member runs, or the running
 * members do not agree on the ring.
 */
export function clusterViewOf(world: World): ClusterView | null {
  const running = activeReplicasOf(world.machines);
  const [first] = running;
  if (first === undefined || running.some(({ ring }) => ring.version !== first.ring.version)) {
    return null;
  }
  return viewAt(world, first);
}

/**
 * Returns a view of the cluster that uses the ring and the list of members known to this replica.
 */
export function viewAt(world: World, { ring, membership }: Replica): ClusterView {
  const ranges = rangeViewsOf(ring);
  const members = world.machines.filter(({ id }) => membership.isActive(id));
  return { ranges, members: new Map(members.map((each) => [each.id, reportOf(each)])) };
}

function reportOf({ id, replica, disk, boot, listeningBoot }: Machine): MemberReport | null {
  if (replica === null || listeningBoot !== boot) return null;
  const { isReady, diskSuspicion, recovery } = replica;
  return {
    ready: isReady && diskSuspicion === null,
    dataId: disk.dataId,
    memberStatus: replica.membership.memberStatus(id),
    recovery,
    refusesCopies: disk.refusesNewKeys,
    peers: replica.stats().peers,
  };
}

/** The answers that `admin status` and `admin safe-to-stop` would have given at one time. */
export interface Verdict {
  readonly at: number;
  readonly isHealthy: boolean;
  /**
   * The member that was asked about, if all ranges keep their quorums without it; otherwise null.
   * The real command is stricter, so the checker sees every stop that the command would allow.
   */
  readonly safeToStop: NodeId | null;
  readonly running: readonly NodeId[];
  /**
   * The highest era that was ever on a disk, or that a running node knows. A node whose disk is
   * full can know an era that it has not saved.
   */
  readonly era: number;
}

/**
 * Returns the operator's verdict on the cluster as it is, or null if there is no view of the
 * cluster. `turn` selects the member for which "safe to stop" is asked.
 */
export function verdictOn(world: World, turn: number, eraPeak: number): Verdict | null {
  const view = clusterViewOf(world);
  if (view === null) return null;
  const members = [...view.members.keys()];
  const id = members[turn % members.length] as NodeId;
  return {
    at: world.now,
    isHealthy: isHealthy(view, world.initialConfig),
    safeToStop: shortfallWithout(id, view, world.initialConfig.config) === null ? id : null,
    running: members.filter((each) => view.members.get(each) !== null),
    era: Math.max(eraPeak, ...world.machines.map(({ replica }) => replica?.membership.era ?? 0)),
  };
}

/**
 * Does what `admin accept-loss` does. Returns false if no loss is possible, or if there is no view
 * of the cluster.
 */
export function acceptLoss(world: World): boolean {
  const owners = world.machines.filter(({ replica }) => {
    const { neverComplete, doubtful } = replica?.recovery ?? {};
    return neverComplete !== undefined || doubtful !== undefined;
  });
  const view = owners.length === 0 ? null : clusterViewOf(world);
  const losses = view && lossesOf(view);
  if (losses === null || !isLossPossible(losses)) return false;
  world.driver.witness?.lossAccepted?.(world.now);
  for (const { index: node, boot } of owners) {
    for (const ranges of [startsOf(losses), []]) {
      const request = { method: "loss.accept", ranges } as const;
      const event = { kind: "admin", id: world.router.nextId(), request } as const;
      const route = { kind: "discarded" } as const;
      world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
    }
  }
  return true;
}

/**
 * Does what `admin repair` does at one node. Returns false if the node is down or keeps no Merkle
 * trees.
 */
export function orderRepair(world: World, id: NodeId): boolean {
  const { index: node, boot, replica } = world.machine(world.indexOf(id));
  if (replica === null || replica.config.antiEntropyIntervalMs === 0) return false;
  const request = { method: "anti-entropy", exchange: {} } as const;
  const event = { kind: "admin", id: world.router.nextId(), request } as const;
  const route = { kind: "repair", at: world.now } as const;
  world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
  return true;
}
