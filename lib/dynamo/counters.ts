/** Defines a replica's statistics, for `/status`, `/metrics` and the simulator's checkers. */
import type { DownCause } from "./gossip/down_cause.ts";
import type { KeyCounts } from "./records/tally.ts";
import type { AntiEntropyState, Objection } from "./types/admin.ts";

/** Counts of events since this node's start. */
export interface Counters {
  /** Admitted requests of this node's own clients that were answered without an error. */
  requestsServed: number;
  /** Admitted requests of this node's own clients that were answered with an error. */
  requestsFailed: number;
  /** Requests, forwarded ones included, refused at this node's limits on requests and bytes. */
  overloaded: number;
  /** Attempts to forward a request. A request that is tried at two nodes counts twice. */
  forwards: number;
  /** Read repairs that this node has begun, one for each stale replica. */
  readRepairs: number;
  /** Awaited calls to peers that the host reported as failed. Most timeouts do not count. */
  callsFailed: number;
  /** Times that a peer left a get or put unanswered for `patienceMs`, or for a shorter timeout. */
  silences: number;
  /** Times that overload kept a request from asking a further node in place of a late one. */
  hedgesSkipped: number;
  /**
   * Reads and changes of single records that failed on the disk. A buffered write that was already
   * acknowledged from memory does not count.
   */
  storageFailures: number;
  /** Gossip rounds that this node has begun, one for each peer that it contacted. */
  gossipRounds: number;
  /** Writes that this node has kept as a stand-in. Several writes of a key can share one hint. */
  hintsStored: number;
  /** Hinted records that their target, or another owner in its place, has acknowledged. */
  hintsDelivered: number;
  /** Anti-entropy exchanges that this node began and completed. */
  exchanges: number;
  /** Anti-entropy exchanges that this node began and could not complete. */
  exchangesFailed: number;
  /** The total number of ranges in the anti-entropy exchanges that this node has begun. */
  treesCompared: number;
  /**
   * Keys that were reconciled with a peer in anti-entropy exchanges that this node began. A key may
   * also count if the peer's copy is damaged, and is left for the peer to repair.
   */
  keysRepaired: number;
  /** Tombstones that this node has removed from its disk in rounds of reaping that it led. */
  reaped: number;
  /** Damaged records that were repaired, from other nodes' copies or from this node's cache. */
  recovered: number;
  /** Ranges that this node has taken over, counted only if a peer's reply confirmed the move. */
  rangesTaken: number;
  /** Records that this node has fetched and merged, in transfers and in refills. */
  keysTaken: number;
  /** New versions of a range's list of owners that this node has written and published. */
  rangesAdvanced: number;
  /**
   * Copies that this node, as a former owner or a stand-in, has begun to drop because every owner
   * had confirmed them.
   */
  orphansDropped: number;
}

/** The failure detector's view of one peer. With gossip off, `up` is always true. */
export interface PeerHealth {
  readonly up: boolean;
  /** The suspicion level. Null if the peer is not watched yet, and usually if gossip is off. */
  readonly phi: number | null;
  /** Why the peer is believed down. Null if the peer is believed up, or is not watched yet. */
  readonly cause: DownCause | null;
}

export interface ReplicaStats {
  readonly requestsInFlight: number;
  readonly conversations: number;
  readonly calls: number;
  readonly deadlines: number;
  readonly forwardsKnown: number;
  readonly recordsBusy: number;
  /** The number of hints that this node holds for each target. */
  readonly hints: Readonly<Record<string, number>>;
  readonly peers: Readonly<Record<string, PeerHealth>>;
  readonly antiEntropy: AntiEntropyState;
  /** The differing keys that this node's exchanges have repaired or left to others, in all. */
  readonly keysHandled: number;
  /** The live and the deleted keys on the disk; null while they are being counted. */
  readonly keys: KeyCounts | null;
  /** True if the disk has been slow in the last minute, even if it is idle at present. */
  readonly isDiskSlow: boolean;
  readonly reaping: {
    /** True if this node lets no tombstone go, because a missing disk may still return. */
    readonly awaitsDisk: boolean;
    /** True if this node lets no tombstone go, because of a clock that differs from its own. */
    readonly awaitsClocks: boolean;
    /** How far each peer's clock is ahead of this node's. */
    readonly clockOffsets: readonly (readonly [peer: string, aheadMs: number])[];
    readonly objection: Objection | null;
  };
  /** Up to 100 keys that had at least `siblingsWarn` siblings after their last change here. */
  readonly crowdedKeys: readonly string[];
  /** Up to 100 keys that had two versions under one dot after their last change here. */
  readonly twinKeys: readonly string[];
  readonly counters: Readonly<Counters>;
}

export function newCounters(): Counters {
  return {
    requestsServed: 0,
    requestsFailed: 0,
    overloaded: 0,
    forwards: 0,
    readRepairs: 0,
    callsFailed: 0,
    silences: 0,
    hedgesSkipped: 0,
    storageFailures: 0,
    gossipRounds: 0,
    hintsStored: 0,
    hintsDelivered: 0,
    exchanges: 0,
    exchangesFailed: 0,
    treesCompared: 0,
    keysRepaired: 0,
    reaped: 0,
    recovered: 0,
    rangesTaken: 0,
    keysTaken: 0,
    rangesAdvanced: 0,
    orphansDropped: 0,
  };
}

const CROWDED_KEYS_MAX = 100;

export class SiblingWatch {
  private readonly crowded = new Set<string>();

  constructor(private readonly from: number) {}

  note(key: string, siblings: number): void {
    if (siblings < this.from) this.crowded.delete(key);
    else if (this.crowded.size < CROWDED_KEYS_MAX) this.crowded.add(key);
  }

  keys(): string[] {
    return [...this.crowded];
  }
}
