/** Tells which peers this node believes to be up, and takes the evidence for that belief. */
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
 * After 1/50 of the patience without a sign of life a peer that owes an answer is overdue, after
 * 1/5 it counts as silent.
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
  /** These peers were believed down since their trees were compared, so they may lack writes. */
  readonly returned = new Set<NodeId>();

  constructor(private readonly node: Context) {}

  /**
   * True if the node is believed to be up. Without gossip there is no evidence, so every node is.
   */
  isUp(node: NodeId): boolean {
    return node === this.node.self || this.node.config.gossipIntervalMs === 0 ||
      this.node.detector.isUp(node, this.node.out.now);
  }

  /**
   * True if the node has been silent for a moment while it owes an answer. It is not suspected yet,
   * but others are preferred for what cannot be undone, such as a forwarded write.
   */
  isOverdue(node: NodeId): boolean {
    return this.isLate(node, OVERDUE_PER_PATIENCE);
  }

  /** True if the node has been silent for so long that no request should be forwarded to it. */
  isSilent(node: NodeId): boolean {
    return this.isLate(node, SILENCES_PER_PATIENCE);
  }

  private isLate(node: NodeId, timesPerPatience: number): boolean {
    const { gossipIntervalMs, patienceMs } = this.node.config;
    const afterUs = patienceMs * MICROS_PER_MS / timesPerPatience;
    return gossipIntervalMs !== 0 &&
      this.node.conversations.isLate(node, afterUs, this.node.out.now);
  }

  /** A call was answered. */
  onAnswer(call: Call): void {
    this.node.conversations.noteAnswer(call, this.node.out.now);
    this.noteAlive(call.to);
  }

  /** A message from the node has arrived. */
  onContact(node: NodeId): void {
    this.node.conversations.noteContact(node, this.node.out.now);
    this.noteAlive(node);
  }

  private noteAlive(node: NodeId): void {
    if (this.node.detector.onContact(node, this.node.out.now)) this.noteHealth(node);
  }

  /** A call to the node was refused, cut off, or has been silent for too long. */
  onFailure(node: NodeId, refused: boolean): void {
    if (this.node.detector.onFailure(node, refused)) this.noteHealth(node);
  }

  /** The opinion of the peer has changed. */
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

  /** Remembers a peer's life as it tells it. A new start is made durable at once. */
  noteLife(peer: NodeId, life: Life, status: LifeStatus): void {
    if (!this.node.membership.isActive(peer)) return;
    const isNewStart = this.node.lives.note(peer, life, status);
    // Calls that failed before it started say nothing of the new process.
    if (isNewStart && this.node.detector.onContact(peer, this.node.out.now)) this.noteHealth(peer);
    if (this.node.lives.isChanged) this.node.registry.save();
  }
}
