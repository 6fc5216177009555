/**
 * Turns peers' answers and disk results into events for the state machine in `trust.ts`, and
 * carries out that machine's effects.
 *
 * Some events are lasting facts, such as "the other owners have answered", and can become true
 * before the state machine is ready for them. So `advance` offers these events repeatedly, and
 * the machine ignores those that its state does not wait for. A periodic tick retries the
 * calls and saves that have failed.
 */
import type { GossipDriver } from "../gossip/gossip_driver.ts";
import type { MembershipActs } from "../membership/membership_acts.ts";
import type { RangeReceiver } from "../membership/range_receiver.ts";
import type { RangeTransfer } from "../membership/range_transfer.ts";
import type { NodeContext } from "../node_context.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import { type RecoveryState, SETTLED } from "../types/boot.ts";
import type { DoubtRecord } from "../types/doubt.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life } from "../types/life.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import { type BootAnswer, type BootCheck, BootChecks } from "./boot_checks.ts";
import { Copying } from "./copying.ts";
import { DiskAge } from "./disk_age.ts";
import { DiskEvidence } from "./disk_evidence.ts";
import { DiskStateKeeper } from "./disk_state.ts";
import { witnessesOf } from "./lives.ts";
import { LossCheck } from "./loss_check.ts";
import { LostFences } from "./lost_fences.ts";
import { isUnremembered } from "./older_releases.ts";
import { recoveryStateOf } from "./recovery_state.ts";
import {
  isRegistered,
  onCompared,
  registerDirectory,
  registerEpochs,
  unawareOf,
} from "./registration.ts";
import { Restore } from "./restore.ts";
import { Timelines } from "./timelines.ts";
import { isTrusted, servingOf, type TrustEffect, type TrustEvent } from "./trust.ts";

export class RecoveryDriver {
  readonly disk: DiskStateKeeper;
  readonly age: DiskAge;
  readonly copying: Copying;
  readonly restore: Restore;
  readonly timelines: Timelines;
  private readonly checks: BootChecks;
  private readonly evidence: DiskEvidence;
  private readonly lossCheck: LossCheck;
  private readonly lostFences: LostFences;
  /** The digest of the last saved membership. Without gossip, peers are told when it changes. */
  private toldDigest: string;
  private isTicking = false;

  constructor(
    private readonly node: NodeContext,
    private readonly gossipDriver: GossipDriver,
    rangeReceiver: RangeReceiver,
    acts: MembershipActs,
  ) {
    this.disk = new DiskStateKeeper(node);
    this.checks = new BootChecks(node, this.disk);
    this.age = node.registry.screen = new DiskAge(node, this);
    this.copying = new Copying(node, this.checks, rangeReceiver, acts);
    this.restore = new Restore(node, this);
    this.timelines = new Timelines(node, this.checks, this);
    this.evidence = new DiskEvidence(node, this.disk, this);
    this.lossCheck = new LossCheck(node, this.checks);
    this.lostFences = new LostFences(node);
    this.toldDigest = node.registry.durable.digest;
    rangeReceiver.recovery = this;
    gossipDriver.onOwnLife = this;
  }

  get state(): RecoveryState {
    return recoveryStateOf(this.node, this.restore, this.copying, this.lossCheck);
  }

  on(event: TrustEvent): void {
    const { recovery, registry } = this.node;
    const { trust } = recovery;
    const { replacedDisks } = recovery;
    const effects = recovery.apply(event);
    // The disk may be a backup, whose unchecked disks were checked long ago.
    if (effects.includes("refill")) this.lossCheck.clear();
    for (const effect of effects) this.carryOut(effect);
    if (recovery.cause === null) this.lossCheck.add(replacedDisks);
    const mayChangeDocument = event.kind === "other-disk" || event.kind === "dated";
    if (mayChangeDocument && recovery.trust !== trust && recovery.trust.age !== "first") {
      registry.save();
    }
  }

