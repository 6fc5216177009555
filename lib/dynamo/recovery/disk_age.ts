/**
 * Whether this node's disk is a backup from before the last reaping. Such a disk may hold values whose
 * tombstones are gone everywhere, and any repair would bring them back.
 *
 * An era begins only when every member has the one before on its disk (`reaping.ts`). So a member that
 * was merely down is at most one era behind, however long it was away. A disk that is two behind has
 * lost an era that it had confirmed. And a disk that was copied in era e, before a tombstone, meets
 * only members of era e + 2 or later once it has agreed to that tombstone's removal.
 *
 * The disk's era is the only evidence, so the node never adopts an era that is two ahead. It becomes a
 * *suspect* instead, and takes part in nothing until `age_inquiry.ts` has decided. Before it knows a
 * peer's era it gives that peer no record. What it sends by itself carries its era, and is refused.
 *
 * A former member is not asked about tombstones, so it adopts no era at all. Otherwise its disk would
 * look recent, should it ever take a member's place again.
 */
import { isNewer, type Membership } from "../membership/membership.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import { type Boot, wasUsed } from "../types/boot.ts";
import type { MemberStatus, NodeId } from "../types/ids.ts";

const ERAS_BEHIND_MIN = 2;

export class DiskAge {
  inquiry: { begin(): void; onTold(news: MembershipState): void } | null = null;
  /** Why the node is a suspect, for people; null while it is none. */
  suspicion: string | null = null;
  /** False for a disk that has nothing from an earlier start that could be too old. */
  private mayBeOld: boolean;
  /** No peer has answered since the start. Other messages may be older than the backup. */
  private awaitsAnswer: boolean;
  /** Peers whose era is not known yet. */
  private readonly unheard: Set<NodeId>;
  /** The peers as of the last news; null if the disk need not wait for their eras. */
  private peers: readonly NodeId[] | null;

  /** `isReaping`: whether this node's settings let tombstones go. `isBlank`: see `DiskPast`. */
  constructor(
    private readonly boot: Boot,
    private readonly membership: Membership,
    isReaping: boolean,
    isBlank: boolean,
  ) {
    this.mayBeOld = wasUsed(boot) && !isBlank;
    // A node without peers asks nobody.
    this.awaitsAnswer = this.mayBeOld && membership.peers.length > 0 &&
      (isReaping || membership.era > 0);
    this.unheard = new Set(this.awaitsAnswer ? membership.peers : []);
    this.peers = this.awaitsAnswer ? membership.peers : null;
  }

  /** Whether the disk may be too old, and no peer could say so yet. */
  get isUnchecked(): boolean {
    return this.awaitsAnswer && this.membership.peers.length > 0;
  }

  /** Whether a member of that era shows that the disk has lost one. */
  isBehind(era = 0): boolean {
    return this.mayBeOld && era >= this.membership.era + ERAS_BEHIND_MIN;
  }

  /**
   * Whether the peer must get nothing from this disk yet. The first to answer may have lost its own era,
   * so nobody gets anything until all have had their time to answer (`isReady`).
   */
  withholdsFrom(peer: NodeId, isReady: boolean): boolean {
    return this.isUnchecked || (this.unheard.size > 0 && (!isReady || this.unheard.has(peer)));
  }

  /** Takes note of a peer's era. False if the node is a suspect. */
  accepts(era: number | undefined, status = this.statusAfter([])): boolean {
    // A removed node stays out anyway.
    if (this.suspicion === null && status !== "removed" && this.isBehind(era)) {
      this.suspicion = `The disk of ${this.boot.self} is older than the last reaping of ` +
        `tombstones (it is of era ${this.membership.era}, the cluster of era ${era}), and may ` +
        "hold keys that were deleted since";
      this.inquiry?.begin();
    }
    return this.suspicion === null;
  }

  /** The same for the era in a peer's own boot check. */
  onAsked(peer: NodeId, era: number | undefined): void {
    if (this.accepts(era)) this.unheard.delete(peer);
  }

  /** The same for a peer's answer to a boot check, with the era if it is a later one. */
  acceptsAnswer(peer: NodeId, era: number | undefined): boolean {
    if (!this.accepts(era)) return false;
    this.awaitsAnswer = false;
    this.unheard.delete(peer);
    return true;
  }

  /** What may be learned of news of the membership. Late messages must not raise the era step by step. */
  learnable(news: MembershipState): MembershipState {
    if (news.era === undefined) return news;
    const status = this.statusAfter(news.members);
    if (this.accepts(news.era, status)) {
      const isFormer = status === "left" || status === "removed";
      return isFormer || this.isUnchecked ? { ...news, era: 0 } : news;
    }
    this.inquiry?.onTold(news);
    return { members: [], tokens: [], registers: [] };
  }

  /** The status of this node with this directory, once these entries are merged. */
  private statusAfter(entries: MembershipState["members"]): MemberStatus | undefined {
    const { self, dataId } = this.boot;
    const known = this.membership.entry(self);
    const told = entries.find(({ member }) => member.id === self);
    const entry = told !== undefined && (known === undefined || isNewer(told, known))
      ? told
      : known;
    return entry?.removedData?.includes(dataId) === true ? "removed" : entry?.memberStatus;
  }

  /**
   * News of the membership was merged, maybe from the answer of a peer. Former members are not waited for,
   * but those are that a backup cannot know of.
   */
  onLearned(answerer?: NodeId): void {
    const { membership, peers, unheard } = this;
    if (peers === null) return;
    this.peers = membership.peers;
    if (answerer !== undefined || unheard.size > 0) {
      for (const peer of membership.peers) if (!peers.includes(peer)) unheard.add(peer);
    }
    for (const peer of unheard) {
      if (peer === answerer || !membership.isActive(peer)) unheard.delete(peer);
    }
  }

  /** The disk `isEmpty`, or the node is kept out as a removed one, or no member is ahead any more. */
  clear(isEmpty: boolean): void {
    this.suspicion = null;
    if (!isEmpty) return;
    this.mayBeOld = this.awaitsAnswer = false;
    this.unheard.clear();
    this.peers = null;
  }
}
