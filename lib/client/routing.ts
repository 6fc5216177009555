/**
 * Decides which node a client asks first, and which next if that one does not answer.
 *
 * The paper has two strategies (SOSP 2007, sections 4.5 and 6.4). A client can ask any node, which
 * forwards the request if it is not a replica of the key. Or the client knows the ring and asks a
 * replica directly, which saves a hop. With both strategies, a node that did not answer is asked
 * last until it answers again. Health probes test that, because a write that is sent to a frozen
 * node would be indeterminate.
 *
 * The addresses that the client was given come after those of the ring, and are never forgotten:
 * the members may advertise addresses that this client cannot reach, or may all have moved.
 */
import type { CoordinatorChoice } from "../dynamo/types/config.ts";
import type { FloatSource } from "../random/seeded.ts";
import type { RingView } from "./ring_view.ts";

/**
 * The delay from a node's first failure to a health probe. It doubles with each further failure.
 */
const PROBE_AFTER_MS_MIN = 250;
const PROBE_AFTER_MS_MAX = 10_000;
/** The weight of the newest latency in a node's moving average. */
const NEWEST_WEIGHT = 0.2;
/** The probability that `fastest` picks a random owner, so a once slow node gets another chance. */
const EXPLORE_PROBABILITY = 1 / 32;

interface Peer {
  inFlight: number;
  /** The moving average of the node's latency. It starts at 0, so that every node gets tried. */
  averageMs: number;
  failures: number;
  /** True if the node's last failure was a timeout or the like, and not a clear refusal. */
  isSilent: boolean;
  /** When to probe the node, if it has failed. Otherwise, the time until which it is asked late. */
  dueMs: number;
}

/** Orders the nodes for each request, based on each node's recent failures, latency and load. */
export class NodeSelection {
  private readonly peers = new Map<string, Peer>();
  /** The URLs of the members in the latest ring. Until there is one, the URLs that were given. */
  private members: readonly string[];
  /**
   * The URLs that the client was given but that the ring does not list. They come after the
   * members, unless those have failed or are postponed.
   */
  private spares: readonly string[] = [];
  private turn: number;

  /** `keepsTurn` returns true if the node that came first last time should come first again. */
  constructor(
    private readonly given: readonly string[],
    private readonly random: FloatSource,
    private readonly keepsTurn: (node: string) => boolean = () => false,
  ) {
    this.members = [...new Set(given)];
    this.turn = Math.floor(random.float() * given.length);
  }

  /** Returns all nodes in the order in which to ask them. If `ring` is null, they take turns. */
  order(
    key: string,
    ring: RingView | null,
    choice: CoordinatorChoice,
    nowMs: number,
  ): string[] {
    const ranked = ring === null ? this.rotated() : this.byRing(ring.preferenceOf(key), choice);
    ranked.push(...this.spares);
    const rankOf = (node: string) => {
      const { isSilent, failures, dueMs } = this.peer(node);
      if (isSilent) return 2;
      return failures > 0 || dueMs > nowMs ? 1 : 0;
    };
    return ranked.sort((a, b) => rankOf(a) - rankOf(b));
  }

  isSilent(node: string): boolean {
    return this.peer(node).isSilent;
  }

  /** Returns the failed nodes that are due for a probe. None is returned again within `probeMs`. */
  takeDueProbes(nowMs: number, probeMs: number): string[] {
    const due: string[] = [];
    this.peers.forEach((peer, node) => {
      if (peer.failures === 0 || peer.dueMs > nowMs) return;
      peer.dueMs = nowMs + probeMs;
      if (this.isKnown(node)) due.push(node);
    });
    return due;
  }

  /** Asks other nodes first until `untilMs`, because this one is not ready or is about to stop. */
  postpone(node: string, untilMs: number): void {
    const peer = this.peer(node);
    peer.dueMs = Math.max(peer.dueMs, untilMs);
  }

  /** Adds and removes nodes to match a new ring. */
  setMembers(members: readonly string[]): void {
    this.members = members;
    this.spares = [...new Set(this.given)].filter((node) => !members.includes(node));
    for (const known of this.peers.keys()) {
      if (!this.isKnown(known)) this.peers.delete(known);
    }
  }

  sent(node: string): void {
    this.peer(node).inFlight++;
  }

  answered(node: string, tookMs: number): void {
    const peer = this.ended(node);
    peer.isSilent = false;
    peer.failures = 0;
    peer.dueMs = 0;
    peer.averageMs = peer.averageMs === 0
      ? tookMs
      : peer.averageMs + NEWEST_WEIGHT * (tookMs - peer.averageMs);
  }

  failed(node: string, nowMs: number, isSilent: boolean): void {
    const peer = this.ended(node);
    peer.isSilent = isSilent;
    peer.dueMs = nowMs + Math.min(PROBE_AFTER_MS_MIN * 2 ** peer.failures, PROBE_AFTER_MS_MAX);
    peer.failures = Math.min(peer.failures + 1, 16);
  }

  /** Records that the caller aborted a request, which says nothing about the node's health. */
  dropped(node: string): void {
    this.ended(node);
  }

  private peer(node: string): Peer {
    let peer = this.peers.get(node);
    if (peer === undefined) {
      peer = { inFlight: 0, averageMs: 0, failures: 0, isSilent: false, dueMs: 0 };
      this.peers.set(node, peer);
    }
    return peer;
  }

  /**
   * Counts a request as ended. The count may be 0 already if the node was removed and added again.
   */
  private ended(node: string): Peer {
    const peer = this.peer(node);
    peer.inFlight = Math.max(0, peer.inFlight - 1);
    return peer;
  }

  private isKnown(node: string): boolean {
    return this.members.includes(node) || this.spares.includes(node);
  }

  private rotated(): string[] {
    const nodes = this.members;
    if (!this.keepsTurn(nodes[this.turn] ?? "")) this.turn = (this.turn + 1) % nodes.length;
    return [...nodes.slice(this.turn), ...nodes.slice(0, this.turn)];
  }

  private byRing(
    preference: { readonly primaries: readonly string[]; readonly others: readonly string[] },
    choice: CoordinatorChoice,
  ): string[] {
    const { primaries, others } = preference;
    // All owners of the key were removed, and no other node has received the range yet.
    if (primaries.length === 0) return [...others];
    const first = this.chosen(primaries, choice);
    return [first, ...primaries.filter((node) => node !== first), ...others];
  }

  private chosen(primaries: readonly string[], choice: CoordinatorChoice): string {
    const any = () => primaries[Math.floor(this.random.float() * primaries.length)] as string;
    switch (choice) {
      case "first":
        return primaries[0] as string;
      case "random":
        return any();
      case "fastest":
        if (this.random.float() < EXPLORE_PROBABILITY) return any();
        return minBy(primaries, (node) => this.peer(node).averageMs);
      case "least-loaded":
        // The less loaded of two random owners is nearly as good as the best (Mitzenmacher 2001).
        return minBy([any(), any()], (node) => this.peer(node).inFlight);
    }
  }
}

function minBy(nodes: readonly string[], measure: (node: string) => number): string {
  return nodes.reduce((best, node) => measure(node) < measure(best) ? node : best);
}
