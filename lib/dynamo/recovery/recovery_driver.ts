/**
 * Checks with the peers whether this node's data is complete, and copies what is missing.
 * `recovery_core.ts` and `lives.ts` decide what the answers mean.
 *
 * At every start but a directory's first, the node asks every peer what it remembers of it. Peers
 * that cannot be reached are asked again for as long as it matters. What the node learns about
 * itself is durable before a peer hears of it; otherwise two boots could use one incarnation.
 */
import type { Conversation } from "../conversations.ts";
import type { GossipDriver } from "../gossip/gossip_driver.ts";
import { partDigestsOf } from "../membership/membership_difference.ts";
import type { RangeReceiver } from "../membership/range_receiver.ts";
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { RecoveryCause, RecoveryState } from "../types/boot.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { noteCheckedLife } from "./boot_answers.ts";
import { DiskStateKeeper } from "./disk_state.ts";
import { INCARNATION_MAX, verdictOf, witnessesOf } from "./lives.ts";
import { LostFences } from "./lost_fences.ts";
import { LostRanges } from "./lost_ranges.ts";
import type { RecoveryCore } from "./recovery_core.ts";
import { Registration } from "./registration.ts";

/** Asks a peer what it remembers of this node. */
export class BootCheck {
  readonly kind = "boot-check";
  /** `Registration` explains `toldEpoch`. */
  constructor(readonly id: number, readonly peer: NodeId, readonly toldEpoch?: number) {}
}

/** Peers that did not answer are asked again at this interval. */
const TICK_MS = 250;

export class RecoveryDriver {
  readonly lostRanges: LostRanges;
  private readonly recovery: RecoveryCore;
  private readonly heard = new Set<NodeId>();
  private readonly asked = new Set<NodeId>();
  /** Without gossip, these peers have yet to be told of this node's latest life. */
  private readonly untold = new Set<NodeId>();
  /** A check with a lower id than this was sent before the latest news. */
  private untoldSince = 0;
  private toldDigest: string;
  private isTicking = false;
  /** The first round ends then at the latest, so a tick comes then. */
  private patienceEndsAt = 0;
  /** True once peers have to be asked. A peer that makes contact is then asked too. */
  private asksOthers = false;
  private readonly disk: DiskStateKeeper;
  private readonly lostFences: LostFences;
  private readonly registration: Registration;

  constructor(
    private readonly node: NodeContext,
    private readonly gossipDriver: GossipDriver,
    private readonly rangeReceiver: RangeReceiver,
  ) {
    this.recovery = node.recovery;
    this.disk = new DiskStateKeeper(node);
    this.lostFences = new LostFences(node, this.heard);
    this.lostRanges = new LostRanges(node, rangeReceiver);
    this.registration = new Registration(node);
    this.toldDigest = node.registry.durable.digest;
    rangeReceiver.onRecovered = this;
    gossipDriver.onOwnLife = this;
  }

  /** True if clients may ask: every peer was asked once, or there was no need to. */
  get isReady(): boolean {
    return this.recovery.roundEndsAt === null;
  }

  get state(): RecoveryState {
    const { recovery, node } = this;
    const unheard = node.peers.filter((peer) => !this.heard.has(peer));
    const isWaiting = !recovery.isOver;
    const { neverComplete } = node.past;
    return {
      status: !isWaiting ? "settled" : recovery.cause === null ? "unconfirmed" : "recovering",
      cause: recovery.cause,
      ranges: recovery.rangesLeft,
      waitingFor: !isWaiting
        ? []
        : recovery.cause === null || !recovery.hasReport("membership")
        ? unheard
        : recovery.waitingFor(),
      ...(neverComplete.length === 0 ? {} : { neverComplete }),
    };
  }

  // What is told of this life ---------------------------------------------------------------------

  get life(): Life {
    const { dataId, bootNumber } = this.node.boot;
    const { incarnation, writes } = this.node;
    return { dataId, incarnation, bootNumber, writes };
  }

  /** Nothing is told before it is durable. */
  get status(): LifeStatus {
    if (this.disk.saved.condition === "recovering") return "recovering";
    const isSettled = this.recovery.isOver && this.disk.saved.condition === "whole";
    return isSettled ? "settled" : "unconfirmed";
  }

  /** Tells peers of this node's present life and status. */
  private announce(): void {
    this.gossipDriver.describe(this.life, this.status);
    // At a directory's first start there is nothing to remember yet.
    if (this.asksOthers) this.tell(witnessesOf(this.node));
  }

