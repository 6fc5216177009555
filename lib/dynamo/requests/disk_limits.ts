/** What a request has to know of disks that are full, or that no peer has confirmed as complete. */
import type { Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { positionOf } from "../ring/position.ts";
import type { NodeId } from "../types/ids.ts";
import type { Doubt } from "../types/records.ts";
import type { GetCoordinator } from "./get_coordinator.ts";
import type { ResolvedOptions } from "./request_options.ts";

/** Whether this node has to coordinate the write even on a full disk, as no other would. */
export function mustWriteIfFull(node: NodeContext, key: string, origin: Origin): boolean {
  if (isLastResort(origin)) return true;
  return node.records.storeFailure === "full" &&
    !node.ownership.primariesOf(key).some((id) => id !== node.self && node.liveness.isUp(id));
}

export function isLastResort(origin: Origin): boolean {
  return origin.kind === "client" && origin.isLastResort === true;
}

/**
 * The options of a delete's read. Stand-ins alone may find a value, and cannot say that the range is
 * lost. So where the disks of all owners are missing, an owner has to answer.
 */
export function forDelete(
  { recovery, ring }: NodeContext,
  key: string,
  options: ResolvedOptions,
): ResolvedOptions {
  const mayBeLost = recovery.doubts.areOpen &&
    recovery.doubts.areMissingAt(positionOf(key), ring.primariesOfKey(key).length);
  return mayBeLost ? { ...options, pr: Math.max(1, options.pr) } : options;
}

/** Whether a read asks a stand-in too: one has taken the copies that a full owner refused. */
export function isFullOwner(get: GetCoordinator, from: NodeId, doubt?: Doubt): boolean {
  return doubt === "full" && get.responses.isPrimary(from);
}

/**
 * Whether a disk that no peer could confirm is enough. It is not where writes wait for all owners: then
 * even a strict read of one copy promises the latest write, and the disk may be an old backup.
 */
export function mayAnswerAlone(
  { config, recovery, ring }: NodeContext,
  { key, options }: GetCoordinator,
): boolean {
  const range = ring.rangeOfKey(key);
  const owners = ring.primaries(range).length;
  const promisesLatest = !options.sloppy && owners > 1 && config.w >= owners;
  return options.r === 1 && !promisesLatest && recovery.mayAnswerAlone(ring.range(range).start);
}
