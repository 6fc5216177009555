/** What `accept-loss` gives up: the ranges that are lost or in doubt, by their members' statuses. */
import { type ClusterView, doubtOf, type InDoubt, type Loss, lossOf } from "./health.ts";
import type { Position } from "../dynamo/ring/position.ts";
import type { DiskName } from "../dynamo/types/boot.ts";
import type { NodeId } from "../dynamo/types/ids.ts";

export interface MissingDisk extends DiskName {
  /** Its node is no member any more, so the disk cannot come back. */
  readonly removed: boolean;
}

export interface Losses {
  readonly lost: Loss;
  readonly doubtful: Pick<InDoubt, "starts" | "share">;
  /** The disks that both wait for, as far as the nodes can name them. */
  readonly missing: readonly MissingDisk[];
}

/** No range is both lost and in doubt. */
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

/** The members whose earlier disks may still come back. */
export function awaitedNodes({ lost, missing }: Losses): NodeId[] {
  const returning = missing.flatMap(({ id, removed }) => removed ? [] : id);
  return [...new Set([...lost.waitingFor, ...returning])];
}

/** For example "n2 (directory v7f2o5yg), n3 (directory unknown, node removed)". */
export function namesOf(disks: readonly MissingDisk[]): string {
  return disks.map(({ id, dataId, removed }) =>
    `${id} (directory ${dataId}${removed ? ", node removed" : ""})`
  ).join(", ");
}
