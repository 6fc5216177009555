/**
 * Counts the requests of one node for the autoscaler, and detects a hot key. Real and simulated
 * nodes use the same counter.
 */
import type { PeerRequest } from "../dynamo/types/peer_messages.ts";

/**
 * The number of requests in one block. Keys are counted block by block, which bounds the memory and
 * forgets old load.
 */
const BLOCK = 128;
/**
 * The share of a node's requests from which a key counts as hot. A key that makes its node 1.5
 * times as busy as the others has a third of that node's requests, so this threshold catches it.
 */
const HOT_SHARE = 0.25;

export class LoadCounter {
  /**
   * The number of requests that clients have sent to this node. They are counted on arrival, so
   * refused ones count too.
   */
  offered = 0;
  /** The number of client requests in which this node has taken part as a replica. */
  asReplica = 0;
  /**
   * The keys of the requests in the last complete block. `block` collects those of the current one.
   */
  private lastBlock: readonly string[] = [];
  private block: string[] = [];

  /**
   * The key with the most requests in the last complete block, if it had at least a quarter of
   * them. Otherwise null.
   */
  get hotKey(): string | null {
    const counts = new Map<string, number>();
    for (const key of this.lastBlock) counts.set(key, (counts.get(key) ?? 0) + 1);
    const [busiest, count] = [...counts].reduce((a, b) => b[1] > a[1] ? b : a, ["", 0]);
    return count >= HOT_SHARE * BLOCK ? busiest : null;
  }

  /**
   * Counts a request from a client. It counts as work of a replica only if this node owns the key,
   * because other nodes only forward it.
   */
  onClient(key: string, isOwner: boolean): void {
    this.offered++;
    if (isOwner) this.count(key);
  }

  /**
   * Counts a call from a peer if it is part of a client's request: a forward, or a read or write of
   * a replica. Repairs do not count.
   */
  onPeer(request: PeerRequest): void {
    if (request.method === "forward") this.count(request.request.key);
    else if (
      request.method === "replica.get" && request.purpose === undefined ||
      request.method === "replica.put" && request.purpose === "replicate"
    ) this.count(request.key);
  }

  private count(key: string): void {
    this.asReplica++;
    this.block.push(key);
    if (this.block.length < BLOCK) return;
    this.lastBlock = this.block;
    this.block = [];
  }
}
