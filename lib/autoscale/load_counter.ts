/** What a node counts for the autoscaler. A process and a simulated node use the same counter. */
import type { PeerRequest } from "../dynamo/types/peer_messages.ts";

/** Keys are counted in blocks of so many requests, which bounds the memory and forgets old load. */
const BLOCK = 128;
/** A key that makes its node half again as busy as the others has a third of that node's requests. */
const HOT_SHARE = 0.25;

export class LoadCounter {
  /** Requests that clients have sent, counted as they arrive, so refused ones too. */
  offered = 0;
  /** The clients' requests in which this node has taken part as a replica. */
  asReplica = 0;
  /** The keys of the requests in the last complete block, and in the present one. */
  private lastBlock: readonly string[] = [];
  private block: string[] = [];

  /** The key with the most requests of the last block, if it had a quarter of them or more. */
  get hotKey(): string | null {
    const counts = new Map<string, number>();
    for (const key of this.lastBlock) counts.set(key, (counts.get(key) ?? 0) + 1);
    const [busiest, count] = [...counts].reduce((a, b) => b[1] > a[1] ? b : a, ["", 0]);
    return count >= HOT_SHARE * BLOCK ? busiest : null;
  }

  /** A node that does not own the key only forwards the request. */
  onClient(key: string, isOwner: boolean): void {
    this.offered++;
    if (isOwner) this.count(key);
  }

  /** Counts the calls with which peers pass on a client's request, or a part of it. */
  onPeer(request: PeerRequest): void {
    if (request.method === "forward") this.count(request.request.key);
    else if (
      request.method === "replica.get" && request.purpose === undefined ||
      request.method === "replica.put" && request.purpose === "replicate"
    ) this.count(request.key);
  }

  private count(key: string): void {
    this.asReplica++;
    if (this.block.push(key) < BLOCK) return;
    this.lastBlock = this.block;
    this.block = [];
  }
}
