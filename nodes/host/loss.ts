/** What a node and `admin` say of ranges that are lost or in doubt (`lib/dynamo/recovery`). */
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { type Losses, namesOf } from "../../lib/health/losses.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { commandLine } from "../../lib/text/command.ts";
import { wordFor } from "../../lib/text/format.ts";

/**
 * The lost ranges among those that the node owns, and the cluster's ranges in doubt. Here those include
 * lost ones, which only their owners can tell apart.
 */
export function ownLosses({ lostRanges, recovery, membership }: Replica): Losses {
  const { ring } = membership;
  const { doubtful = [], missing = [] } = recovery;
  const measured = (starts: readonly Position[]) => ({
    starts,
    share: starts.reduce((sum, start) => sum + ring.shareOf(ring.rangeAt(start)), 0),
  });
  const owners = new Set(lostRanges.flatMap((start) => ring.primaries(ring.rangeAt(start))));
  const waitingFor = [...owners].filter((id) => membership.isActive(id)).toSorted();
  return {
    lost: { ...measured(lostRanges), waitingFor },
    doubtful: measured(doubtful),
    missing: missing.map((disk) => ({ ...disk, removed: !membership.isActive(disk.id) })),
  };
}

/** For example "3 ranges (4.7% of the ring)". */
export function extentOf(ranges: number, share: number): string {
  const percent = share < 0.001 ? "less than 0.1" : (100 * share).toFixed(1);
  return `${ranges} ${wordFor(ranges, "range")} (${percent}% of the ring)`;
}

/**
 * The ways to end a loss or a doubt, without the last full stop. After a removal the owners are the
 * survivors, which have no earlier disk.
 */
export function waysOut(waitingFor: readonly NodeId[]): string {
  const rest =
    `If a removed node's disk is left, import what '${commandLine("admin export --store")}' ` +
    `saves of it. Give up what stays missing with '${commandLine("admin accept-loss")}'`;
  if (waitingFor.length === 0) return `A removed node cannot start on its disk again. ${rest}`;
  const nodes = waitingFor.join(", ");
  return `The cluster waits for any earlier disks of ${nodes}: start each owner or former owner ` +
    "that has one on that disk, one at a time, and wait for its /ready?quorum. Move its present " +
    `directory aside first, which has the writes since the loss. ${rest}`;
}

/** Empty if none of the node's ranges is lost, and none of the cluster's is in doubt. */
export function lossWarnings({ lost, doubtful, missing }: Losses): Warning[] {
  const warnings: Warning[] = [];
  if (lost.starts.length > 0) {
    const text = `the node owns ${extentOf(lost.starts.length, lost.share)} whose data is lost: ` +
      `no owner has a disk that was ever complete. ${waysOut(lost.waitingFor)}`;
    warnings.push({ code: "ranges-lost", text });
  }
  if (doubtful.starts.length > 0) {
    const text = `${extentOf(doubtful.starts.length, doubtful.share)} may lack acknowledged ` +
      `writes that are only on the missing disks of ${namesOf(missing)}. Reaping has stopped. ` +
      `'${commandLine("admin status")}' says what to do`;
    warnings.push({ code: "ranges-in-doubt", text });
  }
  return warnings;
}
