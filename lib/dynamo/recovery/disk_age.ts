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
 * *suspect* instead, and asks every peer for its view and the state of its disk until it can decide. Two
 * kinds of disks lag and go on: one without records, and one of a removed node, which stays out anyway.
 * Any other is outdated, and the host is told once. A disk of an earlier timeline (`timelines.ts`) asks in
 * the same way, but never goes on.
 *
 * A former member is not asked about tombstones, so it adopts no era but the first of a timeline. Otherwise
 * its disk would look recent, should it ever take a member's place again.
 */
import { isNewer, Membership } from "../membership/membership.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { Event } from "../types/events.ts";
import type { MemberStatus, NodeId } from "../types/ids.ts";
import type { Life } from "../types/life.ts";
import type { BootAnswer } from "./boot_checks.ts";
import type { TrustEvent } from "./trust.ts";

const ERAS_BEHIND_MIN = 2;

/** What a suspect knows so far. */
interface Inquiry {
  /** This node's view of the membership, merged with those of its peers. */
  readonly view: Membership;
  /** What each peer last said. */
  readonly answers: Map<NodeId, BootAnswer>;
  /** Null until the disk was looked at. */
  hasRecords: boolean | null;
  scan: number | null;
}

export class DiskAge {
  private inquiry: Inquiry | null = null;

  constructor(
    private readonly node: NodeContext,
    private readonly driver: { on(event: TrustEvent): void; judge(remembered: Life): void },
  ) {}

  /** Whether a member of that era shows that the disk has lost one. */
  isBehind(era = 0): boolean {
    return era >= this.node.membership.era + ERAS_BEHIND_MIN;
  }

  /** Takes note of a peer's era. False if the node is a suspect. */
  accepts(era: number | undefined, status = this.statusAfter([])): boolean {
    const { membership, recovery, self } = this.node;
    if (status !== "removed" && this.isBehind(era)) {
      const reason = `The disk of ${self} is older than the last reaping of tombstones (it is of ` +
        `era ${membership.era}, the cluster of era ${era}), and may hold keys that were deleted since`;
      this.driver.on({ kind: "behind", reason });
    }
    return recovery.suspicion === null;
  }

  /** What may be learned of news of the membership. Late messages must not raise the era step by step. */
  learnable(news: MembershipState): MembershipState {
    if (news.era === undefined) return news;
    const status = this.statusAfter(news.members);
    if (!this.accepts(news.era, status)) return this.addressesIn(news);
    const isFormer = status === "left" || status === "removed";
    return isFormer || this.node.recovery.isAgeUnchecked
      ? { ...news, era: news.restored?.era ?? 0 }
      : news;
  }

  /** The status of this node with this directory, once these entries are merged. */
  private statusAfter(entries: MembershipState["members"]): MemberStatus | undefined {
    const { membership, boot: { self, dataId } } = this.node;
    const known = membership.entry(self);
    const told = entries.find(({ member }) => member.id === self);
    const entry = told !== undefined && (known === undefined || isNewer(told, known))
      ? told
      : known;
    return entry?.removedData?.includes(dataId) === true ? "removed" : entry?.memberStatus;
  }

  // The inquiry of a suspect ----------------------------------------------------------------------

  inquire(): void {
    const { initialConfig, self, membership, recovery } = this.node;
    const own = recovery.isApart ? undefined : membership.document();
    const view = new Membership(initialConfig, self, own);
    this.inquiry = { view, answers: new Map(), hasRecords: null, scan: null };
    this.goOn();
  }

  /** A suspect learns only who the other members are: its host needs their addresses. */
  private addressesIn(news: MembershipState): MembershipState {
    this.inquiry?.view.merge(news);
    const members = news.members.filter(({ member }) => member.id !== this.node.self);
    return { members: this.inquiry === null ? [] : members, tokens: [], registers: [] };
  }

  onAnswer(peer: NodeId, answer: BootAnswer): void {
    const state = answer.membership?.state;
    if (state !== undefined) this.node.registry.learn(this.addressesIn(state));
    this.inquiry?.answers.set(peer, answer);
    this.decide();
  }

  /** Looks at the disk if that is still to do. And the peers that it waits for may have been removed. */
  goOn(): void {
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
    const { recovery, registry, out, boot: { self, dataId } } = this.node;
    const { view, answers, hasRecords } = this.inquiry;
    // Only an answer brings the whole view of a member that is ahead.
    const isShown = [...answers.values()].some((answer) => this.isBehind(eraOf(answer)));
    // The disks that were ahead may all be gone. Another start would find no evidence either.
    const isRefuted = !isShown && !recovery.isApart &&
      view.peers.every((peer) => answers.has(peer));
    if (!(isShown || isRefuted) || hasRecords === null) return;
    const isRemoved = view.isGone(self) || view.entry(self)?.removedData?.includes(dataId) === true;
    if (!recovery.isApart && (isRefuted || !hasRecords || isRemoved)) {
      this.inquiry = null;
      this.driver.on({ kind: "cleared", isEmpty: !hasRecords });
      registry.learn(isRefuted ? { ...view.state(), era: 0 } : view.state());
      // Until its peers answer again, an empty backup would pass for a disk that nobody has objected to.
      for (const { remembered } of answers.values()) if (remembered) this.driver.judge(remembered);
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
 * Whether each range of the node has another owner with a complete disk; null while that cannot be
 * told. An owner that recovers is not waited for, because it waits for this node.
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