  private carryOut(effect: TrustEffect): void {
    const { node } = this;
    const { recovery, out } = node;
    const { holdings, cause } = recovery;
    switch (effect) {
      case "forget":
        return holdings.forget();
      case "refill":
        // The node may have started on an old directory under a mount point, with its real volume
        // not mounted. Hold back the reaping eras for a grace time, so that the volume does not
        // become too old to return.
        if (cause === "replaced" && node.boot.condition === SETTLED) recovery.returnedAt = out.now;
        this.copying.refill();
        this.disk.save({ condition: "recovering" });
        if (cause !== null) out.emit({ type: "recovering", cause });
        return this.callRoll();
      case "fence":
        return this.lostFences.setAgain();
      case "register":
        return registerEpochs(node);
      case "report":
        return out.emit({ type: "caught-up" });
      case "inquire":
        // The disk may be too old to use. A member saves it as `recovering`, so that it serves no
        // R = 1 reads if the node restarts and reaches no peer.
        if (node.isMember) this.disk.save({ condition: "recovering" });
        this.age.inquire();
        this.checks.ask(node.peers);
        return this.advance();
      case "reboot":
        // The next boot could not find the rollback again if only the heartbeat has shown it.
        node.registry.save();
        return node.registry.afterwards({ kind: "reboot" });
    }
  }

  start(): void {
    const { config, out, peers, recovery } = this.node;
    if (recovery.restoring !== null) return this.wake();
    this.announce();
    if (recovery.trust.state === "replaced") this.carryOut("refill");
    this.evidence.judgeDirectory();
    if (recovery.trust.state !== "confirmed" && peers.length > 0) {
      this.callRoll();
      recovery.rollCall.block(out.now + config.patienceMs * MICROS_PER_MS);
    }
    this.advance();
  }

  private callRoll(): void {
    const { peers, recovery: { rollCall } } = this.node;
    rollCall.open();
    this.checks.ask(rollCall.unheardOf(peers));
  }

  /** Tells peers of this node's present life and status. */
  private announce(): void {
    const { node, disk } = this;
    this.gossipDriver.describe(disk.life, disk.status);
    // Until the node begins to ask peers about its disk, this start needs no separate report. A
    // new disk has nothing for peers to remember yet, and a used disk is reported in the roll call.
    if (node.recovery.rollCall.state !== "idle") this.tellWithoutGossip(witnessesOf(node));
  }

  private tellWithoutGossip(peers: readonly NodeId[]): void {
    if (this.node.config.gossipIntervalMs === 0) this.checks.tell(peers);
  }

  // Evidence of another disk ----------------------------------------------------------------------

  /**
   * Handles a change of the membership. Steps that must wait until the change is durable are in
   * `onMembershipSaved`.
   */
  onRing(before: Ring, after: Ring): void {
    this.checks.onRing();
    this.lostFences.onRing(before, after);
    this.copying.onRing();
    this.lossCheck.onRing();
    this.evidence.judgeDirectory();
    this.wake();
  }

  /** Compares this disk with what a peer remembers of this node's disk, and acts on that. */
  judge(remembered: Life, hasLaterHeartbeat = false): void {
    this.evidence.assess(remembered, hasLaterHeartbeat);
    this.advance();
  }

  // Boot checks -----------------------------------------------------------------------------------

  /**
   * When a peer calls or replies, asks it about this node's disk if the roll call still lacks its
   * answer. That peer is reachable, and may be the only one that knows of a later disk.
   */
  onContact(peer: NodeId): void {
    const { peers, recovery: { rollCall } } = this.node;
    if (rollCall.isUnderWay && !rollCall.hasHeard(peer) && peers.includes(peer)) {
      this.checks.ask([peer]);
    }
  }

  onAsked(request: number, from: NodeId, asked: RequestOf<"boot.check">): void {
    if (this.age.accepts(asked.era)) this.learnDoubts(from, asked.doubts);
    this.checks.answer(request, from, asked);
    this.wake();
  }

  /**
   * Handles a peer's answer to a check of this node's disk. `reply` is null if the call has failed,
   * which says nothing about the disk.
   */
  onReply(check: BootCheck, reply: PeerReply | null): void {
    const answer = reply?.status === "boot" ? reply : null;
    this.checks.end(check, answer);
    if (answer !== null) {
      if (this.age.accepts(answer.membership?.state.era)) this.onAnswer(check, answer);
      else this.age.onAnswer(check.peer, answer);
    }
    this.advance();
  }

