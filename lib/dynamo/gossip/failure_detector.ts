/**
 * Decides which peers this node believes to be up. Each node has its own belief, which needs no
 * agreement. Requests avoid a peer that is believed down if they can, but the peer stays a member
 * (SOSP 2007, section 4.8.3). There are two kinds of evidence:
 *
 * - *Heartbeats*, which gossip spreads. The suspicion level phi says how unlikely the present
 *   silence would be if the peer were alive: phi = -log10(1 - F(elapsed)), where F is the
 *   distribution of the gaps between heartbeats (Hayashibara et al., 2004). Gaps are measured in
 *   the longer of the two nodes' gossip intervals, to allow for slow gossip on either side, or in
 *   the members' mean interval if that is longer still.
 * - *Failed calls*, which give evidence sooner, but only about the path from this node. After
 *   enough failures in a row, the peer is believed down until it sends a request or a reply that
 *   is still awaited, or until this node records a new start of the peer.
 */
import type { Micros, NodeId } from "../types/ids.ts";
import type { DownCause } from "./down_cause.ts";

interface DetectorConfig {
  /** The phi at which a node is believed down. In theory, 8 is one mistake in 10^8 heartbeats. */
  readonly phiThreshold: number;
  /** How many of the latest gaps between heartbeats are remembered for each peer. */
  readonly phiWindow: number;
}

/** A refused call, such as to a closed port, weighs enough for the peer to be believed down. */
const REFUSED_WEIGHT = 3;
/** How much a failure other than a refusal, such as a late gossip reply, counts against a peer. */
const UNANSWERED_WEIGHT = 1;
/** The total weight of failed calls in a row at which a peer is believed down. */
const SUSPECT_WEIGHT = 3;
/**
 * The lower bound on the standard deviation of heartbeat gaps, in gossip intervals. Heartbeats
 * travel along random paths, so long gaps are more frequent than a normal distribution predicts.
 * Among 60 nodes, one gap in 10,000 exceeds 4.7 intervals, and the longest of a million lasts 6.
 */
const DEVIATION_MIN = 1;

/** The estimate of a peer's gaps before any is measured, and the lower bound of all estimates. */
const LEAST: UsualGap = { mean: 1, deviation: DEVIATION_MIN };

interface UsualGap {
  readonly mean: number;
  readonly deviation: number;
}

interface Peer {
  /**
   * When the peer's present silence began: at its last new heartbeat, at the start of the watch, or
   * when a message ended a suspicion. `looked` moves the time forward by this node's own pauses.
   */
  heardAt: Micros;
  /** The longer of the peer's gossip interval and this node's, at the peer's last heartbeat. */
  intervalUs: Micros;
  /** A ring buffer of the latest heartbeat gaps, in intervals. `next` is the index to write. */
  readonly gaps: number[];
  next: number;
  /** The cached mean and deviation of `gaps`, each raised to at least 1. Null after a new gap. */
  usual: UsualGap | null;
  /** The total weight of failed or late calls since the peer's last accepted message or start. */
  failures: number;
  /** True if one of the calls counted in `failures` was refused. */
  refused: boolean;
  /** The state that was last reported for the peer. `isUp` computes the present state. */
  up: boolean;
}

export class FailureDetector {
  private readonly peers = new Map<NodeId, Peer>();
  /**
   * How many standard deviations above the mean a gap must be for phi to reach the threshold. Peers
   * are checked very often, and comparing with this limit is cheaper than computing phi.
   */
  private readonly limit: number;
  /** When this node's next gossip tick is due. No peer's silence grows beyond that time. */
  private nextLookAt: Micros = Infinity;
  /**
   * The mean gossip interval of the members that this node has heard of. Most heartbeats travel
   * through other nodes, so even two nodes that gossip quickly hear of each other at this pace.
   */
  meanIntervalUs: Micros = 0;

  constructor(private readonly config: DetectorConfig) {
    this.limit = deviationsAt(config.phiThreshold);
  }

  /** Begins to watch a node, unless it is watched already. A new node is believed up. */
  watch(node: NodeId, intervalUs: Micros, now: Micros): void {
    if (this.peers.has(node)) return;
    this.peers.set(node, {
      heardAt: now,
      intervalUs,
      gaps: [],
      next: 0,
      usual: LEAST,
      failures: 0,
      refused: false,
      up: true,
    });
  }

  /**
   * Records a gossip tick at `now`, and that the next tick is due at `next`. A tick is late if, for
   * example, a long garbage collection or a laptop's sleep has paused this node. The node may have
   * missed heartbeats meanwhile, so the delay does not count as any peer's silence.
   */
  looked(now: Micros, next: Micros): void {
    const lateUs = Math.max(0, now - this.nextLookAt);
    for (const peer of this.peers.values()) peer.heardAt = Math.min(now, peer.heardAt + lateUs);
    this.nextLookAt = next;
  }

  private silenceOf(peer: Peer, now: Micros): Micros {
    return Math.max(0, Math.min(now, this.nextLookAt) - peer.heardAt);
  }

  forgetOthers(nodes: ReadonlySet<NodeId>): void {
    for (const node of this.peers.keys()) {
      if (!nodes.has(node)) this.peers.delete(node);
    }
  }

