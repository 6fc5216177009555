/** Tells which peers this node believes to be up, and passes evidence to the failure detector. */
import type { Call, Conversations } from "../conversations.ts";
import type { FailureDetector } from "../gossip/failure_detector.ts";
import type { Membership } from "../membership/membership.ts";
import type { Registry } from "../membership/registry.ts";
import type { Outbox } from "../outbox.ts";
import type { PeerLives } from "../recovery/lives.ts";
import type { Health } from "../ring/placement.ts";
import type { ClusterConfig } from "../types/config.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";

/**
 * A peer that owes an answer is *overdue* after 1/50 of `patienceMs` without a message from it, and
 * *silent* after 1/5. In both cases the gap must also be unusually long for that peer: see
 * `Conversations.isLate`. With gossip off, no peer is overdue or silent.
 */
const OVERDUE_PER_PATIENCE = 50;
const SILENCES_PER_PATIENCE = 5;

interface Context {
  readonly self: NodeId;
  readonly config: ClusterConfig;
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly detector: FailureDetector;
  readonly membership: Membership;
  readonly registry: Registry;
  readonly lives: PeerLives;
}

export class Liveness {
  /**
   * Peers that have gone down or come back since anti-entropy last began to compare all shared
   * ranges with them. Such a peer may have missed writes, so it is compared first once it is up.
   */
  readonly returned = new Set<NodeId>();

  constructor(private readonly node: Context) {}

  /** True if the node is believed to be up. With gossip off, every node counts as up. */
  isUp(node: NodeId): boolean {
    return node === this.node.self || this.node.config.gossipIntervalMs === 0 ||
      this.node.detector.isUp(node, this.node.out.now);
  }

  /**
   * True if the node owes an answer and has sent nothing for unusually long. The node need not be
   * suspected yet, but a forward prefers other nodes, since a forwarded write cannot be undone.
   * Always false with gossip off.
   */
  isOverdue(node: NodeId): boolean {
    return this.isLate(node, OVERDUE_PER_PATIENCE);
  }

  /** True if the node has been silent for so long that sloppy requests are not forwarded to it. */
  isSilent(node: NodeId): boolean {
    return this.isLate(node, SILENCES_PER_PATIENCE);
  }

  private isLate(node: NodeId, timesPerPatience: number): boolean {
    const { gossipIntervalMs, patienceMs } = this.node.config;
    const afterUs = patienceMs * MICROS_PER_MS / timesPerPatience;
    return gossipIntervalMs !== 0 &&
      this.node.conversations.isLate(node, afterUs, this.node.out.now);
  }

  onAnswer(call: Call): void {
    this.node.conversations.noteAnswer(call, this.node.out.now);
    this.noteAlive(call.to);
  }

  /** Notes that a request from the node has arrived, which shows that the node is alive. */
  onContact(node: NodeId): void {
    this.node.conversations.noteContact(node, this.node.out.now);
    this.noteAlive(node);
  }

  private noteAlive(node: NodeId): void {
    if (this.node.detector.onContact(node, this.node.out.now)) this.noteHealth(node);
  }

  /** Tells the failure detector that a call to the node was refused, cut off, or not answered. */
  onFailure(node: NodeId, refused: boolean): void {
    if (this.node.detector.onFailure(node, refused)) this.noteHealth(node);
  }

  /** Reports that the peer has gone down or come back, and gives it priority in anti-entropy. */
  noteHealth(peer: NodeId): void {
    const { detector, out } = this.node;
    const cause = detector.whyDown(peer, out.now);
    this.returned.add(peer);
    const phi = Math.round(detector.phi(peer, out.now) * 100) / 100;
    out.emit(cause === null ? { type: "node-up", peer } : { type: "node-down", peer, phi, cause });
  }

  get health(): Health {
    return (node) => this.isUp(node);
  }

  /**
   * Notes what a member reports of its boot and disk, and saves a new boot or incarnation. A new
   * boot may be ignored, for example while its disk could still prove to be a backup.
   *
   * A higher count of writes is saved by a later gossip tick. With gossip off there are no such
   * ticks, and reports are rare, so the count is saved at once.
   */
  noteLife(peer: NodeId, life: Life, status: LifeStatus): void {
    if (!this.node.membership.isActive(peer)) return;
    const isNewStart = this.node.lives.note(peer, life, status);
    // This start of the peer is new to this node, so the failed calls may be from before it.
    if (isNewStart && this.node.detector.onContact(peer, this.node.out.now)) this.noteHealth(peer);
    const { config, lives, registry } = this.node;
    if (lives.isChanged || (lives.isBehind && config.gossipIntervalMs === 0)) registry.save();
  }
}
