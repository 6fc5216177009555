/**
 * Tracks the *roll call*, in which a node that is unsure of its disk sends every peer a boot check.
 *
 * Any one peer may be the only one that remembers a later disk of this node, so the roll call needs
 * an answer from all of them. But a peer that is down must not block a start, so clients wait only
 * for a short time, and the roll call then goes on in the background.
 *
 *     idle ──open──▶ open ───block───▶ blocking
 *                    ▲  │ ◀──unblock──    │
 *               open │  │ close           │ close
 *                    │  ▼                 │
 *                   closed ◀──────────────┘
 *
 * `recovery_driver.ts` makes the transitions, and turns them into events for `trust.ts`.
 */
import type { Micros, NodeId } from "../types/ids.ts";
import { assert } from "../util/assert.ts";

/**
 * The states of a roll call.
 *
 * - `idle`: the node has had no reason to ask yet, for example on a new disk or during a restore.
 * - `blocking`: answers are missing, and clients wait for them, at most until the time `until`.
 * - `open`: clients do not wait, but answers are missing or the node is out of service.
 * - `closed`: all peers have answered. A peer that joins later does not open the roll call again,
 *   but the start of a refill does.
 */
type State =
  | { readonly name: "idle" | "open" | "closed" }
  | { readonly name: "blocking"; readonly until: Micros };

export class RollCall {
  private current: State = { name: "idle" };
  /**
   * The members that have answered a boot check, this node's question about its disk, since the
   * node's start and in any state of the roll call. The set is kept when the roll call opens again,
   * and loses only nodes that cease to be members. The answers to a suspect or abandoned disk go to
   * its inquiry instead (`disk_age.ts`).
   */
  private readonly heard = new Set<NodeId>();
  /** True once a peer has answered this node's question about its disk, even a peer that left. */
  private hasAnyAnswer = false;
  /** True once a peer has answered that was a member at the time, even if it has gone since. */
  private hasAnyMembersAnswer = false;

  get state(): State["name"] {
    return this.current.name;
  }

  get isUnderWay(): boolean {
    return this.state === "open" || this.state === "blocking";
  }

  /** The latest time until which clients wait for peers to check this disk; null if none wait. */
  get blocksUntil(): Micros | null {
    return this.current.name === "blocking" ? this.current.until : null;
  }

  // Transitions -----------------------------------------------------------------------------------

  /** Begins or reopens the roll call about this node's disk. Does nothing if it is under way. */
  open(): void {
    if (!this.isUnderWay) this.current = { name: "open" };
  }

  /**
   * Makes clients wait, at most until `until`, for the peers' answers about this node's disk. Only
   * a node's start and the end of a restore from snapshots call this.
   */
  block(until: Micros): void {
    assert(this.state === "open", "clients wait only for an open roll call");
    this.current = { name: "blocking", until };
  }

  /** Ends the clients' wait for the peers' answers about this disk. The roll call stays open. */
  unblock(): void {
    assert(this.state === "blocking", "only a wait that has begun ends");
    this.current = { name: "open" };
  }

  /** Ends the roll call and any wait of clients, as all peers have answered about this disk. */
  close(): void {
    assert(this.isUnderWay, "only a roll call that is under way is closed");
    this.current = { name: "closed" };
  }

  // Answers ---------------------------------------------------------------------------------------

  /**
   * Records that some node has answered about this node's disk. Call this before merging that
   * node's view of the membership, or `DiskAge.learnable` may drop the view's era.
   */
  noteAnswer(): void {
    this.hasAnyAnswer = true;
  }

  /**
   * Records that a member has answered this node's question about its disk. Call this after merging
   * the peer's view of the membership, because only the merged view shows whether the peer is still
   * a member.
   */
  noteMember(peer: NodeId): void {
    this.heard.add(peer);
    this.hasAnyMembersAnswer = true;
  }

  get isAnswered(): boolean {
    return this.hasAnyAnswer;
  }

  get isAnsweredByMember(): boolean {
    return this.hasAnyMembersAnswer;
  }

  hasHeard(peer: NodeId): boolean {
    return this.heard.has(peer);
  }

  get heardMembers(): NodeId[] {
    return [...this.heard].toSorted();
  }

  unheardOf(peers: readonly NodeId[]): NodeId[] {
    return peers.filter((peer) => !this.heard.has(peer));
  }

  keepOnly(peers: readonly NodeId[]): void {
    for (const peer of this.heard) if (!peers.includes(peer)) this.heard.delete(peer);
  }
}
