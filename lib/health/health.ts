/**
 * The verdicts "Healthy" and "safe to stop", from what the members say of themselves. `admin`, the
 * dashboard and the simulator share them, and the simulator holds them against the disks.
 */
import type { Position } from "../dynamo/ring/position.ts";
import type { Ring } from "../dynamo/ring/ring.ts";
import type { DiskName } from "../dynamo/types/boot.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { MemberStatus, NodeId } from "../dynamo/types/ids.ts";
import { compareText } from "../dynamo/util/compare.ts";

/** What a member says of itself. Nodes of earlier releases leave out the optional fields. */
export interface MemberReport {
  readonly ready: boolean;
  /** Its own status in its own view; null on an empty disk that has not heard of its cluster. */
  readonly memberStatus?: MemberStatus | null | undefined;
  readonly recovery: {
    readonly status: string;
    readonly ranges?: number | undefined;
    readonly neverComplete?: readonly Position[] | undefined;
    readonly doubtful?: readonly Position[] | undefined;
    readonly missing?: readonly DiskName[] | undefined;
  };
  /** True while its store takes no new key, not even from other replicas. */
  readonly refusesCopies?: boolean | undefined;
  /** True while another cluster lists it as a member, and may have keys that it calls absent. */
  readonly claimed?: boolean | undefined;
  readonly warningCodes?: readonly string[] | undefined;
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
}

interface RangeView {
  readonly start: Position;
  /** Its part of the ring, 0 to 1. */
  readonly share: number;
  readonly primaries: readonly NodeId[];
}

export function rangeViewsOf(ring: Ring): RangeView[] {
  return Array.from(ring.ranges, (range) => ({
    start: ring.range(range).start,
    share: ring.shareOf(range),
    primaries: ring.primaries(range),
  }));
}

export interface ClusterView {
  readonly ranges: readonly RangeView[];
  /** All members, also those that are leaving; null for one that does not answer. */
  readonly members: ReadonlyMap<NodeId, MemberReport | null>;
}

/** The ranges of which no owner has a disk that was ever complete. */
export interface Loss {
  readonly starts: readonly Position[];
  /** Their part of the ring, 0 to 1. */
  readonly share: number;
  /** Their owners. An earlier disk of one of a range's owners would bring it back. */
  readonly waitingFor: readonly NodeId[];
}

export function lossOf({ ranges, members }: ClusterView): Loss {
  const lacks = lackingIn(members);
  const lost = ranges.filter(({ start, primaries }) => {
    // An owner that is no member was removed, and its data with it.
    const owners = primaries.filter((id) => members.has(id));
    const answering = owners.filter((id) => servesAsMember(members.get(id) ?? null));
    // A settled owner has heard the same from those that do not answer now.
    const areAllKnown = answering.length === owners.length ||
      answering.some((id) => members.get(id)?.recovery.status === "settled");
    return areAllKnown && answering.every((id) => lacks(id, start));
  });
  const owners = new Set(lost.flatMap(({ primaries }) => primaries));
  return {
    starts: lost.map(({ start }) => start),
    share: shareOf(lost),
    waitingFor: [...members.keys()].filter((id) => owners.has(id)),
  };
}

/** The ranges that are not lost, and may lack acknowledged writes that only missing disks have. */
export interface InDoubt {
  readonly starts: readonly Position[];
  /** Their part of the ring, 0 to 1. */
  readonly share: number;
  /** The disks that the cluster waits for, also for lost ranges. Sorted by node. */
  readonly missing: readonly DiskName[];
}

/** One member's word is enough: the others may not have heard yet. */
export function doubtOf(view: ClusterView): InDoubt {
  const reports = [...view.members.values()].flatMap((report) => report?.recovery ?? []);
  const doubtful = new Set(reports.flatMap(({ doubtful = [] }) => doubtful));
  if (doubtful.size > 0) { for (const start of lossOf(view).starts) doubtful.delete(start); }
  const disks = reports.flatMap(({ missing = [] }) => missing)
    .map((disk) => [`${disk.id} ${disk.dataId}`, disk] as const);
  return {
    starts: [...doubtful].toSorted(),
    share: shareOf(view.ranges.filter(({ start }) => doubtful.has(start))),
    missing: [...new Map(disks)].toSorted(([a], [b]) => compareText(a, b)).map(([, disk]) => disk),
  };
}

/** The warnings with which a member serves, but its cluster is not healthy. */
const GRAVE_WARNINGS: ReadonlyMap<string, string> = new Map([
  ["keys-at-limit", "has reached its limit of keys"],
  ["other-cluster", "is in contact with a second cluster"],
  ["transfer-stalled", "has transfers that cannot end"],
]);

/**
 * Empty if the cluster is healthy: no range is lost or in doubt, removed nodes are made up for, every
 * member serves with all its data and reaches the others, transfers go on, and no second cluster is in
 * sight. Then any one disk may be replaced.
 */
