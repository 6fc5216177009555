/**
 * Decides whether removing or replacing a member needs `force`. An acknowledged write may be on only
 * W disks, and with sloppy quorums on any W. So a removal can destroy its last copy if W members
 * would then be down, refilling or missing.
 */
import { W_MIN } from "../dynamo/recovery/doubts.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { listed } from "../text/format.ts";
import type { ClusterView, MemberReport } from "./health.ts";

/**
 * Returns the nodes whose disks may have the only copies of writes once the member `goes` is gone,
 * or undefined if they are fewer than `w`. As for a possible loss, one disk alone never counts.
 */
export function disksAtRisk(
  { ranges, members }: ClusterView,
  goes: NodeId,
  w = W_MIN,
): NodeId[] | undefined {
  const removedOwners = ranges.flatMap(({ primaries }) =>
    primaries.filter((id) => !members.has(id))
  );
  const reported = [...members].flatMap(([id, report]) => [
    ...lacksItsDisk(report) ? [id] : [],
    ...report?.recovery.unchecked ?? [],
    ...report?.recovery.missing?.map((disk) => disk.id) ?? [],
  ]);
  const nodes = [...new Set([goes, ...removedOwners, ...reported])].toSorted();
  return nodes.length >= Math.max(w, W_MIN) ? nodes : undefined;
}

/** True if the member is down, or runs without the data that it had. */
function lacksItsDisk(report: MemberReport | null): boolean {
  return report === null || report.memberStatus === null || report.recovery.cause !== null ||
    report.claimed === true || report.warningCodes?.includes("store-gone") === true;
}

/** Returns the refusal of a removal or replacement without `force`. */
export function forceNeeded(act: string, goes: NodeId, atRisk: readonly NodeId[]): string {
  return `Cannot ${act} '${goes}' as ${listed(atRisk)} would then be down, refilling or missing, ` +
    "and acknowledged writes may be only on their disks: start the members that are down, and let " +
    "all copying end. If that is not possible, give those writes up with --force";
}

/** True if the message is a refusal from {@link forceNeeded}. */
export function isForceNeeded(message: string): boolean {
  return message.includes("would then be down, refilling or missing");
}
