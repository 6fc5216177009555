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

/** What a start finds on the disk. */
type Found =
  & Pick<Boot, "self" | "dataId" | "restored">
  & OlderFields
  & { readonly [Name in "previous" | "membership"]?: Boot[Name] | undefined };

export class Recovery {
  readonly holdings: Holdings;
  readonly doubts: Doubts;
  readonly rollCall = new RollCall();
  /** The peers that have stored this node's present membership entry: see `registration.ts`. */
  readonly entryHolders = new Set<NodeId>();
  /**
   * When a missing disk last came back. That disk may lack writes which other missing disks have,
   * so the eras stand still for another `tombstoneGraceMs`, in which those can return too. The time
   * is also set when a settled directory turns out not to be the node's, so that the right one can
   * return.
   */
  returnedAt: Micros | undefined;
  /** See `MembershipDocument`. */
  unfinishedRestore: string | undefined;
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
  }

  get trust(): Trust {
    return this.current;
  }

  /** The only way in which the trust changes. */
  apply(event: TrustEvent): readonly TrustEffect[] {
    const [trust, ...effects] = next(this.current, event);
    this.current = trust;
    return effects;
  }

  onRing(before: Ring, after: Ring): void {
    const stage = this.cause === null ? "done" : this.knowsItsRanges ? "filling" : "untold";
    this.holdings.onRing(before, after, stage);
    const { peers } = this.membership;
    this.rollCall.keepOnly(peers);
    for (const peer of this.entryHolders) if (!peers.includes(peer)) this.entryHolders.delete(peer);
  }

  /** True if clients may ask: every peer has had its time to answer, or there was no need to. */
  get isReady(): boolean {
    return this.rollCall.state !== "blocking";
  }

  /** Why the disk is being refilled; null if no refill is under way. */
  get cause(): RecoveryCause | null {
    const serving = servingOf(this.current);
    return isFilling(serving) ? serving.cause : null;
  }

  /** The name of the restore that the node waits for; null if there is none. */
  get restoring(): string | null {
    const { restored, membership } = this.boot;
    return this.current.state === "restoring" ? awaitedRestore(restored, membership) : null;
  }

  /** True if the disk may be of another timeline than the peers', so views must not be mixed. */
  get isApart(): boolean {
    return this.current.state === "restoring" || this.current.state === "abandoned";
  }

  /**
   * Why the node serves nothing, if it waits for a restore or its disk seems outdated; otherwise
   * null.
   */
  get suspicion(): string | null {
    return "reason" in this.current ? this.current.reason : null;
  }

  get knowsItsRanges(): boolean {
    return knowsItsRanges(servingOf(this.current));
  }

  /** True if the node may have forgotten epochs that it began, and so must begin no new one. */
  get isUnregistered(): boolean {
    const { state } = servingOf(this.current);
    return state === "replaced" || state === "registering";
  }

  /**
   * True if the disk is trusted for reads of the range that starts there. While the node has a
   * `suspicion`, this describes the state that it would resume: `Removal.isOut` turns all reads away.
   */
  isTrustedAt(start: Position): boolean {
    return isTrusted(servingOf(this.current)) && !this.holdings.isFilling(start);
  }

  /** True if no peer could be reached to confirm the disk, which may then serve R = 1 reads. */
  mayAnswerAlone(start: Position): boolean {
    return this.current.state === "alone" && !this.holdings.isFilling(start);
  }

  /**
   * The nodes that recovery waits for, sorted. While the disk is not trusted, these are the peers
   * that have not answered the roll call. After that, they are the owners that ranges must still be
   * copied from.
   */
  get waitingFor(): NodeId[] {
    const { rollCall, holdings, membership: { peers } } = this;
    if (!isTrusted(servingOf(this.current))) return rollCall.unheardOf(peers).toSorted();
    return [...new Set([...holdings.copies.values()].flatMap(({ sources }) => sources))].toSorted();
  }

  /** Whether the disk may be an outdated backup, and some peer could still say so. */
  private get isAgeOpen(): boolean {
    const { config, membership, rollCall } = this;
    return this.current.age === "used" && rollCall.state !== "closed" &&
      membership.peers.length > 0 && (config.reapIntervalMs !== 0 || membership.era > 0);
  }

  /**
   * True if the disk may be outdated and no peer has answered a boot check yet. Only such an answer
   * is certain to be recent: any other message may have been delayed since the time of the backup.
   */
  get isAgeUnchecked(): boolean {
    return this.isAgeOpen && !this.rollCall.isAnswered;
  }

  /**
   * True if node `id` must not see this disk's records yet. An outdated disk may hold values whose
   * tombstones were reaped, so each peer must report its era first. One answer is not enough:
   *
   * 1. n1 starts on a backup from era 3, while n3 is in era 9.
   * 2. n2 has lost its disk, and its era with it. It answers first, and has no objection.
   * 3. If n2 could copy from n1 at once, it would take in deleted values before n3 exposes n1.
   *
   * So nobody sees the records until all peers have had their time to answer.
   */
  withholdsFrom(id: NodeId): boolean {
    const { rollCall, membership: { peers } } = this;
    return this.isAgeOpen &&
      (!this.isReady || !rollCall.isAnswered || (peers.includes(id) && !rollCall.hasHeard(id)));
  }

  /**
   * True if this node must neither raise nor confirm an era. A missing disk may have the only
   * copies of some writes, and two eras later that disk would be rejected as outdated.
   */
  holdsErasBack(now: Micros): boolean {
    const { doubts, holdings, returnedAt = -Infinity, config } = this;
    return this.cause !== null || doubts.areOpen || holdings.neverComplete.length > 0 ||
      Math.abs(now - returnedAt) < config.tombstoneGraceMs * MICROS_PER_MS;
  }

  /**
   * The missing disks that this node *makes up for* in the range: those whose loss is the reason
   * for its unfinished copy. They are its own earlier disks, and those of owners that were removed
   * without a successor.
   */
  makesUpFor(start: Position): readonly MissingDisk[] {
    const { self: id, dataId } = this.boot;
    const serving = servingOf(this.current);
    const copy = this.holdings.copies.get(start);
    // A node that merely leaves still has its disk, so that one counts for no doubt.
    const removed = (copy?.removed ?? []).filter((disk) =>
      this.membership.isGone(disk.id) ||
      this.membership.entry(disk.id)?.member.dataId !== disk.dataId
    );
    if (copy?.reason !== "refill" || !isFilling(serving) || serving.replaced === null) {
      return removed;
    }
    // A node can lose a second disk during a refill. If n1 lost A, and then B before B was filled,
    // peers remember B while the membership still names A. Both may hold writes, so both count.
    const registered = this.membership.entry(id)?.member.dataId ?? dataId;
    const isEarlier = registered !== dataId && registered !== serving.replaced.dataId;
    const own = [serving.replaced, ...isEarlier ? [lifeOfDirectory(registered)] : []];
    return [...own.map((life) => ({ id, ...life })), ...removed];
  }

  /**
   * True if the node was admitted with this disk and has no range to refill, so that its earlier
   * disk need not be saved as missing. This happens to a founder that has left or was removed: on
   * an empty disk it first knows only the initial configuration, and takes its disk for replaced.
   */
  private get isAdmittedAnew(): boolean {
    const { boot: { self, dataId }, holdings, membership } = this;
    return this.cause === "replaced" && membership.entry(self)?.member.dataId === dataId &&
      this.knowsItsRanges && !holdings.hasCopyFor("refill");
  }

  /** This part of the membership document. It is durable together with the ring. */
  document(): Partial<MembershipDocument> {
    const { current: { age, olderThan }, doubts: { record }, holdings, returnedAt } = this;
    const { unfinishedRestore } = this;
    const serving = servingOf(this.current);
    const replaced = isFilling(serving) && !this.isAdmittedAnew ? serving.replaced : null;
    return {
      // A `first` disk saves no `neverComplete` list. The list's absence tells the next start that
      // only the configuration vouches for the disk: see `isCalledFirst`.
      ...(age === "first" && holdings.isAllComplete && holdings.copies.size === 0
        ? {}
        : holdings.document()),
      ...(age === "blank" && this.membership.era === 0 ? { blank: true } : {}),
      ...(replaced === null ? {} : { replaced }),
      ...(olderThan.length === 0 ? {} : { olderThan }),
      ...(record === undefined ? {} : { doubts: record }),
      ...(returnedAt === undefined ? {} : { returnedAt }),
      ...(unfinishedRestore === undefined ? {} : { unfinishedRestore }),
    };
  }
}

/**
 * True if the initial configuration is the only evidence that this is a founder's first disk. A
 * configuration written by hand names no directories, and so matches any disk.
 */
function isCalledFirst(boot: Found, { members }: InitialClusterConfig, known: Membership): boolean {
  const { self, dataId, membership: stored } = boot;
  return !wasEverSettled(boot) && stored?.neverComplete === undefined &&
    [members.find(({ id }) => id === self), known.entry(self)?.member]
      .every((member) => member !== undefined && (member.dataId ?? dataId) === dataId);
}

function trustAtStart(boot: Found, membership: Membership, isFirst: boolean): Trust {
  const { self, dataId, condition, previous, membership: stored } = boot;
  // A member's disk may also have been copied during its first start, before it had a condition.
  const wasUsed = (condition !== undefined || membership.isActive(self)) &&
    (previous !== undefined || isUnremembered(boot));
  // A stored document does not prove that the disk knows the era: the host may have stored a peer's
  // view before the node's first step. Such a document has no `neverComplete` list.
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