export function whyUnhealthy(view: ClusterView): string[] {
  const { members } = view;
  const loss = lossOf(view);
  const lost = new Set(loss.starts);
  const faults = [...members].flatMap(([id, report]) => {
    const state = stateOf(report);
    if (state !== null) return [`${id} ${state}`];
    // The other owners of its ranges have them, and it has yet to copy them.
    const { neverComplete = [], ranges = 0 } = report?.recovery ?? {};
    const isBehind = ranges > 0 || neverComplete.some((start) => !lost.has(start));
    const grave = new Set(report?.warningCodes?.flatMap((code) => GRAVE_WARNINGS.get(code) ?? []));
    return [...isBehind ? ["is recovering"] : [], ...grave].map((fault) => `${id} ${fault}`);
  });
  // A peer that is heard of counts as up, even if no call gets through to it.
  const isOneWay = faults.length === 0 &&
    [...members.values()].some((report) => report?.warningCodes?.includes("peer-unreachable"));
  const isCut = isOneWay ||
    [...members.values()].some((report) =>
      Object.entries(report?.peers ?? {}).some(([id, { up }]) => !up && Boolean(members.get(id)))
    );
  const thin = view.ranges
    .filter(({ start, primaries }) => !lost.has(start) && primaries.some((id) => !members.has(id)));
  const counted = ({ length }: readonly unknown[], state: string): string[] =>
    length === 0 ? [] : [`${length} ${length === 1 ? "range is" : "ranges are"} ${state}`];
  return [
    ...counted(loss.starts, "lost"),
    ...counted(doubtOf(view).starts, "in doubt"),
    ...counted(thin, "being copied after a removal"),
    ...faults,
    ...isCut ? ["some members do not reach each other"] : [],
  ];
}

/** What would be missing without a member. */
interface Shortfall {
  /** The owners that the default quorums need. */
  readonly needed: number;
  /** The part of the ring, 0 to 1, that would have fewer owners whose disks count. */
  readonly share: number;
  /** Why other owners of that part do not count, such as "n2 is down". */
  readonly causes: readonly string[];
}

/**
 * Null if it is safe to stop the member: every range keeps R and W owners whose disks count. Stand-ins
 * do not count, as they have none of the older data.
 */
export function shortfallWithout(
  id: NodeId,
  { ranges, members }: ClusterView,
  { r, w, pr, pw }: Pick<ClusterConfig, "r" | "w" | "pr" | "pw">,
): Shortfall | null {
  const needed = Math.max(r, w, pr, pw);
  const lacks = lackingIn(members);
  const whyNot = (owner: NodeId, start: Position): string | null =>
    !members.has(owner) ? "was removed" : stateOf(members.get(owner) ?? null) ??
      (lacks(owner, start) ? "lacks the data of some ranges" : null);
  const causes = new Set<string>();
  const short = ranges.filter(({ start, primaries }) => {
    const others = primaries.filter((owner) => owner !== id);
    const unfit = others.filter((owner) => whyNot(owner, start) !== null);
    if (others.length - unfit.length >= needed) return false;
    for (const owner of unfit) causes.add(`${owner} ${whyNot(owner, start)}`);
    return true;
  });
  if (short.length === 0) return null;
  return { needed, share: shareOf(short), causes: [...causes].toSorted() };
}

export const LOST_FILE = "has lost its store's file";

/** Such a member still serves reads, from a file that ends with its process. */
export function hasLostFile({ warningCodes }: MemberReport): boolean {
  return warningCodes?.includes("store-gone") === true;
}

/** Why the member's disk does not count for all reads, as the rest of a sentence; null if it does. */
function stateOf(report: MemberReport | null): string | null {
  if (report === null) return "is down";
  if (hasLostFile(report)) return LOST_FILE;
  if (!report.ready) return "is not ready";
  if (report.claimed === true) return "is claimed by another cluster";
  if (report.warningCodes?.includes("unreachable") === true) return "is not reached by its peers";
  if (!servesAsMember(report)) return "does not serve as a member";
  if (report.recovery.status !== "settled") return `is ${report.recovery.status}`;
  return report.refusesCopies === true ? "refuses new keys" : null;
}

/** A node that does not take itself for a member owns nothing, so it lists nothing that it lacks. */
function servesAsMember(report: MemberReport | null): boolean {
  if (report === null) return false;
  const { memberStatus = "member" } = report;
  return memberStatus === "member" || memberStatus === "leaving";
}

function lackingIn(members: ClusterView["members"]): (id: NodeId, start: Position) => boolean {
  const starts = new Map(
    [...members].map(([id, report]) => [id, new Set(report?.recovery.neverComplete)]),
  );
  return (id, start) => starts.get(id)?.has(start) === true;
}

function shareOf(ranges: readonly RangeView[]): number {
  return ranges.reduce((sum, { share }) => sum + share, 0);
}
