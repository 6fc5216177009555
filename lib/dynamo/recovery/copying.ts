/**
 * Runs the copies of ranges that `holdings.ts` asks for, and detects when they may miss writes.
 *
 * Both sides of a copy report the missing disks that they know of. This file counts those disks,
 * and raises a doubt (`doubts.ts`) when W disks of a range, and at least two, are missing. If such
 * a disk returns, its records are handed to their owners. See "Ranges in doubt" in docs/design.md.
 *
 * For example, with W = 2, n2 and n3 start before their volumes V2 and V3 are mounted:
 *
 * 1. n2 and n3 store a put on V2 and V3 while n1 is down.
 * 2. n1 returns. n2 and n3 restart on empty directories, and refill. When n2 asks for n3's keys, n3
 *    adds that V3 is missing. n2 counts V2 and V3, and raises a doubt. Overlapping refills cannot
 *    miss each other, because the node that asks first finds the other refill unfinished.
 * 3. n2 restarts on V2, offers all its records to their owners, and then marks V2 as back. Fewer
 *    than W disks are missing, so the doubt ends.
 *
 * If V2 and V3 return at once, the two directories that stood in for them are W missing disks
 * themselves: they too may have taken writes.
 */
import type { MembershipActs } from "../membership/membership_acts.ts";
import type { RangeReceiver } from "../membership/range_receiver.ts";
import type { RangeTransfer } from "../membership/range_transfer.ts";
import type { NodeContext } from "../node_context.ts";
import type { Interval } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import type { DoubtRecord, MissingDisk } from "../types/doubt.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { BootChecks } from "./boot_checks.ts";
import { startsOf, W_MIN } from "./doubts.ts";
import { removedDisks, verdictOf } from "./lives.ts";

export class Copying {
  /**
   * The missing disks that each peer last reported when it copied from this disk. The map is kept
   * only in memory, and only until a refill of this disk begins. The map matters if this disk turns
   * out to be a backup after the peer's refill has ended:
   *
   * 1. With W = 2, only n1 and n2 have a write. n1 restarts on an older backup, and n2 on an empty
   *    disk. The peers that answer n1 remember no later life, so n1 trusts its disk.
   * 2. n2 refills from n1 and n3. n2 counts one missing disk, its own, and finishes.
   * 3. n4 comes back and reports a later life of n1, so n1 refills too.
   * 4. n2 has finished, and reports no missing disk. Without this map, n1 would count only its own
   *    missing disk, and the write would be gone without any doubt being raised.
   *
   * The map is not saved, because the node could not tell a refill before a backup from one after
   * the rollback (hole 5 in docs/guarantees.md).
   */
  private readonly copiers = new Map<NodeId, readonly MissingDisk[]>();
  private polledAt: Micros = -Infinity;
  private polls = 0;

  constructor(
    private readonly node: NodeContext,
    private readonly checks: BootChecks,
    private readonly rangeReceiver: RangeReceiver,
    private readonly acts: MembershipActs,
  ) {}

  onRing(): void {
    for (const id of this.copiers.keys()) {
      if (!this.node.peers.includes(id)) this.copiers.delete(id);
    }
  }

  /** Begins to copy all owned ranges again, usually as this disk is a replacement or a backup. */
  refill(): void {
    const { out, recovery } = this.node;
    const wasCopied = out.guard("backup-copied", this.copiers.size > 0);
    recovery.holdings.refill((owner) => wasCopied ? this.copiers.get(owner) ?? [] : []);
    this.copiers.clear();
  }

  /** Handles the missing disks that a peer reports when it asks for the keys of a range to copy. */
  onListed(range: Interval, peer: NodeId, missing: readonly MissingDisk[]): void {
    const { recovery } = this.node;
    if (missing.length === 0) return;
    if (recovery.makesUpFor(range.start).length > 0) this.count(range, missing);
    if (!("cause" in recovery.trust)) this.copiers.set(peer, missing);
  }

  /** Returns the range's missing disks that this node knows of without asking other owners. */
  missingIn(start: Position): MissingDisk[] {
    const { membership, recovery, ring } = this.node;
    const owners = ring.primaries(ring.rangeAt(start));
    return [...recovery.makesUpFor(start), ...removedDisks(membership, owners)];
  }

