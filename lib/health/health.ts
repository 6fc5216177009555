/**
 * What the members' reports say of the ranges: which are lost or in doubt, and which need a member.
 * `admin`, the dashboard and the simulator share this, and the simulator holds it against the disks.
 */
import type { Position } from "../dynamo/ring/position.ts";
import type { Ring } from "../dynamo/ring/ring.ts";
import type { DiskName } from "../dynamo/types/boot.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { MemberStatus, NodeId } from "../dynamo/types/ids.ts";
import { compareText } from "../dynamo/util/compare.ts";
import type { WarningCode } from "./warnings.ts";

/** What a member says of itself. Nodes of earlier releases leave out the optional fields. */
export interface MemberReport {
  readonly ready: boolean;
  /** Names its data directory. */
  readonly dataId?: string | undefined;
  /** Its own status in its own view; null on an empty disk that has not heard of its cluster. */
  readonly memberStatus?: MemberStatus | null | undefined;
  readonly recovery: {
    readonly status: string;
    readonly ranges?: number | undefined;
    readonly waitingFor?: readonly NodeId[] | undefined;
    readonly cause?: string | null | undefined;
    readonly lacksSnapshots?: boolean | undefined;
    readonly restoring?: string | undefined;
    readonly otherSide?: readonly NodeId[] | undefined;
    readonly neverComplete?: readonly Position[] | undefined;
    readonly doubtful?: readonly Position[] | undefined;
    readonly missing?: readonly DiskName[] | undefined;
  };
  /** The last restore that its disk has been through. */
  readonly restore?: { readonly name: string; readonly at?: string | undefined } | undefined;
  /** True while its store takes no new key, not even from other replicas. */
  readonly refusesCopies?: boolean | undefined;
  /** True while another cluster lists it as a member, and may have keys that it calls absent. */
  readonly claimed?: boolean | undefined;
  readonly kvAccess?: string | undefined;
  readonly warnings?: readonly string[] | undefined;
  /** The code of each warning, in the same order. */
  readonly warningCodes?: readonly string[] | undefined;
  /** Paths are absolute, and a node tells them only to those who may read keys. */
  readonly storeFile?: string | null | undefined;
  readonly warningFiles?: readonly { readonly code: string; readonly path: string }[] | undefined;
  /** The defaults of the requests that it takes. Members differ while a change is rolled out. */
  readonly config?: Pick<ClusterConfig, "r" | "w" | "pr" | "pw" | "sloppy"> | undefined;
  readonly ringVersion?: string | undefined;
  /** The hints that it keeps, by the node that they are for. */
  readonly hints?: Readonly<Record<NodeId, number>> | undefined;
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
}

export interface RangeView {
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

type QuorumSizes = Pick<ClusterConfig, "r" | "w" | "pr" | "pw">;

export function ownersNeeded({ r, w, pr, pw }: QuorumSizes): number {
  return Math.max(r, w, pr, pw);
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
 * Null if every range keeps R and W owners whose disks count. Stand-ins do not count, as they have none
 * of the older data. This is the first condition for a safe stop, and `stopping.ts` has the others.
 */
export function shortfallWithout(
  id: NodeId,
  { ranges, members }: ClusterView,
  quorums: QuorumSizes,
): Shortfall | null {
  const needed = ownersNeeded(quorums);
  const lacks = lackingIn(members);
  const whyNot = (owner: NodeId, start: Position): string | null => {
    if (!members.has(owner)) return "was removed";
    const condition = conditionOf(members.get(owner) ?? null);
    if (condition !== null) return CONDITIONS[condition];
    return lacks(owner, start) ? "lacks the data of some ranges" : null;
  };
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

/** Why a member's disk does not count for all requests, as the rest of a sentence. */
export const CONDITIONS = {
  "restoring": "is waiting for a restore",
  "down": "is down",
  "store-gone": "has lost its store's file",
  "claimed": "is claimed by another cluster",
  "storage-failing": "cannot write to its disk",
  "refused": "is refused by its peers",
  "withheld": "has no token",
  "not-ready": "is not ready",
  "unreachable": "is not reached by its peers",
  "copies-refused": "refuses new keys",
  "recovering": "is recovering",
} as const;

export type Condition = keyof typeof CONDITIONS;

/** The one that explains the others; null if the member is well. */
export function conditionOf(report: MemberReport | null): Condition | null {
  if (report === null) return "down";
  const warns = (code: WarningCode): boolean => report.warningCodes?.includes(code) === true;
  if (warns("store-gone")) return "store-gone";
  if (report.claimed === true) return "claimed";
  if (warns("storage-failing")) return "storage-failing";
  if (!report.ready && warns("peer-unreachable")) return "refused";
  if (report.recovery.restoring !== undefined) return "restoring";
  if (warns("unreachable")) return "unreachable";
  if (report.kvAccess === "withheld" || report.kvAccess === "undecided") return "withheld";
  if (!report.ready || !servesAsMember(report)) return "not-ready";
  if (report.refusesCopies === true) return "copies-refused";
  return report.recovery.status === "settled" ? null : "recovering";
}

/** A node that does not take itself for a member owns nothing, so it lists nothing that it lacks. */
function servesAsMember(report: MemberReport | null): boolean {
  if (report === null) return false;
  const { memberStatus = "member" } = report;
  return memberStatus === "member" || memberStatus === "leaving";
}

/** Whether the range was never complete on the member's disk. */
export function lackingIn(
  members: ClusterView["members"],
): (id: NodeId, start: Position) => boolean {
  const starts = new Map(
    [...members].map(([id, report]) => [id, new Set(report?.recovery.neverComplete)]),
  );
  return (id, start) => starts.get(id)?.has(start) === true;
}

export function shareOf(ranges: readonly RangeView[]): number {
  return ranges.reduce((sum, { share }) => sum + share, 0);
}
