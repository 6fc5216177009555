/**
 * Picks the peer for the next exchange. Co-owners take turns, but one that was believed down and is
 * back goes first, because it may have missed writes for which there is no hint.
 */
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";

export class ExchangeTurns {
  private turn = 0;

  constructor(private readonly node: NodeContext) {}

  /** The next co-owner; undefined when none can be compared with now. */
  next(): NodeId | undefined {
    return this.returned() ?? this.inTurn(this.comparable(this.node.peers));
  }

  /** A peer that is back and was not compared with since. */
  returned(): NodeId | undefined {
    return this.comparable([...this.node.liveness.returned].toSorted())[0];
  }

  /** A comparison of all shared ranges has begun. */
  onBegun(peer: NodeId): void {
    this.node.liveness.returned.delete(peer);
  }

  /** The ranges that both this node and the peer own, restricted to `only` if that is given. */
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
    const owners = new Set<NodeId>();
    for (const range of peers.length === 0 ? [] : trees.ranges) {
      for (const owner of ring.primaries(range)) owners.add(owner);
    }
    return peers.filter((peer) => owners.has(peer) && liveness.isUp(peer));
  }
}
