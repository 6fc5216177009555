/** What a node and `admin` say of lost ranges (`lib/dynamo/recovery/holdings.ts`). */
import type { Loss } from "../../lib/dynamo/health.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { Warning } from "../../lib/node_api/warnings.ts";
import { commandLine } from "../../lib/text/command.ts";
import { wordFor } from "../../lib/text/format.ts";

/** The lost ranges among those that the node owns. It knows nothing of the others. */
export function ownLoss({ lostRanges: starts, membership }: Replica): Loss {
  const { ring } = membership;
  const ranges = starts.map((start) => ring.rangeAt(start));
  const owners = new Set(ranges.flatMap((range) => ring.primaries(range)));
  return {
    starts,
    share: ranges.reduce((sum, range) => sum + ring.shareOf(range), 0),
    waitingFor: [...owners].filter((id) => membership.isActive(id)).toSorted(),
  };
}

/** For example "3 ranges (4.7% of the ring)". */
export function extentOf(ranges: number, share: number): string {
  const percent = share < 0.001 ? "less than 0.1" : (100 * share).toFixed(1);
  return `${ranges} ${wordFor(ranges, "range")} (${percent}% of the ring)`;
}

/**
 * The ways to end a loss, without the last full stop. After a removal the owners are the survivors, which
 * have no earlier disk.
 */
export function waysOut({ waitingFor }: Loss): string {
  const rest =
    `If a removed node's disk is left, import what '${commandLine("admin export --store")}' ` +
    `saves of it. Give up what stays missing with '${commandLine("admin accept-loss")}'`;
  if (waitingFor.length === 0) return `All its owners were removed. ${rest}`;
  return `The cluster waits for any earlier disks of ${
    waitingFor.join(", ")
  }: start each owner or ` +
    "former owner that has one on that disk, one at a time. Move its present directory aside " +
    `first, which has the writes since the loss. ${rest}`;
}

/** Empty if none of the node's ranges is lost. */
export function lossWarnings(loss: Loss): Warning[] {
  if (loss.starts.length === 0) return [];
  const text = `the node owns ${extentOf(loss.starts.length, loss.share)} whose data is lost: no ` +
    `owner has a disk that was ever complete. ${waysOut(loss)}`;
  return [{ code: "ranges-lost", text }];
}
