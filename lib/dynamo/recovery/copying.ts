/**
 * Carries out the copies that `holdings.ts` asks for, and counts the disks that are missing meanwhile.
 * With W of them the range is in doubt (`doubts.ts`). If this disk is one that a doubt waits for, it hands
 * its records to the owners.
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
import { W_MIN } from "./doubts.ts";
import { removedDisks, verdictOf } from "./lives.ts";

export class Copying {
  /** What other owners were making up for when they copied from this disk, should it be a backup. */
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

  /** The disk has turned out to be another than its node's last one. */
  refill(): void {
    this.node.recovery.holdings.refill((owner) => this.copiers.get(owner) ?? []);
    this.copiers.clear();
  }

  /** A peer lists the range in order to make up for these disks. */
  onListed(range: Interval, peer: NodeId, missing: readonly MissingDisk[]): void {
    const { recovery } = this.node;
    if (missing.length === 0) return;
    if (recovery.makesUpFor(range.start).length > 0) this.count(range, missing);
    if (!("cause" in recovery.trust)) this.copiers.set(peer, missing);
  }

  /** The missing disks of a range, as far as this node knows them without its other owners. */
  missingIn(start: Position): MissingDisk[] {
    const { membership, recovery, ring } = this.node;
    const owners = ring.primaries(ring.rangeAt(start));
    return [...recovery.makesUpFor(start), ...removedDisks(membership, owners)];
  }

  /** Begins copies as far as there is room, and ends those that have no source left. */
  goOn(): void {
    const { liveness, recovery: { holdings } } = this.node;
    for (const [start, { sources }] of holdings.copies) {
      if (sources.length === 0) this.settle(start);
      else if (this.rangeReceiver.hasRoom) {
        const owner = sources.find((id) => liveness.isUp(id));
        if (owner !== undefined) this.rangeReceiver.recover(start, owner);
      }
    }
    if (this.isAwaited && this.node.recovery.cause === null) this.handBack();
  }

  /** Everything that the owner held of the range was copied. */
  onMerged({ start, hasCompleteSource, missing }: RangeTransfer, owner: NodeId): void {
    const { recovery: { holdings }, registry } = this.node;
    const wasIncomplete = holdings.wasNeverComplete(start);
    holdings.onMerged(start, owner, hasCompleteSource, missing);
    if (wasIncomplete !== holdings.wasNeverComplete(start)) registry.save();
    this.settle(start);
  }

  /** Counts what a copy has found so far, and ends it if no source is left. */
  private settle(start: Position): void {
    const { recovery, registry, ring, out } = this.node;
    const copy = recovery.holdings.copies.get(start);
    if (copy === undefined) return;
    const { reason, sources, seen, hasCompleteSource } = copy;
    // Without a missing disk of its own, a slow copy could count disks that were missing one after another.
    if (recovery.makesUpFor(start).length > 0) this.count(ring.range(ring.rangeAt(start)), seen);
    if (sources.length > 0) return;
    recovery.holdings.end(start);
    if (reason === "loss" && hasCompleteSource) recovery.returnedAt = out.now;
    if (reason !== "refill") registry.save();
  }

  /** Raises a doubt if W disks of the range are missing. `seen`: those that its other owners have named. */
  count(range: Interval, seen: readonly MissingDisk[]): void {
    const { boot: { self, incarnation, bootNumber }, recovery, registry, peers } = this.node;
    const missing = [...this.missingIn(range.start), ...seen];
    if (missing.length < W_MIN) return;
    const others = [...peers, ...missing.map(({ id }) => id).filter((id) => id !== self)];
    const finder = `${self} ${incarnation} ${bootNumber}`;
    const news = recovery.doubts.raise(finder, missing, range, recovery.doubts.smallestW(others));
    if (news !== null) registry.save();
    if (news === "new") this.checks.tell(peers);
  }

  // Disks that return -----------------------------------------------------------------------------

  /** Whether a doubt waits for this disk. */
  get isAwaited(): boolean {
    const { recovery } = this.node;
    return recovery.doubts.areOpen && this.node.isMember &&
      recovery.doubts.missing.some((disk) => this.isDisk(disk));
  }

  /** Whether this disk is that missing one, and no older copy of it. */
  private isDisk(missing: MissingDisk): boolean {
    const { boot, recovery: { trust } } = this.node;
    return missing.id === boot.self && verdictOf(missing, boot) === "same" &&
      !trust.olderThan.includes(missing.bootNumber);
  }

  /** The disk is back only when its records have other copies again: it could go missing once more. */
  private handBack(): void {
    const { recovery, registry, out, peers } = this.node;
    if (!this.acts.offerRecords()) return;
    recovery.doubts.onBack((disk) => this.isDisk(disk));
    recovery.returnedAt = out.now;
    registry.save();
    this.checks.tell(peers);
  }

  /**
   * Merges a peer's doubts; true if any of it was new. A lost range whose doubts have all ended has what
   * it will ever get, even if that came from disks of former owners. But fewer than W owners raise no
   * doubt when they lose their disks, so a doubt that does not name this node was about an earlier loss.
   */
  learn(record: DoubtRecord): boolean {
    const { config, recovery: { doubts, holdings }, ring, self } = this.node;
    const isNamed = !holdings.isAllComplete && doubts.missing.some(({ id }) => id === self);
    const doubted = new Set(holdings.isAllComplete ? [] : doubts.startsIn(ring));
    if (!doubts.merge(record)) return false;
    for (const start of doubted.size === 0 ? [] : doubts.startsIn(ring)) doubted.delete(start);
    for (const start of this.lost) {
      const hasQuorum = holdings.othersAt(start).length + 1 >= Math.max(W_MIN, config.w);
      if (doubted.has(start) && (isNamed || hasQuorum)) holdings.setComplete(start, true);
    }
    return true;
  }

  /** The starts of this node's ranges that are lost: it has copied from all other owners, in vain. */
  get lost(): Position[] {
    const { recovery } = this.node;
    return recovery.holdings.neverComplete.filter((start) => recovery.isComplete(start));
  }

  /** Once a second, asks the other owners of lost ranges, and if `inTurn` also the next peer. */
  poll(inTurn: boolean): void {
    const { out: { now }, peers, recovery: { holdings } } = this.node;
    // A clock that was set back must not hold the questions up.
    if (Math.abs(now - this.polledAt) < this.node.knobs.pollEveryMs * MICROS_PER_MS) return;
    this.polledAt = now;
    const owners = new Set(this.lost.flatMap((start) => holdings.othersAt(start)));
    const turn = inTurn ? this.polls++ % peers.length : -1;
    this.checks.ask(peers.filter((peer, i) => i === turn || owners.has(peer)));
  }

  /** The peer has told which of its ranges were never complete on its disk. */
  onAnswer(peer: NodeId, neverComplete: readonly Position[] = []): void {
    const { holdings } = this.node.recovery;
    const lacking = new Set(neverComplete);
    for (const start of this.lost) {
      const isFound = !lacking.has(start) && holdings.othersAt(start).includes(peer);
      if (isFound && !holdings.copies.has(start)) holdings.begin(start, "loss");
    }
  }

  /** From now on, what the owners have of these ranges is all that there is. Returns those that it ends. */
  accept(starts: readonly Position[]): Position[] {
    const { recovery: { holdings, doubts }, ring, peers } = this.node;
    const named = new Set(starts);
    const lost = holdings.neverComplete.filter((start) => named.has(start));
    for (const start of lost) {
      holdings.setComplete(start, true);
      if (holdings.copies.get(start)?.reason === "loss") holdings.end(start);
    }
    const doubtful = doubts.accept(named, ring);
    if (doubtful.length > 0) this.checks.tell(peers);
    return [...new Set([...lost, ...doubtful])].toSorted();
  }
}
