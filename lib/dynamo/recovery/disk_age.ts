/**
 * Detects a disk that is a backup from before the last reaping of tombstones, and so could bring
 * deleted keys back. The evidence is the disk's era: a member that was merely down is at most one
 * era behind. See "Why a deleted key cannot come back" in docs/design.md.
 *
 * A node on a used disk does not adopt an era that is two or more ahead, because that would erase
 * the evidence. Nor does a node that has been in step with the cluster since its first start: its
 * machine may have been reverted with its memory.
 *
 * Instead the node becomes a *suspect*: it serves nothing, and holds an *inquiry*, in
 * which it sends boot checks to its peers until it can decide. The suspect is cleared if the disk
 * has no records, if the node was removed and stays out anyway, or if all peers have answered and
 * none is that far ahead. Otherwise the disk is outdated, and the host is told once. A disk of an
 * earlier timeline (`timelines.ts`) goes through the same inquiry, but is never cleared.
 *
 * A former member is not asked about tombstones, so it adopts no era but the first of a timeline.
 * Otherwise its disk would look recent if the node ever became a member again.
 */
import { isNewer, Membership } from "../membership/membership.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import { ROLLED_BACK } from "../types/boot.ts";
import type { Event } from "../types/events.ts";
import type { MemberStatus, NodeId } from "../types/ids.ts";
import type { Life } from "../types/life.ts";
import type { BootAnswer } from "./boot_checks.ts";
import { isLater } from "./lives.ts";
import type { TrustEvent } from "./trust.ts";

const ERAS_BEHIND_MIN = 2;

/** What a node has found out so far while it checks whether its disk is outdated. */
interface Inquiry {
  /** Collects the peers' membership views separately, so that the disk's age stays evident. */
  readonly view: Membership;
  /** Each peer's last answer to this node's question about its disk (a boot check). */
  readonly answers: Map<NodeId, BootAnswer>;
  /**
   * What peers remember of each boot of this node, by boot number. `answers` is not enough: a peer
   * that has restarted on an older disk may have forgotten a boot that it reported earlier.
   */
  readonly lives: Map<number, Life>;
  /** True if the disk holds any record, even a damaged one; null until a scan has found out. */
  hasRecords: boolean | null;
  scan: number | null;
}

export class DiskAge {
  private inquiry: Inquiry | null = null;

  constructor(
    private readonly node: NodeContext,
    private readonly driver: { on(event: TrustEvent): void; judge(remembered: Life): void },
  ) {}

  /**
   * True if `era`, the counter for reaping tombstones, is at least two ahead of this disk's era.
   * A member that was merely down is at most one era behind.
   */
  isBehind(era = 0): boolean {
    return era >= this.node.membership.era + ERAS_BEHIND_MIN;
  }

  /**
   * Suspects a used disk of being outdated if a peer's `era`, the counter for reaping tombstones,
   * is at least two ahead, unless this node was removed. Returns false while the node serves
   * nothing because it has a `Recovery.suspicion`.
   */
  accepts(era: number | undefined, status = this.statusAfter([])): boolean {
    const { membership, recovery, self } = this.node;
    if (status !== "removed" && this.node.out.guard("disk-outdated", this.isBehind(era))) {
      const reason = `The disk of ${self} is older than the last reaping of tombstones (it is of ` +
        `era ${membership.era}, the cluster of era ${era}), and may hold keys that were deleted since`;
      const wasInStep = recovery.trust.age !== "used" &&
        this.node.out.guard("era-skipped", recovery.wasInStep);
      this.driver.on({ kind: "behind", reason, wasInStep });
    }
    return recovery.suspicion === null;
  }

  /**
   * Returns the part of a membership update that this node may merge. An update without an era (the
   * counter for reaping tombstones) is returned whole. Of any other update, a node whose disk is
   * under suspicion gets at most the other members' entries.
   *
   * A former member gets no era but that of the cluster's founding or last restore. The same holds
   * for a disk that may be outdated, until a peer has answered a boot check. Otherwise delayed
   * messages could hide the age of a backup:
   *
   * 1. n1 starts on a backup from era 7, while the cluster is in era 10.
   * 2. Old messages of eras 8 and 9 arrive. Each is only one era ahead, so n1 adopts both.
   * 3. n2 answers with era 10, and n1 looks like a node that was merely down.
   */
  learnable(news: MembershipState): MembershipState {
    if (news.era === undefined) return news;
    const status = this.statusAfter(news.members);
    if (!this.accepts(news.era, status)) return this.addressesIn(news);
    const isFormer = status === "left" || status === "removed";
    return this.node.out.guard("era-unchecked", isFormer || this.node.recovery.isAgeUnchecked)
      ? { ...news, era: news.restored?.era ?? 0 }
      : news;
  }

  /** Returns the member status of this node with this data directory, once `entries` are merged. */
  private statusAfter(entries: MembershipState["members"]): MemberStatus | undefined {
    const { membership, boot: { self, dataId } } = this.node;
    const known = membership.entry(self);
    const told = entries.find(({ member }) => member.id === self);
    const entry = told !== undefined && (known === undefined || isNewer(told, known))
      ? told
      : known;
    return entry?.removedData?.includes(dataId) === true ? "removed" : entry?.memberStatus;
  }

  // Asking the peers whether the disk is outdated -------------------------------------------------