  private onAnswer(check: BootCheck, answer: BootAnswer): void {
    const { node } = this;
    const { peer, toldEpoch } = check;
    const { boot, config, membership, recovery: { rollCall, doubts } } = node;
    rollCall.noteAnswer();
    if (answer.membership !== undefined) this.gossipDriver.reconcile(peer, answer.membership);
    const isMember = membership.isActive(peer);
    if (isMember) {
      rollCall.noteMember(peer);
      doubts.onPeerW(peer, answer.w);
      // Only a member whose disk is not `blank` knows the era, the cluster's counter for reaping
      // tombstones. A former member does not, because it has stopped adopting new eras.
      if (answer.blank !== true) this.on({ kind: "dated" });
    }
    onCompared(node, peer, toldEpoch, answer.membership?.parts ?? []);
    this.checks.noteLife(peer, answer.life, answer.lifeStatus);
    const remembers = answer.remembered !== null && this.evidence.assess(answer.remembered);
    // A restarted node normally waits for a peer that remembers its disk. Without gossip, few peers
    // may do so, and after a migration from store format 1 none does. Waiting could then block
    // reads for long, so in both cases any member's answer is enough.
    const isEnough = isMember && (config.gossipIntervalMs === 0 || isUnremembered(boot));
    this.on({ kind: remembers || isEnough ? "remembered" : "answered" });
    this.learnDoubts(peer, answer.doubts);
    this.copying.onAnswer(peer, answer.neverComplete);
    if (isMember) this.lossCheck.onAnswer(check, answer);
  }

  private learnDoubts(peer: NodeId, record: DoubtRecord | undefined): void {
    const { boot, membership, registry, recovery: { doubts } } = this.node;
    if (record === undefined || !membership.isActive(peer) || !this.copying.learn(record)) return;
    registry.save();
    // A doubt's list of missing disks may name a later state of this node's directory, which no
    // peer remembers any more. That shows this disk to be a backup.
    for (const disk of doubts.missing) {
      if (disk.id === boot.self && disk.dataId === boot.dataId) this.evidence.assess(disk);
    }
  }

  // Ends of copies and saves ----------------------------------------------------------------------

  /**
   * Handles the end of a copy from one owner; `isMerged` is false if the copy has failed. A failed
   * copy is not retried at once, which would be a busy loop. The periodic tick retries it.
   */
  onCopied(transfer: RangeTransfer, owner: NodeId, isMerged: boolean): void {
    if (!isMerged) return this.node.recovery.holdings.onFailed(transfer.start, owner);
    this.copying.onMerged(transfer, owner);
    this.advance();
  }

  /**
   * Handles the end of a save of the disk's incarnation and condition, and announces the result.
   */
  onSaved(): void {
    this.disk.onSaved();
    this.announce();
    this.disk.saveNext();
    this.advance();
  }

  /** Handles a failed save of the disk's incarnation and condition. The next tick saves again. */
  onSaveFailed(): void {
    this.disk.onFailed();
    this.wake(true);
  }

  /** Sends peers the news and checks that had to wait until a membership change was durable. */
  onMembershipSaved(): void {
    const { node } = this;
    // The digest leaves out the era, the counter for reaping tombstones: reaping announces it.
    const { digest } = node.registry.durable;
    if (digest !== this.toldDigest) this.tellWithoutGossip(node.peers);
    this.toldDigest = digest;
    if (node.registry.isDurable) this.checks.ask(unawareOf(node));
    this.advance();
  }

  /** Answers `admin accept-loss`, by which an operator gives up the missing data of some ranges. */
  acceptLoss(request: number, starts: readonly Position[]): void {
    const { registry, out } = this.node;
    const ranges = this.copying.accept(starts);
    if (ranges.length > 0) {
      this.on({ kind: "dated" });
      out.emit({ type: "loss-accepted", ranges: ranges.length });
    }
    registry.save();
    registry.afterwards({ kind: "respond", request, reply: { status: "accepted", ranges } });
  }

  // Advancing the state machine -------------------------------------------------------------------

  /**
   * Offers the state machine each event whose condition holds, in the order of recovery's steps,
   * and begins the copies and saves that are due. Stops early while the node refuses all requests.
   */
  private advance(): void {
    const { node, disk } = this;
    const { membership, recovery } = node;
    const { rollCall, holdings } = recovery;
    if (recovery.restoring !== null) return this.wake();
    if (rollCall.state === "idle" && this.needsAnswers) this.callRoll();
    this.advanceRollCall();
    if (node.removal.isOut) return this.wake();
    const isTold = rollCall.isAnswered || node.peers.length === 0;
    // Clients wait after a start so that peers can reveal that the disk is an old backup. If the
    // disk is already known to be `replaced`, its recovery may go on during that wait, once a peer
    // has sent the membership and no boot check is in flight.
    const hasWaited = recovery.isReady || (recovery.trust.state === "replaced" && this.isQuiet);
    if (hasWaited) this.on({ kind: isTold ? "told" : "unanswered" });
    if (membership.era > 0) this.on({ kind: "dated" });
    if (recovery.isUnregistered && node.isMember && unawareOf(node).length === 0) {
      this.on({ kind: "owners-answered" });
    }
    if (isTrusted(servingOf(recovery.trust))) this.copying.advance();
    if (!holdings.hasCopyFor("refill", "new-owner")) this.on({ kind: "copied" });
    if (recovery.cause === null && (node.isMember || disk.wanted.condition !== undefined)) {
      disk.save({ condition: SETTLED });
    }
    // Save that the disk's data has been copied back before putting its directory's id into the
    // membership. Once the id is there, the membership no longer shows that the disk was replaced.
    if (disk.isDurablySettled && isTrusted(servingOf(recovery.trust))) {
      registerDirectory(node);
      if (isRegistered(node)) this.on({ kind: "saved" });
    }
    this.lossCheck.advance();
    if (this.gossipDriver.status !== disk.status) this.announce();
    this.wake();
  }

