/**
 * Collects from the members' reports the ranges that are lost or in doubt, which are the ranges
 * that `accept-loss` gives up.
 */
import { type ClusterView, doubtOf, type InDoubt, type Loss, lossOf } from "./health.ts";
import type { Position } from "../dynamo/ring/position.ts";
import type { DiskName } from "../dynamo/types/boot.ts";
import type { NodeId } from "../dynamo/types/ids.ts";

export interface MissingDisk extends DiskName {
  /** True if the disk's node is not a member any more, so that the disk cannot come back. */
  readonly removed: boolean;
}

export interface Losses {
  readonly lost: Loss;
  readonly doubtful: Pick<InDoubt, "starts" | "share">;
  /**
   * The missing disks, as far as the nodes can name them. If no range is lost or in doubt, these
   * disks may still have had sloppy writes of any key.
   */
  readonly missing: readonly MissingDisk[];
}

/** Returns the lost ranges and the ranges in doubt. No range is in both lists. */
export function lossesOf(view: ClusterView): Losses {
  const { missing, ...doubtful } = doubtOf(view);
  return {
    lost: lossOf(view),
    doubtful,
    missing: missing.map((disk) => ({ ...disk, removed: !view.members.has(disk.id) })),
  };
}

export function startsOf({ lost, doubtful }: Losses): Position[] {
  return [...lost.starts, ...doubtful.starts];
}

export function isLossPossible(losses: Losses): boolean {
  return startsOf(losses).length > 0 || losses.missing.length > 0;
}

/** Returns the members whose earlier disks may still come back. */
export function awaitedNodes({ lost, missing }: Losses): NodeId[] {
  const returning = missing.flatMap(({ id, removed }) => removed ? [] : id);
  return [...new Set([...lost.waitingFor, ...returning])];
}

/**
 * Names the disks for a message, as in "n2 (directory v7f2o5yg), n3 (directory unknown, node
 * removed)".
 */
export function namesOf(disks: readonly MissingDisk[]): string {
  return disks.map(({ id, dataId, removed }) =>
    `${id} (directory ${dataId}${removed ? ", node removed" : ""})`
  ).join(", ");
}
