/**
 * A range is *lost* when none of its owners has a disk that was ever complete (`disk_past.ts`). An
 * owner knows that once it has copied from all the others, and each has said so.
 *
 * A lost range takes writes and returns what it has, but cannot say that a key is absent. That ends
 * when an owner's earlier disk returns, or when an operator accepts the loss. The other owners keep
 * asking, and copy from the first one that is complete.
 */
import type { RangeReceiver } from "../membership/range_receiver.ts";
import type { NodeContext } from "../node_context.ts";
import type { Position } from "../ring/position.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";

const ASK_EVERY_MS = 1_000;

/**
 * True while an earlier disk of this node may have the only copies of some writes: two eras later it
 * would be outdated. The disk that ends a loss may lag, so the others get a grace time to follow it.
 * So does a disk that had taken the place of the present one.
 */
export function holdsErasBack({ past, config, out }: NodeContext): boolean {
  return past.neverComplete.length > 0 ||
    Math.abs(out.now - past.foundAt) < config.tombstoneGraceMs * MICROS_PER_MS;
}

export class LostRanges {
  /** For lost ranges, an owner that has just said that it is complete. */
  private readonly sources = new Map<Position, NodeId>();
  private askedAt: Micros = -Infinity;

  constructor(private readonly node: NodeContext, private readonly rangeReceiver: RangeReceiver) {}

  /** The starts of this node's ranges that are lost, as far as it knows. */
  get starts(): Position[] {
    const { past, recovery } = this.node;
    return past.neverComplete.filter((start) => recovery.isComplete(start));
  }

  private ownersAt(start: Position): readonly NodeId[] {
    return this.node.ring.primaries(this.node.ring.rangeAt(start));
  }

  /** The other owners of lost ranges, if it is time to ask them again. */
  takeDuePeers(): NodeId[] {
    const { out: { now }, peers } = this.node;
    // A clock that was set back must not hold the questions up.
    if (Math.abs(now - this.askedAt) < ASK_EVERY_MS * MICROS_PER_MS) return [];
    this.askedAt = now;
    const owners = new Set(this.starts.flatMap((start) => this.ownersAt(start)));
    return peers.filter((peer) => owners.has(peer));
  }

  /** The peer has told which of its ranges were never complete on its disk. */
  onAnswer(peer: NodeId, neverComplete: readonly Position[] = []): void {
    const lacking = new Set(neverComplete);
    for (const start of this.starts) {
      if (!lacking.has(start) && this.ownersAt(start).includes(peer)) this.sources.set(start, peer);
    }
  }

  /** Begins to copy from complete owners. After a failure, their next answer leads here again. */
  copy(): void {
    for (const [start, owner] of this.sources) {
      if (!this.rangeReceiver.hasRoom) return;
      this.sources.delete(start);
      if (this.node.past.lacks(start)) this.rangeReceiver.recover(start, owner);
    }
  }

  /** From now on, what this disk has of these ranges is all that there is. */
  accept(request: number, starts: readonly Position[]): void {
    const { past, registry, out } = this.node;
    const named = new Set(starts);
    const ranges = past.neverComplete.filter((start) => named.has(start));
    for (const start of ranges) past.onComplete(start);
    if (ranges.length > 0) {
      past.isBlank = false;
      out.emit({ type: "loss-accepted", ranges: ranges.length });
    }
    registry.save();
    registry.afterwards({ kind: "respond", request, reply: { status: "accepted", ranges } });
  }
}
