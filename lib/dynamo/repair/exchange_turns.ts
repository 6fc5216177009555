/**
 * Picks the peer for the next anti-entropy exchange. The peers that share a range with this node
 * take turns. A peer that was believed down and is back goes first, because it may have missed
 * writes for which there is no hint.
 */
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";

export class ExchangeTurns {
  /** Counts the exchanges, and so decides whose turn it is. */
  turn = 0;

  constructor(private readonly node: NodeContext) {}

  /** Returns the peer for the next exchange; undefined if no peer that shares a range is up. */
  next(): NodeId | undefined {
    return this.returned() ?? this.inTurn(this.comparable(this.node.peers));
  }

  /** Returns a peer that shares a range, and is first in line for anti-entropy after being down. */
  returned(): NodeId | undefined {
    return this.comparable([...this.node.liveness.returned].toSorted())[0];
  }

  /** Notes that anti-entropy over all shared ranges has begun, so the peer no longer goes first. */
  onBegun(peer: NodeId): void {
    this.node.liveness.returned.delete(peer);
  }

  /** Returns the ranges that both this node and the peer own, limited to `only` if it is given. */
  shared(peer: NodeId, only: readonly number[] | null = null): number[] {
    const shared = this.node.trees.ranges.filter((range) => this.isOwner(peer, range));
    return only === null ? shared : shared.filter((range) => only.includes(range));
  }

  private inTurn(peers: readonly NodeId[]): NodeId | undefined {
    return peers[++this.turn % peers.length];
  }

  private isOwner(peer: NodeId, range: number): boolean {
    return this.node.ring.primaries(range).includes(peer);
  }

  private comparable(peers: readonly NodeId[]): NodeId[] {
    const { trees, ring, liveness } = this.node;
    const unrelated = new Set(peers);
    for (const range of peers.length === 0 ? [] : trees.ranges) {
      for (const owner of ring.primaries(range)) unrelated.delete(owner);
      if (unrelated.size === 0) break;
    }
    return peers.filter((peer) => !unrelated.has(peer) && liveness.isUp(peer));
  }
}
