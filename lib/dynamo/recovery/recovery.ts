/**
 * Answers the questions that the rest of the node has about its disk: is it trusted for a read,
 * may a peer see its records, may the era advance?
 *
 * The answers combine the trust in the disk itself (`trust.ts`), what the disk holds of each
 * range (`holdings.ts`), and the cluster's ranges in doubt (`doubts.ts`). This class sends and
 * stores nothing: `recovery_driver.ts` does that.
 */
import type { Membership } from "../membership/membership.ts";
import { awaitedRestore, type MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import { type Boot, type RecoveryCause, ROLLED_BACK } from "../types/boot.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { MissingDisk } from "../types/doubt.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";
import { Doubts } from "./doubts.ts";
import { Holdings } from "./holdings.ts";
import { lifeOfDirectory } from "./lives.ts";
import {
  isUnregistered,
  isUnremembered,
  type OlderFields,
  wasEverSettled,
} from "./older_releases.ts";
import { RollCall } from "./roll_call.ts";
import {
  type Age,
  isFilling,
  isTrusted,
  knowsItsRanges,
  next,
  servingOf,
  type Trust,
  type TrustEffect,
  type TrustEvent,
} from "./trust.ts";

/** What recovery reads from the node's disk and options when the node starts. */
type Found =
  & Pick<Boot, "self" | "dataId" | "restored">
  & OlderFields
  & { readonly [Name in "previous" | "membership"]?: Boot[Name] | undefined };

export class Recovery {
  readonly holdings: Holdings;
  readonly doubts: Doubts;
  readonly rollCall = new RollCall();
  /**
   * The `epochsFrom` of this node's membership entry that each peer is known to have stored. A
   * value counts only while it is the present one, which this node or news from a peer can raise.
   */
  readonly entryHolders = new Map<NodeId, number>();
  /**
   * This node's earlier disks and those of removed members, until every member has said whether it
   * has lost a disk too (`loss_check.ts`). The list is saved.
   */
  unchecked: readonly MissingDisk[];
  /**
   * The time from which this node keeps the era (the counter for reaping tombstones) from advancing
   * for `tombstoneGraceMs`, so that missing disks can return before they become outdated. The time
   * is saved, and is set in three cases:
   *
   * - This disk was missing, and has handed its records back. Other missing disks may have writes
   *   that this disk lacks.
   * - A lost range has been copied from an owner on which it is complete.
   * - The node has started on a settled disk, but the membership names another directory. An
   *   operator may yet mount the right volume.
   */
  returnedAt: Micros | undefined;
  /**
   * The name of an unfinished restore from snapshots: this disk has taken the restore's new era,
   * but other snapshots may still lack that era. The name is saved, so that the node goes on
   * waiting after a restart (`restore.ts`).
   */
  unfinishedRestore: string | undefined;
  /**
   * True if, during this boot, this member has been settled and has found in a round of gossip that
   * it knew the same as a peer, about every member. From then on no era begins without it, so it
   * can fall two eras behind only by a revert of its machine. Before that, a new disk may simply
   * not have heard of the era yet. Knowing of every member matters: two wiped founders agree with
   * each other, while the rest of the cluster is many eras ahead.
   */
  wasInStep = false;
  private current: Trust;
  private readonly config: ClusterConfig;

  constructor(
    private readonly boot: Found,
    initialConfig: InitialClusterConfig,
    private readonly membership: Membership,
  ) {
    const { self, membership: stored } = boot;
    const isFirst = isCalledFirst(boot, initialConfig, membership);
    this.config = initialConfig.config;
    const trust = trustAtStart(boot, membership, isFirst);
    const name = awaitedRestore(boot.restored, stored);
    const reason = `${self} waits until every member has come with --restored ${name}`;
    const { age, olderThan } = trust;
    this.current = name === null
      ? trust
      : { state: "restoring", reason, earlier: servingOf(trust), age, olderThan };
    this.unfinishedRestore = stored?.unfinishedRestore;
    this.holdings = new Holdings(membership, self, stored ?? {}, isFirst || wasEverSettled(boot));
    this.doubts = new Doubts(stored?.doubts, this.config.w);
    this.returnedAt = stored?.returnedAt;
    this.unchecked = stored?.unchecked ?? [];
  }

  get trust(): Trust {
    return this.current;
  }

  apply(event: TrustEvent): readonly TrustEffect[] {
    const [trust, ...effects] = next(this.current, event);
    this.current = trust;
    return effects;
  }

  /**
   * False while a refill may still go by the old ring of a former member. A member's answer then
   * brings removals that were made up for long ago, and those must not count as missing disks.
   */
  get hasCaughtUp(): boolean {
    return this.knowsItsRanges && this.rollCall.isAnsweredByMember;
  }

  onRing(before: Ring, after: Ring): void {
    const stage = this.cause === null ? "done" : this.hasCaughtUp ? "filling" : "untold";
    this.holdings.onRing(before, after, stage);
    if (!this.membership.isActive(this.boot.self)) this.wasInStep = false;
    const { peers } = this.membership;
    this.rollCall.keepOnly(peers);
    for (const peer of this.entryHolders.keys()) {
      if (!peers.includes(peer)) this.entryHolders.delete(peer);
    }
  }

  /** True unless clients must still wait while this node asks its peers about its disk. */
  get isReady(): boolean {
    return this.rollCall.state !== "blocking";
  }

  /** Why the disk is being refilled; null if no refill is under way. */
  get cause(): RecoveryCause | null {
    const serving = servingOf(this.current);
    return isFilling(serving) ? serving.cause : null;
  }

  /** The name of the restore from snapshots that the node waits for; null if there is none. */
  get restoring(): string | null {
    const { restored, membership } = this.boot;
    return this.current.state === "restoring" ? awaitedRestore(restored, membership) : null;
  }

  /**
   * True if a restore from snapshots may separate this disk's history from that of its peers: the
   * node waits for a restore, or the cluster was restored without this disk (`abandoned`). The
   * usual exchange of membership views stops meanwhile.
   */
  get isApart(): boolean {
    return this.current.state === "restoring" || this.current.state === "abandoned";
  }

  /**
   * A message that says why the node serves nothing: it waits for a restore, was reverted, or its
   * disk is suspect, abandoned or outdated. Null in all other states.
   */
  get suspicion(): string | null {
    return "reason" in this.current ? this.current.reason : null;
  }

  get knowsItsRanges(): boolean {
    return knowsItsRanges(servingOf(this.current));
  }

  /** True if the node must issue no new list of owners, as it may have forgotten earlier ones. */
  get isUnregistered(): boolean {
    const { state } = servingOf(this.current);
    return state === "replaced" || state === "registering";
  }

  /**
   * True if the disk is trusted for reads of the range that begins at `start`. While the node is
   * out of service (`suspicion`), the result is for the state that the node would resume. That is
   * safe, because the node then refuses all reads (`Removal.isOut`).
   */
  isTrustedAt(start: Position): boolean {
    return isTrusted(servingOf(this.current)) && !this.holdings.isFilling(start);
  }

  /**
   * True if a restarted node's disk may serve R = 1 reads of the range although no peer has vouched
   * for it (`requests/disk_limits.ts`): clients no longer wait for the peers, no peer has answered
   * yet, and the range is not being filled.
   */
  mayAnswerAlone(start: Position): boolean {
    return this.current.state === "alone" && !this.holdings.isFilling(start);
  }

  /**
   * The nodes that recovery waits for, sorted. Until the disk is confirmed as the node's latest or
   * begins to copy its ranges again, these are the peers that have not answered when asked about
   * the disk. After that, they are the owners from which ranges must still be copied.
   */
  get waitingFor(): NodeId[] {
    const { rollCall, holdings, membership: { peers } } = this;
    if (!isTrusted(servingOf(this.current))) return rollCall.unheardOf(peers).toSorted();
    return [...new Set([...holdings.copies.values()].flatMap(({ sources }) => sources))].toSorted();
  }

  /** True if the disk may be an outdated backup, and a peer's answer could still reveal that. */
  private get isAgeOpen(): boolean {
    const { config, membership, rollCall } = this;
    return this.current.age === "used" && rollCall.state !== "closed" &&
      membership.peers.length > 0 && (config.reapIntervalMs !== 0 || membership.era > 0);
  }

  /**
   * True if the disk may be an outdated backup, and no peer has yet answered a boot check, by which
   * a restarted node asks about its disk. Such an answer is certain to be recent, whereas a peer's
   * own call may have been delayed since the time of the backup.
   */
  get isAgeUnchecked(): boolean {
    return this.isAgeOpen && !this.rollCall.isAnswered;
  }

  /**
   * True if node `id` must not see this disk's records yet, because the disk may be outdated. Such
   * a disk may hold values whose tombstones were reaped, so a peer must first report its era in the
   * roll call. That peer's own answer is not enough:
   *
   * 1. n1 starts on a backup from era 3, while n3 is in era 9.
   * 2. n2 has lost its disk, and its era with it. n2 answers first, and has no objection.
   * 3. If n2 could copy from n1 at once, n2 would take in deleted values before n3 exposes n1.
   *
   * So such a disk is also withheld from all nodes while clients wait for the roll call, and until
   * at least one node has answered.
   */
  withholdsFrom(id: NodeId): boolean {
    const { rollCall, membership: { peers } } = this;
    return this.isAgeOpen &&
      (!this.isReady || !rollCall.isAnswered || (peers.includes(id) && !rollCall.hasHeard(id)));
  }

  /**
   * True if background work must send node `id` no record, because the disk may be outdated. The
   * record's era is no protection, since a new disk that has not learned the era accepts any copy.
   * Work that began before the disk came under suspicion must ask too.
   */
  offersNothingTo(id: NodeId): boolean {
    return this.suspicion !== null || this.withholdsFrom(id);
  }

  /**
   * True if this node must neither raise nor confirm an era (a step in reaping tombstones), because
   * a missing disk may still return. That disk may have the only copies of some writes, and two
   * eras later it would be rejected as outdated.
   */
  holdsErasBack(now: Micros): boolean {
    const { boot, doubts, holdings, returnedAt = -Infinity, config, unchecked } = this;
    return this.cause !== null || doubts.areOpen || holdings.neverComplete.length > 0 ||
      unchecked.some(({ id }) => id === boot.self) ||
      Math.abs(now - returnedAt) < config.tombstoneGraceMs * MICROS_PER_MS;
  }

  /**
   * Returns the missing disks that this node *makes up for* in the range: the disks whose loss is
   * the reason for the range's unfinished copy. They are this node's own earlier disks, and those
   * of owners that were removed without a successor.
   */
  makesUpFor(start: Position): readonly MissingDisk[] {
    const copy = this.holdings.copies.get(start);
    // An owner that has left still has its disk, so that disk does not count as missing, unless the
    // membership names another directory for that node.
    const removed = (copy?.removed ?? []).filter((disk) =>
      this.membership.isGone(disk.id) ||
      this.membership.entry(disk.id)?.member.dataId !== disk.dataId
    );
    return copy?.reason === "refill" ? [...this.earlierDisks, ...removed] : removed;
  }

  /** The missing disks that this node answers for in the search for a possible loss. */
  get missingDisks(): readonly MissingDisk[] {
    return [...this.unchecked, ...this.replacedDisks];
  }

  /** The disks whose place this disk takes in the refill that is under way. */
  get replacedDisks(): readonly MissingDisk[] {
    return this.isAdmittedAnew ? [] : this.earlierDisks;
  }

  private get earlierDisks(): MissingDisk[] {
    const { self: id, dataId } = this.boot;
    const serving = servingOf(this.current);
    if (!isFilling(serving) || serving.replaced === null) return [];
    // A node can lose a second disk while it copies its data back. If n1 lost disk A, and then disk
    // B before B was refilled, peers remember B while the membership still names A. Both disks may
    // hold writes, so both count as missing.
    const registered = this.membership.entry(id)?.member.dataId ?? dataId;
    const isEarlier = registered !== dataId && registered !== serving.replaced.dataId;
    const own = [serving.replaced, ...isEarlier ? [lifeOfDirectory(registered)] : []];
    return own.map((life) => ({ id, ...life }));
  }

  /**
   * True if the node takes its disk for a replacement, but was admitted to the cluster with this
   * disk and has no range to refill. Its earlier disk then need not be saved as missing. This
   * happens to a founding member that has left or was removed, and starts on an empty disk. At
   * first that node knows only the initial configuration, which names its old directory.
   */
  private get isAdmittedAnew(): boolean {
    const { boot: { self, dataId }, holdings, membership } = this;
    return this.cause === "replaced" && membership.entry(self)?.member.dataId === dataId &&
      this.knowsItsRanges && !holdings.hasCopyFor("refill");
  }

  /** Returns what recovery saves in the membership document, together with the ring. */
  document(): Partial<MembershipDocument> {
    const { current: { age, olderThan }, doubts: { record }, holdings, returnedAt } = this;
    const { unchecked, unfinishedRestore } = this;
    const serving = servingOf(this.current);
    const replaced = isFilling(serving) && !this.isAdmittedAnew ? serving.replaced : null;
    return {
      // In its first run, a founding member's first disk saves no list of incomplete ranges while
      // it lacks nothing. Until the disk is saved as settled, the absence of that list tells the
      // next start that only the configuration vouches for the disk (`isCalledFirst`).
      ...(age === "first" && holdings.isAllComplete && holdings.copies.size === 0
        ? {}
        : holdings.document()),
      ...(age === "blank" && this.membership.era === 0 ? { blank: true } : {}),
      ...(replaced === null ? {} : { replaced }),
      ...(olderThan.length === 0 ? {} : { olderThan }),
      ...(record === undefined ? {} : { doubts: record }),
      ...(unchecked.length === 0 ? {} : { unchecked }),
      ...(returnedAt === undefined ? {} : { returnedAt }),
      ...(unfinishedRestore === undefined ? {} : { unfinishedRestore }),
    };
  }
}

/**
 * True if this seems to be a founder's first disk: the disk has saved neither that it is settled
 * (needs no refill) nor a list of incomplete ranges, and neither the initial configuration nor the
 * membership names another directory. So a configuration that names no directories, such as one
 * written by hand, matches any disk.
 */
function isCalledFirst(boot: Found, { members }: InitialClusterConfig, known: Membership): boolean {
  const { self, dataId, membership: stored } = boot;
  return !wasEverSettled(boot) && stored?.neverComplete === undefined &&
    [members.find(({ id }) => id === self), known.entry(self)?.member]
      .every((member) => member !== undefined && (member.dataId ?? dataId) === dataId);
}

function trustAtStart(boot: Found, membership: Membership, isFirst: boolean): Trust {
  const { self, dataId, condition, previous, membership: stored } = boot;
  // A member's disk that records an earlier start counts as used, even if it has never saved
  // whether it needs a refill (`condition`). It may be a backup that was taken during the member's
  // first start, before that was saved.
  const wasUsed = (condition !== undefined || membership.isActive(self)) &&
    (previous !== undefined || isUnremembered(boot));
  // A stored membership document does not prove that the disk knows the cluster's era: the host
  // process may have stored a peer's view of the membership before the node handled its first
  // event. On a new disk, such a document has no `neverComplete` list.
  const isUndated = stored?.neverComplete === undefined && membership.era === 0;
  const isBlank = stored?.blank === true || (isUndated && !isFirst && !wasEverSettled(boot));
  const age: Age = isBlank ? "blank" : wasUsed ? "used" : isFirst ? "first" : "new";
  const known = { age, olderThan: stored?.olderThan ?? [] };
  if (condition === "recovering" || stored?.replaced !== undefined || isUnregistered(boot)) {
    const cause = membership.entry(self)?.member.dataId === dataId ? ROLLED_BACK : "replaced";
    return { ...known, state: "replaced", cause, replaced: stored?.replaced ?? null };
  }
  return { ...known, state: wasUsed ? "unconfirmed" : "confirmed" };
}