  /**
   * Begins transfers for the ranges that this node must still copy, while `RangeReceiver` has room,
   * and ends the copies that have no owner left to copy from. If this is a missing disk that the
   * cluster waits for, and it is not being refilled, also hands its records back to their owners.
   */
  advance(): void {
    const { liveness, recovery: { holdings } } = this.node;
    for (const [start, { sources }] of holdings.copies) {
      if (sources.length === 0) this.review(start);
      else if (this.rangeReceiver.hasRoom) {
        const owner = sources.find((id) => liveness.isUp(id));
        if (owner !== undefined) this.rangeReceiver.recover(start, owner);
      }
    }
    if (this.isAwaited && this.node.recovery.cause === null) this.handBack();
  }

  /** Records that this node has copied everything that `owner` held of the transfer's range. */
  onMerged({ start, hasCompleteSource, missing }: RangeTransfer, owner: NodeId): void {
    const { recovery: { holdings }, registry } = this.node;
    const wasIncomplete = holdings.wasNeverComplete(start);
    holdings.onMerged(start, owner, hasCompleteSource, missing);
    if (wasIncomplete !== holdings.wasNeverComplete(start)) registry.save();
    this.review(start);
  }

  /** Counts the missing disks found while copying a range, and ends the copy if it is done. */
  private review(start: Position): void {
    const { recovery, registry, ring, out } = this.node;
    const copy = recovery.holdings.copies.get(start);
    if (copy === undefined) return;
    const { reason, sources, seen, hasCompleteSource } = copy;
    // Count the missing disks only if this node is copying the range because of one. Otherwise
    // a slow copy could add up disks that were never missing at the same time, such as n2's disk,
    // which was refilled in the morning, and n3's, which was lost at noon.
    if (recovery.makesUpFor(start).length > 0) this.count(ring.range(ring.rangeAt(start)), seen);
    if (out.guard("sources-left", sources.length > 0)) return;
    recovery.holdings.end(start);
    if (reason === "loss" && hasCompleteSource) recovery.returnedAt = out.now;
    if (reason !== "refill") registry.save();
  }

  /**
   * Declares that the range may have lost writes if its missing disks, including those `seen` by
   * other owners, belong to at least `Doubts.smallestW` nodes.
   */
  count(range: Interval, seen: readonly MissingDisk[]): void {
    const { boot: { self, incarnation, bootNumber }, recovery, registry, peers } = this.node;
    const missing = [...this.missingIn(range.start), ...seen];
    if (!this.node.out.guard("disks-missing", missing.length >= W_MIN)) return;
    const others = [...peers, ...missing.map(({ id }) => id).filter((id) => id !== self)];
    const finder = `${self} ${incarnation} ${bootNumber}`;
    const news = recovery.doubts.raise(finder, missing, range, recovery.doubts.smallestW(others));
    if (news !== null) registry.save();
    if (news === "new") this.checks.tell(peers);
  }

  // Disks that return -----------------------------------------------------------------------------

  /** True if this node is a member, and runs on a missing disk that the cluster waits for. */
  get isAwaited(): boolean {
    const { recovery } = this.node;
    return recovery.doubts.areOpen && this.node.isMember &&
      recovery.doubts.missing.some((disk) => this.isDisk(disk));
  }

  /**
   * True if this node's disk is the disk `missing`, and is not known to be a backup of that disk.
   * `verdictOf` alone cannot tell: after a refill and a restart, a backup's incarnation and count
   * of changes may have overtaken those of the missing disk. `olderThan` still lists that disk's
   * last known boot.
   */
  private isDisk(missing: MissingDisk): boolean {
    const { boot, recovery: { trust } } = this.node;
    return missing.id === boot.self && verdictOf(missing, boot) === "same" &&
      !this.node.out.guard("not-the-missing-disk", trust.olderThan.includes(missing.bootNumber));
  }

  /**
   * Offers this returned disk's readable records to their owners, and marks it as back once the
   * owners have confirmed them. If the cluster stopped waiting for the disk before that, the disk
   * could go missing again with the only copy of a write.
   */
  private handBack(): void {
    const { recovery, registry, out, peers } = this.node;
    if (out.guard("not-handed-back", !this.acts.offerRecords())) return;
    recovery.doubts.onBack((disk) => this.isDisk(disk));
    recovery.returnedAt = out.now;
    registry.save();
    this.checks.tell(peers);
  }