  // The beginning ---------------------------------------------------------------------------------

  start(): void {
    const { node, recovery } = this;
    this.patienceEndsAt = node.out.now + node.config.patienceMs * MICROS_PER_MS;
    this.announce();
    this.judgeDirectory();
    if (node.peers.length === 0) recovery.advance("confirmed");
    if (!recovery.isOver) {
      recovery.onRound({ kind: "begin", endsAt: this.patienceEndsAt });
      this.askOthers();
    }
    this.goOn();
  }

  /** Members come and go, or their directories are known by now. The rest waits for the disk. */
  onRing(before: Ring, after: Ring): void {
    this.lostFences.onRing(before, after);
    for (const known of [this.heard, this.recovery.knownBy]) {
      for (const peer of known) if (!this.node.peers.includes(peer)) known.delete(peer);
    }
    this.judgeDirectory();
    if (!this.node.past.isEmpty) this.wake();
    if (this.recovery.cause !== null || this.recovery.rangesLeft === 0) return;
    // The node owns a range that it has not taken over: an earlier node with its id did.
    this.lostFences.setAgain();
    this.askOthers();
  }

  /** Compares this directory with the one that the membership knows. */
  private judgeDirectory(): void {
    const { node, recovery } = this;
    const { membership, boot, self } = node;
    if (node.removal.isRemoved || !membership.isActive(self)) return;
    const registered = membership.entry(self)?.member.dataId;
    const isMarked = boot.condition === "recovering";
    const isOther = registered === undefined
      ? this.disk.saved.condition !== "whole"
      : registered !== boot.dataId;
    if (isOther && registered !== undefined) this.noteEarlierDisk();
    // A removed node's id was admitted again before all its ranges had got other owners.
    const inherits = this.disk.wanted.condition === undefined && node.past.neverComplete.length > 0;
    // A used disk whose place another one had taken: the mount may have failed again.
    if (isOther && node.past.wasWhole && recovery.mayBecome("replaced")) {
      node.past.foundAt = node.out.now;
    }
    if (isOther || inherits) this.begin("replaced");
    else if (isMarked) this.begin("restored");
    // A range may become this node's own without a transfer. Until it was copied, the next start
    // must not take the disk for complete.
    const condition = recovery.cause === null && recovery.rangesLeft === 0 ? "whole" : "recovering";
    if (this.disk.wanted.condition !== condition) this.disk.save({ condition });
  }

  private noteEarlierDisk(): void {
    if (this.node.past.onNotFirst()) this.node.registry.save();
  }

  private begin(cause: RecoveryCause): void {
    if (!this.recovery.mayBecome(cause)) return;
    const { node } = this;
    const { membership, ring } = node;
    this.recovery.begin(cause, ring, (id) => membership.isGone(id));
    this.disk.save({ condition: "recovering", refilled: true });
    // What the disk lacks must be durable before it is called whole.
    if (!node.past.isEmpty) node.registry.save();
    node.out.emit({ type: "recovering", cause });
    this.askOthers();
  }

  // Asking ----------------------------------------------------------------------------------------

  private askOthers(): void {
    this.asksOthers = true;
    for (const peer of this.node.peers) if (!this.heard.has(peer)) this.ask(peer);
    this.wake();
  }

  private ask(peer: NodeId): void {
    if (this.asked.has(peer)) return;
    const { node } = this;
    const check = new BootCheck(node.out.nextId(), peer, this.registration.toldEpoch);
    const conversation = node.conversations.add(check, { kind: "self" });
    const { timeoutMs } = node.config;
    const { state } = node.registry.durable;
    const own = { life: this.life, status: this.status, membership: partDigestsOf(state) };
    this.asked.add(peer);
    node.calls.send(
      conversation,
      peer,
      withEra({ method: "boot.check", ...own }, state.era),
      timeoutMs,
    );
    node.calls.watch(check.id, node.out.now, timeoutMs);
  }

  /** A peer that makes contact can be asked. */
  onContact(peer: NodeId): void {
    if (this.asksOthers && !this.heard.has(peer) && this.node.peers.includes(peer)) this.ask(peer);
  }

