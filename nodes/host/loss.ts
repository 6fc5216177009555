/** Builds a node's report of the ranges that are lost or in doubt (`lib/dynamo/recovery`). */
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import { type Losses, namesOf } from "../../lib/health/losses.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { formatRanges } from "../../lib/text/format.ts";

/**
 * Returns the lost ranges among those that the node owns, and the whole cluster's ranges in doubt.
 * The ranges in doubt include lost ranges here, because only a range's owners can tell the two
 * apart.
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

/**
 * Returns a warning if any of the node's ranges is lost, and one if other writes may be.
 */
export function lossWarnings({ lost, doubtful, missing }: Losses): Warning[] {
  const extent = ({ starts, share }: typeof doubtful): string =>
    formatRanges({ ranges: starts.length, share });
  const warnings: Warning[] = [];
  if (lost.starts.length > 0) {
    const text = `the node owns ${extent(lost)} whose data is lost: no owner has a disk that was ` +
      "ever complete";
    warnings.push({ code: "ranges-lost", text });
  }
  if (doubtful.starts.length > 0) {
    const text = `${extent(doubtful)} may lack acknowledged writes that are only on the missing ` +
      `disks of ${namesOf(missing)}. Reaping has stopped`;
    warnings.push({ code: "ranges-in-doubt", text });
  } else if (missing.length > 0) {
    const text = "sloppy writes of any key may be only on the missing disks of " +
      `${namesOf(missing)}. Reaping has stopped`;
    warnings.push({ code: "loss-possible", text });
  }
  return warnings;
}
