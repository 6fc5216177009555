/**
 * Which peers have answered this node's boot checks since its start. Peers that cannot be reached are asked
 * again for as long as it matters.
 */
import type { Micros, NodeId } from "../types/ids.ts";

export class RollCall {
  /** It is `none` on a disk that has had no reason to ask, and `complete` once all peers have answered. */
  progress: "none" | "open" | "complete" = "none";
  /** Clients wait for answers until then at the latest; null if they do not wait. */
  clientsWaitUntil: Micros | null = null;
  /** Whether any node has told its view of the membership, a former member included. */
  isAnswered = false;
  /** The members whose views were merged. */
  readonly heard = new Set<NodeId>();
  /** These have this node's present entry of the membership on their disks. */
  readonly knownBy = new Set<NodeId>();
  /** A call to these is open. */
  readonly asked = new Set<NodeId>();
  /** These have yet to be told of news. */
  readonly untold = new Set<NodeId>();

  /** Whether a node has answered, and no call is open. */
  get isQuiet(): boolean {
    return this.isAnswered && this.asked.size === 0;
  }

  unheardOf(peers: readonly NodeId[]): NodeId[] {
    return peers.filter((peer) => !this.heard.has(peer));
  }

  /** Forgets former members. */
  keepOnly(peers: readonly NodeId[]): void {
    for (const known of [this.heard, this.knownBy, this.untold]) {
      for (const peer of known) if (!peers.includes(peer)) known.delete(peer);
    }
  }
}