  onReply(conversation: Conversation, check: BootCheck, reply: PeerReply): void {
    const { node, recovery } = this;
    const isAccepted = reply.status === "boot" &&
      node.diskAge.acceptsAnswer(check.peer, reply.membership?.state.era);
    if (!isAccepted) return this.onFailed(check);
    node.conversations.end(conversation.coordinator.id);
    this.asked.delete(check.peer);
    recovery.onReport("membership");
    recovery.onRound({ kind: "answer" });
    if (reply.membership === undefined) {
      if (check.id > this.untoldSince) this.untold.delete(check.peer);
    } else this.gossipDriver.reconcile(check.peer, reply.membership);
    // A former member follows no eras.
    if (node.past.isBlank && reply.blank !== true && node.membership.isActive(check.peer)) {
      node.past.isBlank = false;
      node.registry.save();
    }
    node.diskAge.onLearned(check.peer);
    if (node.membership.isActive(check.peer)) this.heard.add(check.peer);
    this.lostFences.onHeard();
    this.registration.onCompared(check.peer, check.toldEpoch, reply.membership?.parts ?? []);
    noteCheckedLife(node, check.peer, reply.life, reply.lifeStatus);
    if (reply.remembered !== null) this.assess(reply.remembered);
    this.lostRanges.onAnswer(check.peer, reply.neverComplete);
    this.onWord();
    this.goOn();
  }

  /** A failed call says nothing about the disk. */
  onFailed(check: BootCheck): void {
    this.node.conversations.end(check.id);
    this.asked.delete(check.peer);
    this.onWord();
    this.goOn();
  }

  /**
   * The first round ends when all peers have answered, or one that remembers the disk has and no
   * call is open.
   */
  private onWord(): void {
    const isAnswered = this.isKnown && this.asked.size === 0;
    if (isAnswered || this.node.peers.every((peer) => this.heard.has(peer))) this.endFirstRound();
  }

  /**
   * True if a peer remembers this disk and nothing later. Any answer is enough where few can remember
   * it: without gossip, and at the first start after a migration.
   */
  private get isKnown(): boolean {
    const { config, boot } = this.node;
    return this.recovery.hasReport("disk") ||
      ((config.gossipIntervalMs === 0 || boot.migrated === true) && this.heard.size > 0);
  }

  private endFirstRound(): void {
    if (this.isReady) return;
    this.recovery.onRound({ kind: this.heard.size === 0 ? "end-unanswered" : "end" });
    this.node.out.emit({ type: "boot-checked", heard: [...this.heard].toSorted() });
  }

  /** Gossip has brought what a peer remembers of this node. */
  judge(remembered: Life): void {
    this.assess(remembered);
    this.goOn();
  }

  private assess(remembered: Life): void {
    const { node, recovery } = this;
    const { boot } = node;
    const verdict = verdictOf(remembered, boot);
    if (verdict === "current" || remembered.incarnation >= INCARNATION_MAX) return;
    if (remembered.incarnation >= this.disk.wanted.incarnation) {
      this.disk.save({ incarnation: remembered.incarnation + 1 });
    }
    if (verdict === "older" || (verdict === "unrelated" && this.isCreatedAnew)) {
      this.noteEarlierDisk();
    }
    if (!recovery.mayBecome("restored")) return;
    if (verdict === "older") this.begin("restored");
    else if (verdict === "same") recovery.onReport("disk");
    else if (this.isCreatedAnew) this.begin("replaced");
  }

  /**
   * True if only this directory's own initial configuration says that it is the member's, and it
   * was never used before: a node that started its cluster alone was started again on an empty
   * disk.
   */
  private get isCreatedAnew(): boolean {
    const { boot, membership, self } = this.node;
    return boot.previous === undefined && membership.entry(self)?.version === 1;
  }

  /** The state of the disk has become durable. */
  onSaved(): void {
    this.disk.onSaved();
    this.announce();
    this.disk.saveNext();
    this.goOn();
  }

  /** The next tick repeats the save. */
  onSaveFailed(): void {
    this.disk.onFailed();
    this.wake();
  }

  /** Without gossip, this node informs these peers of its life until each has answered. */
  private tell(peers: readonly NodeId[]): void {
    if (this.node.config.gossipIntervalMs !== 0) return;
    for (const peer of peers) this.untold.add(peer);
    this.untoldSince = this.node.out.nextId();
    this.wake();
    for (const peer of this.untold) this.ask(peer);
  }

  // Filling the disk ------------------------------------------------------------------------------

  private wake(): void {
    if (this.isTicking) return;
    this.isTicking = true;
    this.schedule();
  }

