/**
 * Works out from the members' reports which ranges are lost or in doubt, which condition each
 * member is in, and whether the ranges can do without a member. `admin`, the dashboard and the
 * simulator share this code, and the simulator checks its conclusions against the simulated disks.
 */
import type { Position } from "../dynamo/ring/position.ts";
import type { Ring } from "../dynamo/ring/ring.ts";
import type { DiskName } from "../dynamo/types/boot.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { MemberStatus, NodeId } from "../dynamo/types/ids.ts";
import { compareText } from "../dynamo/util/compare.ts";
import type { WarningCode } from "./warnings.ts";

/**
 * The state that a member reports about itself. Simulated nodes and the dashboard's pages have
 * only a part of a node's `/status`, so the other fields are optional.
 */
export interface MemberReport {
  readonly ready: boolean;
  /** The id of the member's data directory. */
  readonly dataId: string;
  /**
   * The member's status in its own view of the membership. Null if the member has an empty disk,
   * and has not heard from its cluster yet.
   */
  readonly memberStatus: MemberStatus | null;
  readonly recovery: {
    readonly status: string;
    readonly ranges: number;
    readonly waitingFor: readonly NodeId[];
    readonly cause: string | null;
    readonly lacksSnapshots?: boolean | undefined;
    readonly restoring?: string | undefined;
    readonly otherSide?: readonly NodeId[] | undefined;
    readonly neverComplete?: readonly Position[] | undefined;
    readonly unchecked?: readonly NodeId[] | undefined;
    readonly doubtful?: readonly Position[] | undefined;
    readonly missing?: readonly DiskName[] | undefined;
  };
  /** The last restore that the member's disk has been through. */
  readonly restore?: { readonly name: string; readonly at?: string | undefined } | undefined;
  /** True while the member's store accepts no new key, not even from other replicas. */
  readonly refusesCopies: boolean;
  /**
   * True while another cluster lists this node as a member. That cluster may have keys for which
   * this node would answer "absent".
   */
  readonly claimed?: boolean | undefined;
  readonly kvAccess?: string | undefined;
  /** The records on the member's disk, and how many of them are tombstones, if it knows. */
  readonly keys?: number | undefined;
  readonly deletedKeys?: number | null | undefined;
  readonly keysMax?: number | null | undefined;
  readonly antiEntropy?: { readonly paused: boolean } | undefined;
  readonly warnings?: readonly string[] | undefined;
  /** The code of each entry of `warnings`, in the same order. */
  readonly warningCodes?: readonly string[] | undefined;
  /**
   * The absolute path of the member's store. A node reports this path, and those in `warningFiles`,
   * only to callers that may read keys.
   */
  readonly storeFile?: string | null | undefined;
  readonly warningFiles?: readonly { readonly code: string; readonly path: string }[] | undefined;
  /**
   * The member's default quorums. They differ between members while a change of the settings is
   * rolled out.
   */
  readonly config?: Pick<ClusterConfig, "r" | "w" | "pr" | "pw" | "sloppy"> | undefined;
  readonly ringVersion?: string | undefined;
  /** The number of hints that the member holds for each other node. */
  readonly hints?: Readonly<Record<NodeId, number>> | undefined;
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
}

export interface RangeView {
  readonly start: Position;
  /** The range's part of the ring, from 0 to 1. */
  readonly share: number;
  readonly primaries: readonly NodeId[];
}

/** Caches the results of `rangeViewsOf`. A ring never changes. */
const rangeViews = new WeakMap<Ring, readonly RangeView[]>();

export function rangeViewsOf(ring: Ring): readonly RangeView[] {
  const views = rangeViews.get(ring) ?? Array.from(ring.ranges, (range) => ({
    start: ring.range(range).start,
    share: ring.shareOf(range),
    primaries: ring.primaries(range),
  }));
  rangeViews.set(ring, views);
  return views;
}

