/**
 * Decides whether an export is *whole*: it holds every write that was acknowledged before it began.
 *
 * An acknowledged write is on W disks. With sloppy quorums these may be any W disks, as owners'
 * copies or as hints, so one complete owner of each range proves nothing. An export is whole if
 * fewer than W disks were left unread, and the cluster itself has lost nothing.
 */
import type { Survey } from "../../../cluster/client/loss.ts";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { isLossPossible } from "../../../lib/health/losses.ts";
import { listed } from "../../../lib/text/format.ts";
import { wasRestoredSince } from "./restores.ts";

/**
 * Returns the reasons why an export may not be whole. `first` and `last` show the cluster before and
 * after the reading. `missed` lists the members that were not read completely.
 */
export function shortfallsOf(first: Survey, last: Survey, missed: Iterable<NodeId>): string[] {
  const surveys = [first, last];
  const statuses = surveys.flatMap(({ cluster }) => cluster.reached.map(({ status }) => status));
  const unread = [...new Set([...missed, ...surveys.flatMap(unreplacedDisks)])].sort();
  // Any member may have coordinated a write, so the smallest W counts.
  const w = Math.min(...statuses.map(({ config }) => config.w));
  const firstEra = Math.max(...first.cluster.reached.map(({ status }) => status.reapingEra));
  return [
    unread.length >= w &&
    `with W=${w}, writes may be only on ${listed(unread)}, whose data was not all read`,
    surveys.some(({ losses }) => isLossPossible(losses)) &&
    "disks are missing, so a loss is possible",
    statuses.some(({ warningCodes }) => warningCodes.includes("record-lost")) &&
    "damaged records were given up",
    wasRestoredSince(firstEra, statuses) &&
    "the cluster was restored during the export, which may mix keys from before and after",
  ].filter((reason) => reason !== false);
}

/**
 * Returns the nodes that have lost a disk or were removed, while the cluster may still be short of
 * their copies. For example, a write is on n1 and n2, n2 is down, and n1 has been refilled from the
 * other owners. n1 answers as a complete owner, but lacks the write.
 */
function unreplacedDisks({ view: { members, ranges } }: Survey): NodeId[] {
  return [
    ...[...members.values()].flatMap((report) => report?.recovery.unchecked ?? []),
    ...ranges.flatMap(({ primaries }) => primaries.filter((id) => !members.has(id))),
  ];
}