  private schedule(): void {
    const { patienceEndsAt, node: { out: { now }, deadlines } } = this;
    const endsAt = !this.recovery.isOver && patienceEndsAt > now ? patienceEndsAt : Infinity;
    deadlines.add(Math.min(now + TICK_MS * MICROS_PER_MS, endsAt), { kind: "recovery" });
  }

  onTick(): void {
    const { node } = this;
    if (node.out.now >= (this.recovery.roundEndsAt ?? Infinity)) this.endFirstRound();
    this.disk.saveNext();
    if (!this.recovery.isOver) this.askOthers();
    for (const peer of this.untold) if (node.peers.includes(peer)) this.ask(peer);
    for (const peer of [...this.unaware, ...this.lostRanges.takeDuePeers()]) this.ask(peer);
    this.goOn();
    this.isTicking = this.isWaiting;
    if (this.isTicking) this.schedule();
  }

  /** True if the node has recovered and has told every peer that must know. */
  get isAtRest(): boolean {
    return !this.isWaiting && this.asked.size === 0;
  }

  private get isWaiting(): boolean {
    return !this.recovery.isOver || !this.isReady || this.node.past.neverComplete.length > 0 ||
      this.node.peers.some((peer) => this.untold.has(peer)) || this.unaware.length !== 0;
  }

  private get unaware(): NodeId[] {
    return this.registration.unaware(this.heard);
  }

  /** Does what has become possible since the last event. */
  private goOn(): void {
    const { node, recovery } = this;
    if (node.removal.isOut) return this.endFirstRound();
    const others = node.peers;
    if (others.length === 0) recovery.onReport("membership");
    if (recovery.cause === null) {
      // One peer that remembers the disk is enough, but the others are given time to remember
      // something later. Or all have answered, and none remembers it.
      const isSure = (this.isKnown && this.isReady) || others.every((peer) => this.heard.has(peer));
      if (isSure) recovery.advance("confirmed");
      if (recovery.isConfirmed) this.onSettled();
    } else if (!recovery.hasReport("membership")) return;
    else this.lostFences.setAgain();
    const mayHearOfMoves = this.lostFences.mayBeNeeded && this.asked.size > 0;
    recovery.onRound({ kind: mayHearOfMoves ? "expect-moves" : "expect-none" });
    this.registration.registerEpochs(this.heard);
    for (const [start, owners] of recovery.entries()) {
      if (!this.rangeReceiver.hasRoom) break;
      const owner = owners.find((id) => node.liveness.isUp(id));
      if (owner !== undefined) this.rangeReceiver.recover(start, owner);
    }
    this.lostRanges.copy();
    if (this.isWaiting) this.wake();
    // A fence that is not durable yet would be lost with the next start.
    const isCaughtUp = recovery.isOver && this.disk.wanted.condition === "recovering";
    if (isCaughtUp && node.registry.isDurable && !recovery.awaitsMoves) this.onCaughtUp();
  }

  private onCaughtUp(): void {
    this.recovery.advance("caught-up");
    this.disk.save({ condition: "whole" });
    this.node.out.emit({ type: "caught-up" });
  }

  private onSettled(): void {
    this.endFirstRound();
    if (this.gossipDriver.status !== this.status) this.announce();
    if (this.disk.saved.condition === "whole") this.registration.registerDirectory();
  }

  /** Everything that the owner held of the range was copied. `wasComplete`: its disk ever was. */
  onRangeMerged(start: Position, owner: NodeId, wasComplete: boolean): void {
    const { past, registry, out } = this.node;
    if (wasComplete && past.onComplete(start)) {
      if (this.recovery.isComplete(start)) past.foundAt = out.now;
      registry.save();
    }
    this.recovery.onMerged(start, owner);
    this.goOn();
  }

  /** The next tick tries another owner: one that refuses at once must not be asked in a loop. */
  onRangeFailed(start: Position, owner: NodeId): void {
    this.recovery.onFailed(start, owner);
  }

  /** A view of the membership has become durable. */
  onMembershipSaved(): void {
    // The digest leaves out the era, because the nodes that reap announce each new one.
    const { digest } = this.node.registry.durable;
    if (digest !== this.toldDigest) this.tell(this.node.peers);
    this.toldDigest = digest;
    if (this.registration.isDurable) this.disk.endRefill();
    for (const peer of this.unaware) this.ask(peer);
    this.goOn();
  }
}
