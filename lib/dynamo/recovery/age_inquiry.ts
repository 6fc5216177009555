/**
 * What becomes of a disk that lags by two eras (`disk_age.ts`). The node asks every peer for its view of
 * the membership and the state of its disk, again and again until it can decide. It never stores their
 * era, so another start finds the same evidence.
 *
 * Two kinds of disks lag and go on: one without records, such as that of a node that has left, and one
 * of a removed node, which stays out anyway. Any other is outdated, and the host is told once.
 */
import { Membership } from "../membership/membership.ts";
import { partDigestsOf } from "../membership/membership_difference.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { Position } from "../ring/position.ts";
import type { Event } from "../types/events.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { PeerReply } from "../types/peer_messages.ts";

/** How often peers are asked again, ms. */
const TICK_MS = 250;

/** Asks one peer. */
export class AgeQuestion {
  readonly kind = "disk-age";
  constructor(readonly id: number, readonly peer: NodeId) {}
}

interface PeerDisk {
  readonly status: LifeStatus;
  readonly era: number;
  readonly neverComplete: ReadonlySet<Position>;
}

/** What is known so far. */
interface Findings {
  /** This node's view of the membership, merged with those of its peers. */
  readonly view: Membership;
  /** What each peer last said of its own disk. */
  readonly disks: Map<NodeId, PeerDisk>;
  /** Null until the disk was looked at. */
  hasRecords: boolean | null;
  scan: number | null;
}

export class AgeInquiry {
  /** Null unless an inquiry is under way. */
  private findings: Findings | null = null;
  private readonly asked = new Set<NodeId>();

  constructor(
    private readonly node: NodeContext,
    private readonly own: { readonly life: Life },
  ) {
    node.diskAge.inquiry = this;
  }

  begin(): void {
    const { initialConfig, self, membership } = this.node;
    const view = new Membership(initialConfig, self, membership.document());
    this.findings = { view, disks: new Map(), hasRecords: null, scan: null };
    this.onTick();
  }

  onTick(): void {
    const { findings, node: { out, deadlines } } = this;
    if (findings === null) return;
    if (findings.hasRecords === null) findings.scan ??= out.scan("age-inquiry", {}, null, 1);
    for (const peer of findings.view.peers) this.ask(peer);
    deadlines.add(out.now + TICK_MS * MICROS_PER_MS, { kind: "disk-age" });
    // The peers that it waits for may have been removed.
    this.decide(findings);
  }

  /** The node itself learns only who the other members are: its host needs their addresses. */
  onTold(state: MembershipState): void {
    if (this.findings === null) return;
    this.findings.view.merge(state);
    const members = state.members.filter(({ member }) => member.id !== this.node.self);
    this.node.registry.learn({ members, tokens: [], registers: [] });
  }

  private ask(peer: NodeId): void {
    if (this.asked.has(peer)) return;
    this.asked.add(peer);
    const { node, own: { life } } = this;
    const question = new AgeQuestion(node.out.nextId(), peer);
    const conversation = node.conversations.add(question, { kind: "self" });
    const membership = partDigestsOf(node.registry.durable.state);
    node.calls.ask(conversation, peer, {
      method: "boot.check",
      life,
      status: "unconfirmed",
      membership,
    });
  }

  /** `reply` is null if there was none. */
  onReply({ id, peer }: AgeQuestion, reply: PeerReply | null): void {
    const { findings } = this;
    this.node.conversations.end(id);
    this.asked.delete(peer);
    if (findings === null || reply?.status !== "boot") return;
    const state = reply.membership?.state;
    if (state !== undefined) this.onTold(state);
    const neverComplete = new Set(reply.neverComplete);
    findings.disks.set(peer, { status: reply.lifeStatus, era: state?.era ?? 0, neverComplete });
    this.decide(findings);
  }

  onScanned({ id, records, cached, damaged, keyless, next }: Event & { kind: "scanned" }): void {
    const { findings } = this;
    if (findings?.scan !== id) return;
    findings.hasRecords = next !== null ||
      [records, cached, damaged, keyless].some((found) => (found?.length ?? 0) > 0);
    this.decide(findings);
  }

  onScanFailed(id: number): void {
    if (this.findings?.scan === id) this.findings.scan = null;
  }

  private decide(findings: Findings): void {
    const { diskAge, registry, out } = this.node;
    const { view, disks, hasRecords } = findings;
    // Only an answer brings the whole view of a member that is ahead.
    const isShown = [...disks.values()].some(({ era }) => diskAge.isBehind(era));
    // The disks that were ahead may all be gone. Another start would find no evidence either.
    const isRefuted = !isShown && view.peers.every((peer) => disks.has(peer));
    if (!(isShown || isRefuted) || hasRecords === null) return;
    if (isRefuted || !hasRecords || this.isRemovedIn(view)) {
      this.findings = null;
      diskAge.clear(!hasRecords);
      registry.learn(isRefuted ? { ...view.state(), era: 0 } : view.state());
      return;
    }
    const refillable = this.isRefillable(findings);
    if (refillable === null) return;
    this.findings = null;
    out.emit({ type: "disk-outdated", refillable, reason: diskAge.suspicion ?? "" });
  }

  private isRemovedIn(view: Membership): boolean {
    const { self, dataId } = this.node.boot;
    return view.isGone(self) || view.entry(self)?.removedData?.includes(dataId) === true;
  }

  /**
   * Whether each range of this node has another owner with a complete disk; null while that cannot be
   * told. An owner that recovers is not waited for, because it waits for this node.
   */
  private isRefillable({ view, disks }: Findings): boolean | null {
    const { self } = this.node;
    const { ring } = view;
    let answer: boolean | null = true;
    for (const range of ring.rangesOf(self)) {
      const { start } = ring.range(range);
      const others = ring.primaries(range).filter((id) => id !== self && !view.isGone(id))
        .map((id) => disks.get(id));
      const lacks = (disk?: PeerDisk): boolean =>
        disk?.status === "recovering" || disk?.neverComplete.has(start) === true;
      if (others.every(lacks)) return false;
      const isComplete = (disk?: PeerDisk): boolean =>
        disk?.status === "settled" && disk.era >= view.era - 1 && !lacks(disk);
      if (!others.some(isComplete)) answer = null;
    }
    return answer;
  }
}