export interface ClusterView {
  readonly ranges: readonly RangeView[];
  /**
   * The report of each member, including members that are leaving. Null if the member does not
   * answer.
   */
  readonly members: ReadonlyMap<NodeId, MemberReport | null>;
}

/** The lost ranges. A range is lost if it was never complete on the disk of any of its owners. */
export interface Loss {
  readonly starts: readonly Position[];
  /** The lost ranges' part of the ring, from 0 to 1. */
  readonly share: number;
  /**
   * The owners of the lost ranges. A range comes back if one of its owners starts on its earlier
   * disk.
   */
  readonly waitingFor: readonly NodeId[];
}

export function lossOf({ ranges, members }: ClusterView): Loss {
  const lacks = lackingIn(members);
  const serves = (id: NodeId): boolean => servesAsMember(members.get(id) ?? null);
  const lost = ranges.filter(({ start, primaries }) => {
    if (primaries.some((id) => serves(id) && !lacks(id, start))) return false;
    // An owner that is not a member any more was removed, and its data went with it.
    const owners = primaries.filter((id) => members.has(id));
    const answering = owners.filter(serves);
    // An owner whose recovery has ended has already asked the other owners, so its report also
    // covers owners that do not answer now.
    return answering.length === owners.length ||
      answering.some((id) => members.get(id)?.recovery.status === "settled");
  });
  const owners = new Set(lost.flatMap(({ primaries }) => primaries));
  return {
    starts: lost.map(({ start }) => start),
    share: shareOf(lost),
    waitingFor: [...members.keys()].filter((id) => owners.has(id)),
  };
}

/**
 * The ranges in doubt. They are not lost, but some of their acknowledged writes may be only on
 * missing disks.
 */
export interface InDoubt {
  readonly starts: readonly Position[];
  /** The part of the ring that is in doubt, from 0 to 1. */
  readonly share: number;
  /** All missing disks that may have the only copies of writes, sorted by node. */
  readonly missing: readonly DiskName[];
}

/**
 * Returns the ranges in doubt. One member's report of a doubt is enough, because the other members
 * may not have heard of the doubt yet.
 */
export function doubtOf(view: ClusterView): InDoubt {
  const reports = [...view.members.values()].flatMap((report) => report?.recovery ?? []);
  const doubtful = new Set(reports.flatMap(({ doubtful = [] }) => doubtful));
  if (doubtful.size > 0) {
    for (const start of lossOf(view).starts) doubtful.delete(start);
  }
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

/** Describes the ranges that would have too few owners if one member stopped. */
interface Shortfall {
  /** The number of owners that the default quorums need. */
  readonly needed: number;
  /**
   * The part of the ring, from 0 to 1, that would have fewer than `needed` owners with complete
   * disks.
   */
  readonly share: number;
  /** The reasons why other owners of the affected ranges cannot serve, such as "n2 is down". */
  readonly causes: readonly string[];
}

/**
 * Returns the ranges that would have too few owners without the member `id`, or null if every range
 * keeps R and W owners with complete disks. Stand-ins are ignored, because they have none of the
 * older data. This is the first condition for a safe stop, and `stopping.ts` has the others.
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

/**
 * The *conditions* that keep a member from serving all requests. Each text completes a sentence
 * that begins with the member's id.
 */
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

/**
 * Returns the member's condition, or null if the member is well. If several conditions apply, it
 * returns the condition that causes the others.
 */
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
  if (report.refusesCopies) return "copies-refused";
  return report.recovery.status === "settled" ? null : "recovering";
}

/**
 * True if the node regards itself as a member. A node that does not owns no ranges, so its empty
 * list of incomplete ranges proves nothing.
 */
function servesAsMember(report: MemberReport | null): boolean {
  return report?.memberStatus === "member" || report?.memberStatus === "leaving";
}

/**
 * Returns a function that is true if the range at `start` was never complete on the disk of the
 * member `id`.
 */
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
