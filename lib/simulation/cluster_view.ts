/** What `admin` would see of a simulated cluster, and how its operator accepts a loss. */
import { type ClusterView, lossOf, type MemberReport } from "../dynamo/health.ts";
import type { Machine } from "./world/machine.ts";
import type { World } from "./world/world.ts";

/** Null while no member runs, or the running ones do not agree on the ring. */
export function clusterViewOf(world: World): ClusterView | null {
  const running = world.machines.flatMap(({ id, replica }) =>
    replica?.membership.isActive(id) === true ? [replica] : []
  );
  const [first] = running;
  if (first === undefined || running.some(({ ring }) => ring.version !== first.ring.version)) {
    return null;
  }
  const { ring, membership } = first;
  const ranges = Array.from(ring.ranges, (range) => ({
    start: ring.range(range).start,
    share: ring.shareOf(range),
    primaries: ring.primaries(range),
  }));
  const members = world.machines.filter(({ id }) => membership.isActive(id));
  return { ranges, members: new Map(members.map((each) => [each.id, reportOf(each)])) };
}

function reportOf({ replica, disk, boot, listeningBoot }: Machine): MemberReport | null {
  if (replica === null || listeningBoot !== boot) return null;
  const { isReady, diskSuspicion, recovery } = replica;
  const ready = isReady && diskSuspicion === null;
  return { ready, recovery, refusesCopies: disk.refusesNewKeys, peers: replica.stats().peers };
}

/** Does what `admin accept-loss` does. */
export function acceptLoss(world: World): void {
  const owners = world.machines.filter(({ replica }) => replica?.recovery.neverComplete);
  const view = owners.length === 0 ? null : clusterViewOf(world);
  const ranges = view === null ? [] : lossOf(view).starts;
  if (ranges.length === 0) return;
  world.driver.witness?.lossAccepted?.(world.now);
  for (const { index: node, boot } of owners) {
    const request = { method: "loss.accept", ranges } as const;
    const event = { kind: "admin", id: world.router.nextId(), request } as const;
    const route = { kind: "discarded" } as const;
    world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
  }
}