  /** Records that a newer heartbeat of the node has arrived, directly or through other nodes. */
  onHeartbeat(node: NodeId, intervalUs: Micros, now: Micros): void {
    const peer = this.peers.get(node);
    if (peer === undefined) return;
    // A longer silence was an outage. If it counted in full, one partition of a few minutes would
    // raise the usual gap so far that a dead peer would be believed up for minutes.
    const gap = Math.min(this.silenceOf(peer, now) / this.unitOf(peer), gapMax(this.limit));
    if (peer.gaps.length < this.config.phiWindow) peer.gaps.push(gap);
    else peer.gaps[peer.next] = gap;
    peer.next = (peer.next + 1) % this.config.phiWindow;
    peer.heardAt = now;
    peer.intervalUs = intervalUs;
    peer.usual = null;
  }

  /**
   * Clears the node's failed calls, because it has sent a message or has restarted. Returns true if
   * the node was last reported as down, and so has come back.
   */
  onContact(node: NodeId, now: Micros): boolean {
    const peer = this.peers.get(node);
    if (peer === undefined) return false;
    peer.failures = 0;
    peer.refused = false;
    if (peer.up) return false;
    // Restart the silence, so that the time for which the peer was down is not taken for a gap.
    peer.heardAt = now;
    peer.up = true;
    return true;
  }

  /** Counts a refused, cut-off or late call. Returns true if the node must now be reported down. */
  onFailure(node: NodeId, refused: boolean): boolean {
    const peer = this.peers.get(node);
    if (peer === undefined) return false;
    peer.failures += refused ? REFUSED_WEIGHT : UNANSWERED_WEIGHT;
    peer.refused ||= refused;
    if (!peer.up || peer.failures < SUSPECT_WEIGHT) return false;
    peer.up = false;
    return true;
  }

  /** Returns the node's suspicion level, which is at least 0; Infinity for an unwatched node. */
  phi(node: NodeId, now: Micros): number {
    const peer = this.peers.get(node);
    if (peer === undefined) return Infinity;
    const { mean, deviation } = usualGapOf(peer);
    return phiOf(this.silenceOf(peer, now) / this.unitOf(peer), mean, deviation);
  }

  isUp(node: NodeId, now: Micros): boolean {
    const peer = this.peers.get(node);
    return peer !== undefined && this.seemsUp(peer, now);
  }

  private seemsUp(peer: Peer, now: Micros): boolean {
    if (peer.failures >= SUSPECT_WEIGHT) return false;
    const silence = this.silenceOf(peer, now);
    // Trying the lowest possible limit first mostly saves computing the usual heartbeat gap.
    return silence < this.silenceMax(peer, LEAST) ||
      silence < this.silenceMax(peer, usualGapOf(peer));
  }

  private silenceMax(peer: Peer, { mean, deviation }: UsualGap): Micros {
    return this.unitOf(peer) * (mean + this.limit * deviation);
  }

  /** Returns the interval in which the peer's heartbeat gaps are measured. */
  private unitOf({ intervalUs }: Peer): Micros {
    return Math.max(intervalUs, this.meanIntervalUs);
  }

  /** Returns why the node is believed down; null if it is believed up or is not watched. */
  whyDown(node: NodeId, now: Micros): DownCause | null {
    const peer = this.peers.get(node);
    if (peer === undefined || this.isUp(node, now)) return null;
    if (peer.failures < SUSPECT_WEIGHT) return "silent";
    return peer.refused ? "refused" : "unanswered";
  }

  /**
   * Returns the peers that have gone down or come up since their state was last reported, and notes
   * their new state as reported.
   */
  changes(now: Micros): { readonly node: NodeId; readonly up: boolean }[] {
    const changed: { node: NodeId; up: boolean }[] = [];
    for (const [node, peer] of this.peers) {
      const up = this.seemsUp(peer, now);
      if (up === peer.up) continue;
      peer.up = up;
      changed.push({ node, up });
    }
    return changed;
  }
}

function usualGapOf(peer: Peer): UsualGap {
  if (peer.usual !== null) return peer.usual;
  const { gaps } = peer;
  let sum = 0;
  for (const gap of gaps) sum += gap;
  const mean = Math.max(1, sum / gaps.length);
  let squares = 0;
  for (const gap of gaps) squares += (gap - mean) * (gap - mean);
  const deviation = Math.max(DEVIATION_MIN, Math.sqrt(squares / gaps.length));
  return peer.usual = { mean, deviation };
}

/** Returns the shortest silence at which a peer can be believed down, in gossip intervals. */
function gapMax(limit: number): number {
  return LEAST.mean + limit * LEAST.deviation;
}

/** Returns how many standard deviations above the mean a gap must be to reach the given phi. */
function deviationsAt(phi: number): number {
  let low = 0;
  let high = 100;
  for (let i = 0; i < 60; i++) {
    const middle = (low + high) / 2;
    if (phiOf(middle, 0, 1) < phi) low = middle;
    else high = middle;
  }
  return high;
}

/**
 * Returns -log10 of the probability that a normally distributed gap exceeds `elapsed`. The tail is
 * computed by a logistic approximation, which is within 1.5e-4 of the true probability. Unlike
 * 1 - F, the approximation does not round to 0 for long gaps.
 */
export function phiOf(elapsed: number, mean: number, deviation: number): number {
  const y = (elapsed - mean) / deviation;
  const exponent = -y * (1.5976 + 0.070566 * y * y);
  // Both branches compute -log10(e / (1 + e)) for e = exp(exponent), so that `exp` cannot overflow.
  if (exponent > 0) return Math.log1p(Math.exp(-exponent)) / Math.LN10;
  return (Math.log1p(Math.exp(exponent)) - exponent) / Math.LN10;
}
