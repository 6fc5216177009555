/**
 * The *roll call*: a node that is unsure of its disk asks every peer what that peer remembers of it.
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
 * - `idle`: the node has had no reason to ask since its start, because its disk is new.
 * - `blocking`: answers are missing, and clients wait for them, at most until the time `until`.
 * - `open`: answers are missing, and clients are served meanwhile.
 * - `closed`: all peers have answered. A peer that joins later does not open the roll call again,
 *   but the start of a refill does.
 */
type State =
  | { readonly name: "idle" | "open" | "closed" }
  | { readonly name: "blocking"; readonly until: Micros };

export class RollCall {
  private current: State = { name: "idle" };
  /**
   * The members that have answered a boot check since this node's start. Answers are recorded in
   * every state, and no transition forgets them.
   */
  private readonly heard = new Set<NodeId>();
  /** True once any node has answered. That may be a former member, which `heard` leaves out. */
  private hasAnyAnswer = false;

  get state(): State["name"] {
    return this.current.name;
  }

  /** True if the roll call has begun and has not been closed, whether or not clients wait for it. */
  get isUnderWay(): boolean {
    return this.state === "open" || this.state === "blocking";
  }

  /** The time at which clients stop waiting at the latest; null if they do not wait. */
  get blocksUntil(): Micros | null {
    return this.current.name === "blocking" ? this.current.until : null;
  }

  // Transitions -----------------------------------------------------------------------------------

  /** Begins the roll call, or begins it again. Does nothing if it is under way. */
  open(): void {
    if (!this.isUnderWay) this.current = { name: "open" };
  }

  /** Makes clients wait for the answers. Only the start of a node does this. */
  block(until: Micros): void {
    assert(this.state === "open", "clients wait only for an open roll call");
    this.current = { name: "blocking", until };
  }

  /** Ends the clients' wait, although some answers are still missing. */
  unblock(): void {
    assert(this.state === "blocking", "only a wait that has begun ends");
    this.current = { name: "open" };
  }

  /** Ends the roll call because all peers have answered. That also ends the clients' wait. */
  close(): void {
    assert(this.isUnderWay, "only a roll call that is under way is closed");
    this.current = { name: "closed" };
  }

  // Answers ---------------------------------------------------------------------------------------

  /** Records that some node has answered. Call this before that node's view is merged. */
  noteAnswer(): void {
    this.hasAnyAnswer = true;
  }

  /** Records a member's answer. Only the merged view shows whether its sender is still a member. */
  noteMember(peer: NodeId): void {
    this.heard.add(peer);
  }

  /** True if any node has sent its view of the membership, even a former member. */
  get isAnswered(): boolean {
    return this.hasAnyAnswer;
  }

  hasHeard(peer: NodeId): boolean {
    return this.heard.has(peer);
  }

  /** The members that have answered, sorted. */
  get heardMembers(): NodeId[] {
    return [...this.heard].toSorted();
  }

  /** Returns those of `peers` that have not answered yet. */
  unheardOf(peers: readonly NodeId[]): NodeId[] {
    return peers.filter((peer) => !this.heard.has(peer));
  }

  /** Forgets the answers of nodes that are not among `peers` any more. */
  keepOnly(peers: readonly NodeId[]): void {
    for (const peer of this.heard) if (!peers.includes(peer)) this.heard.delete(peer);
  }
}