  inquire(): void {
    const { initialConfig, self, membership, recovery } = this.node;
    const own = recovery.isApart ? undefined : membership.document();
    const view = new Membership(initialConfig, self, own);
    this.inquiry = { view, answers: new Map(), lives: new Map(), hasRecords: null, scan: null };
    this.advance();
  }

  /**
   * Merges `news` into the separate membership that a node keeps while its disk may be outdated.
   * Returns the only part that the node itself may learn: the other members' entries, because its
   * host needs their addresses. Returns no entries if no such check of the disk is under way.
   */
  private addressesIn(news: MembershipState): MembershipState {
    this.inquiry?.view.merge(news);
    const members = news.members.filter(({ member }) => member.id !== this.node.self);
    return { members: this.inquiry === null ? [] : members, tokens: [], registers: [] };
  }

  onAnswer(peer: NodeId, answer: BootAnswer): void {
    const state = answer.membership?.state;
    if (state !== undefined) this.node.registry.learn(this.addressesIn(state));
    this.inquiry?.answers.set(peer, answer);
    const life = answer.remembered;
    const known = life && this.inquiry?.lives.get(life.bootNumber);
    if (life && (!known || isLater(life, known))) this.inquiry?.lives.set(life.bootNumber, life);
    this.decide();
  }

  /**
   * Begins the scan that shows whether the disk has any record, if that scan is still needed. Also
   * tries again to decide whether the disk is outdated, because a peer that has not answered may
   * have been removed.
   */
  advance(): void {
    const { inquiry } = this;
    if (inquiry?.hasRecords === null) inquiry.scan ??= this.node.out.scan("disk-age", {}, null, 1);
    this.decide();
  }

  onScanned({ id, records, cached, damaged, keyless, next }: Event & { kind: "scanned" }): void {
    if (this.inquiry?.scan !== id) return;
    this.inquiry.hasRecords = next !== null ||
      [records, cached, damaged, keyless].some((found) => (found?.length ?? 0) > 0);
    this.decide();
  }

  onScanFailed(id: number): void {
    if (this.inquiry?.scan === id) this.inquiry.scan = null;
  }

  private decide(): void {
    if (this.inquiry === null) return;
    const { isMember: wasMember, recovery, registry, out, boot: { self, dataId } } = this.node;
    const { view, answers, lives, hasRecords } = this.inquiry;
    // Only a peer's answer to this node's own question (a boot check) counts as proof that the disk
    // is too old. Other messages may bring only a part of that peer's view of the membership.
    const isShown = [...answers.values()].some((answer) => this.isBehind(eraOf(answer)));
    // If all peers have answered and none is two eras of tombstone reaping ahead, the disks that
    // were ahead are gone. A restart would find no evidence either, so this disk is cleared, unless
    // it has missed a restore from snapshots.
    const isRefuted = !isShown && !recovery.isApart &&
      view.peers.every((peer) => answers.has(peer));
    if (!(isShown || isRefuted) || hasRecords === null) return;
    const isRemoved = view.isGone(self) || view.entry(self)?.removedData?.includes(dataId) === true;
    if (!recovery.isApart && (isRefuted || !hasRecords || isRemoved)) {
      this.inquiry = null;
      recovery.wasInStep = false;
      this.driver.on({ kind: "cleared", isEmpty: !hasRecords });
      registry.learn(isRefuted ? { ...view.state(), era: 0 } : view.state());
      // A disk that is not outdated may still be a backup, such as an empty one. So it is compared
      // at once with what peers have reported of this node's earlier boots. Otherwise the disk
      // would seem to be the latest until the peers answer again.
      for (const life of lives.values()) this.driver.judge(life);
      // A member's disk that is two eras of tombstone reaping behind counts as a backup, whatever
      // its peers remember of the disk.
      if (isShown && wasMember && !isRemoved && this.node.isMember) {
        this.driver.on({ kind: "other-disk", cause: ROLLED_BACK, life: null });
      }
      return;
    }
    const refillable = isRefillable(self, this.inquiry);
    if (refillable === null) return;
    this.inquiry = null;
    this.driver.on({ kind: "condemned" });
    out.emit({ type: "disk-outdated", refillable, reason: recovery.suspicion ?? "" });
  }
}

function eraOf({ membership }: BootAnswer): number {
  return membership?.state.era ?? 0;
}

/**
 * Returns true if each of the node's ranges has another owner with a complete disk, so that the
 * host may set this disk aside. Returns false if all other owners of some range lack that range,
 * and null while more answers are needed. A recovering owner counts as lacking the range: its
 * refill waits for this node, so waiting for that owner would be a deadlock. Removed owners are
 * left out.
 */
function isRefillable(self: NodeId, { view, answers }: Inquiry): boolean | null {
  const { ring } = view;
  const lacking = new Map([...answers].map(([id, each]) => [id, new Set(each.neverComplete)]));
  let verdict: boolean | null = true;
  for (const range of ring.rangesOf(self)) {
    const others = ring.primaries(range).filter((id) => id !== self && !view.isGone(id));
    const lacks = (id: NodeId): boolean =>
      answers.get(id)?.lifeStatus === "recovering" ||
      lacking.get(id)?.has(ring.range(range).start) === true;
    if (others.every(lacks)) return false;
    const isComplete = (id: NodeId, answer = answers.get(id)): boolean =>
      answer?.lifeStatus === "settled" && eraOf(answer) >= view.era - 1 && !lacks(id);
    if (!others.some((id) => isComplete(id))) verdict = null;
  }
  return verdict;
}