  /**
   * Merges a peer's doubts, which name the ranges that may lack writes because disks are missing,
   * and returns true if anything was new.
   *
   * If the merge ends the last doubt about a lost range, the range becomes complete on this disk:
   * enough missing disks have handed their records back, or an operator has given them up. Waiting
   * for an owner with a complete disk would not work, because the returned disks may belong to
   * former owners.
   *
   * The exception is a range with one owner or fewer than W, whose loss raises no doubt of its own:
   *
   * 1. A doubt waits for disks of n2 and n3, and n1 has become the range's only owner.
   * 2. n1 loses its disk. The range is lost, but one missing disk raises no doubt.
   * 3. The old doubt ends. That says nothing about n1's data, so the range must stay lost.
   *
   * The merge makes such a range complete only if a doubt was waiting for a disk of this node.
   */
  learn(record: DoubtRecord): boolean {
    const { config, recovery: { doubts, holdings }, ring, self } = this.node;
    const isNamed = !holdings.isAllComplete && doubts.hasRangesFor(self);
    const doubted = new Set(holdings.isAllComplete ? [] : doubts.startsIn(ring));
    if (!doubts.merge(record)) return false;
    for (const start of doubted.size === 0 ? [] : doubts.startsIn(ring)) doubted.delete(start);
    for (const start of this.lost) {
      const hasQuorum = holdings.othersAt(start).length + 1 >= Math.max(W_MIN, config.w);
      if (doubted.has(start) && (isNamed || hasQuorum)) holdings.setComplete(start, true);
    }
    return true;
  }

  /**
   * The starts of the *lost* ranges: this disk is trusted for reads of them, but is not known to
   * have received all their data.
   */
  get lost(): Position[] {
    const { recovery } = this.node;
    return recovery.holdings.neverComplete.filter((start) => recovery.isTrustedAt(start));
  }

  /**
   * Asks the other owners of ranges whose data was lost whether they have the data again. With
   * `inTurn`, also asks one peer in rotation, to exchange news of missing disks or to learn the
   * cluster's era. Does nothing if the last poll was less than `pollEveryMs` ago.
   */
  poll(inTurn: boolean): void {
    const { out: { now }, peers, recovery: { holdings } } = this.node;
    // Without `Math.abs`, setting the clock back would stop the polls until it had caught up.
    if (Math.abs(now - this.polledAt) < this.node.knobs.pollEveryMs * MICROS_PER_MS) return;
    this.polledAt = now;
    const owners = new Set(this.lost.flatMap((start) => holdings.othersAt(start)));
    const turn = inTurn ? this.polls++ % peers.length : -1;
    this.checks.ask(peers.filter((peer, i) => i === turn || owners.has(peer)));
  }

  /** Begins to copy each range with lost data that `peer` owns and does not call incomplete. */
  onAnswer(peer: NodeId, neverComplete: readonly Position[] = []): void {
    const { holdings } = this.node.recovery;
    const lacking = new Set(neverComplete);
    for (const start of this.lost) {
      const isFound = !lacking.has(start) && holdings.othersAt(start).includes(peer);
      if (isFound && !holdings.copies.has(start)) holdings.begin(start, "loss");
    }
  }

  /**
   * Carries out `admin accept-loss`: the owned ranges among `starts` count as complete with
   * whatever data they have. A doubt (a report of possibly lost writes) ends only if all its ranges
   * are among `starts`. Returns the starts of the ranges whose loss or doubt has ended.
   */
  accept(starts: readonly Position[]): Position[] {
    const { recovery: { holdings, doubts }, ring, peers } = this.node;
    const named = new Set(starts);
    const lost = holdings.neverComplete.filter((start) => named.has(start));
    for (const start of lost) {
      holdings.setComplete(start, true);
      if (holdings.copies.get(start)?.reason === "loss") holdings.end(start);
    }
    const ended = doubts.accept(named, ring);
    if (ended.length > 0) this.checks.tell(peers);
    return [...new Set([...lost, ...ended.flatMap((doubt) => startsOf(doubt, ring))])].toSorted();
  }
}