  /**
   * Closes the roll call, which asks every peer about this node's disk, once all have answered,
   * unless the node refuses all requests. Otherwise ends the clients' wait for the roll call when
   * `hasBlockedEnough` is true.
   */
  private advanceRollCall(): void {
    const { out, peers, removal, recovery: { rollCall } } = this.node;
    const wasBlocking = rollCall.state === "blocking";
    if (rollCall.isUnderWay && !removal.isOut && rollCall.unheardOf(peers).length === 0) {
      rollCall.close();
      this.on({ kind: "all-answered" });
    } else if (this.hasBlockedEnough) {
      rollCall.unblock();
    }
    if (wasBlocking && rollCall.state !== "blocking") {
      out.emit({ type: "boot-checked", heard: rollCall.heardMembers });
    }
  }

  /**
   * True if clients wait for peers to check this node's disk, and should not wait any longer. The
   * wait ends when `patienceMs` is over, when the node refuses all requests anyway, or when one
   * peer has vouched for the disk, none has objected, and no boot check is in flight.
   */
  private get hasBlockedEnough(): boolean {
    const { out, removal, recovery: { rollCall: { blocksUntil }, trust } } = this.node;
    if (blocksUntil === null) return false;
    return out.now >= blocksUntil || removal.isOut ||
      (trust.state === "remembered" && this.isQuiet);
  }

  /** True if some node has answered a check of this node's disk, and no check is in flight. */
  private get isQuiet(): boolean {
    return this.node.recovery.rollCall.isAnswered && !this.checks.areInFlight;
  }

  private wake(isNeeded = this.isWaiting): void {
    if (this.isTicking || !isNeeded) return;
    this.isTicking = true;
    const { deadlines, knobs, out, recovery: { rollCall } } = this.node;
    const tickAt = out.now + knobs.recoveryTickMs * MICROS_PER_MS;
    const at = Math.min(tickAt, rollCall.blocksUntil ?? Infinity);
    deadlines.add(at, { kind: "recovery" });
  }

  onTick(): void {
    const { node, checks } = this;
    const { peers, recovery: { rollCall, doubts, restoring, trust } } = node;
    this.isTicking = false;
    this.disk.saveNext();
    if (restoring !== null) this.restore.poll(restoring);
    else if (trust.state === "suspect" || trust.state === "abandoned") {
      checks.ask(peers);
      this.age.advance();
    } else if (!node.removal.isOut) {
      if (this.needsAnswers) checks.ask(rollCall.unheardOf(peers));
      checks.ask([...checks.owedNews, ...unawareOf(node)]);
      this.lossCheck.ask();
      this.copying.poll(doubts.areOpen || trust.age === "blank");
    }
    this.advance();
  }

  /**
   * True if the node must keep sending boot checks to the peers that have not answered: its disk is
   * neither confirmed as its latest nor refilled from other owners, or it is a member that has yet
   * to learn the era (the counter for reaping tombstones) from a peer.
   */
  private get needsAnswers(): boolean {
    const { isMember, peers, recovery: { trust: { state, age } } } = this.node;
    return (state !== "confirmed" && state !== "refilled") ||
      (age === "blank" && isMember && peers.length > 0);
  }

  private get isWaiting(): boolean {
    const { node } = this;
    const { trust, holdings, doubts } = node.recovery;
    if (node.removal.isOut) return trust.state === "suspect" || node.recovery.isApart;
    return this.needsAnswers || doubts.areOpen || holdings.copies.size > 0 ||
      holdings.neverComplete.length > 0 || this.checks.owedNews.size > 0 ||
      unawareOf(node).length > 0 || this.lossCheck.unchecked.length > 0;
  }

  get isAtRest(): boolean {
    return !this.isWaiting && !this.checks.areInFlight;
  }
}
