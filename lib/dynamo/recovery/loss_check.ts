/**
 * Finds W disks that were missing together, whatever ranges their nodes own. A sloppy write may be
 * on any W nodes, so the comparison among a range's owners (`copying.ts`) does not find them all.
 * See "A possible loss" in docs/design.md.
 *
 * A node keeps a missing disk *unchecked* if it was the node's own, or a removed member's. Once the
 * disk's copies have been made again, the node asks every member which disks it has unchecked. If
 * the answers name disks of W nodes, it raises a doubt without ranges. For example, with W = 2:
 *
 * 1. n1 and n2 share no range. They accept a put while they are cut off, and then lose their disks.
 * 2. n1 starts on an empty disk, and is refilled. Its check waits for n2, which is down.
 * 3. n2 starts on an empty disk. Neither check can end without the other node's answer, so the first
 *    to end finds both disks unchecked.
 */
import type { NodeContext } from "../node_context.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import type { BootAnswer, BootCheck, BootChecks } from "./boot_checks.ts";
import { removedDisks } from "./lives.ts";

interface Round {
  /** Only the answers to boot checks with higher ids count. */
  readonly after: number;
  /** The unchecked disks of each member that has answered. */
  readonly answers: Map<NodeId, readonly MissingDisk[]>;
}

export class LossCheck {
  private round: Round | null = null;
  /** The peers at the last change of the ring; none if this node was no member then. */
  private members: readonly NodeId[];
  /** The disks whose check has ended, until that is saved. A restart would check them again. */
  private unsaved: readonly MissingDisk[] = [];

  constructor(private readonly node: NodeContext, private readonly checks: BootChecks) {
    this.members = node.isMember ? node.peers : [];
  }

  /** The nodes whose missing disks keep the cluster from being healthy, because of this check. */
  get unchecked(): NodeId[] {
    return [...new Set([...this.node.recovery.unchecked, ...this.unsaved].map(({ id }) => id))];
  }

  get unheard(): NodeId[] {
    const { round, node: { peers } } = this;
    return round === null ? [] : peers.filter((id) => !round.answers.has(id));
  }

  add(disks: readonly MissingDisk[]): void {
    const { config, recovery, registry } = this.node;
    if (disks.length === 0 || !config.sloppy) return;
    recovery.unchecked = [...recovery.unchecked, ...disks];
    this.round = null;
    registry.save();
    this.count([]);
  }

  clear(): void {
    this.node.recovery.unchecked = [];
    this.round = null;
  }

  onRing(): void {
    const { isMember, membership, peers, recovery } = this.node;
    const earlier = this.members;
    this.members = isMember ? peers : [];
    if (recovery.cause === null || recovery.hasCaughtUp) {
      this.add(removedDisks(membership, earlier));
    }
  }

  /** Begins a round of questions once the copies have been made, and ends it once all have answered. */
  advance(): void {
    const { membership, out, recovery, registry, ring } = this.node;
    if (registry.isDurable) this.unsaved = [];
    if (recovery.unchecked.length === 0) return;
    if (this.round === null) {
      const isCopying = recovery.cause !== null || recovery.holdings.copies.size > 0 ||
        recovery.unchecked.some(({ id }) => membership.isGone(id) && ring.rangesOf(id).length > 0);
      if (isCopying) return;
      this.round = { after: out.nextId(), answers: new Map() };
      this.ask();
    }
    if (out.guard("member-unheard", this.unheard.length > 0)) return;
    this.unsaved = [...this.unsaved, ...recovery.unchecked];
    this.clear();
    registry.save();
  }

  ask(): void {
    this.checks.ask(this.unheard.filter((id) => this.node.liveness.isUp(id)));
  }

  /** Notes a member's answer, unless the member cannot tell yet whether it has lost a disk. */
  onAnswer({ id, peer }: BootCheck, { unchecked, lifeStatus }: BootAnswer): void {
    const { round } = this;
    const isSure = unchecked !== undefined || lifeStatus === "settled";
    if (round === null || id < round.after || !isSure) return;
    round.answers.set(peer, unchecked ?? []);
    this.count([...round.answers.values()].flat());
  }

  private count(ofOthers: readonly MissingDisk[]): void {
    const { peers, recovery, registry, self } = this.node;
    const { doubts } = recovery;
    const missing = [...recovery.missingDisks, ...ofOthers];
    const others = [...peers, ...missing.map(({ id }) => id).filter((id) => id !== self)];
    if (!doubts.raiseWithoutRanges(missing, doubts.smallestW(others))) return;
    registry.save();
    this.checks.tell(peers);
  }
}
