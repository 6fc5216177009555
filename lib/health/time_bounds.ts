/**
 * How long a node's background work may take while its clients never stop. "Times under load" in
 * docs/guarantees.md states these bounds, and the simulator checks them.
 *
 * Each bound counts from the end of the last fault or move of ranges. It holds even if the disks
 * are busy throughout, provided that messages and disk accesses are *prompt*: none takes longer
 * than {@link delayMsMax}, and on average they take at most {@link meanDelayMsMax}.
 *
 * The bounds take only settings from the core, and none of its constants. Otherwise a wrong
 * constant would move the very bound that should expose it.
 */
import type { ClusterConfig } from "../dynamo/types/config.ts";
import { KNOBS, type Knobs } from "../dynamo/types/knobs.ts";

/** The numbers that decide how much background work a node has. */
export interface NodeSize {
  /** The records on the node's disk, including tombstones. */
  readonly keys: number;
  /** The ranges that the node owns. */
  readonly ranges: number;
  /** The other nodes that own one of the node's ranges. */
  readonly coOwners: number;
  /** All other members. */
  readonly peers: number;
}

/** The rounds of gossip within which news reaches every member. */
export const SPREAD_ROUNDS = 10;
/** On a busy disk, each kind of background work must take one turn in this many. */
const TURNS_PER_SHARE = 4;
/** Adaptive gossip may wait this many configured intervals between two rounds. */
const ADAPTIVE_MAX = 4;
/** In a large cluster, an era of reaping may last this long for each peer. */
const ERA_MS_PER_PEER = 10;
/**
 * The messages and disk accesses, one after the other, that are allowed for one *errand*: to find
 * and repair one key, to deliver one hint, or to begin and end the transfer of one range.
 */
const DELAYS_PER_ERRAND = 25;
/** The most scans that anti-entropy needs to list the differing leaves of one range. */
const LISTINGS_PER_RANGE = 64;
/** The request timeouts for which hints may be held back after an overload (`Hedges.isPacing`). */
const PACING_TIMEOUTS = 60;
/** On a busy disk, the scan for copies that a node does not own may pause this long per page. */
const BUSY_PAGE_MS = 250;
/** The eras that a round of reaping may take, from its first step until the tombstones are gone. */
const ROUND_ERAS = 6;

/**
 * Returns the longest prompt delay. A put at a replica takes two messages and two disk accesses.
 */
export function delayMsMax({ patienceMs }: ClusterConfig): number {
  return patienceMs / 4;
}

/** Returns the highest mean of prompt delays, at which an errand takes `patienceMs`. */
export function meanDelayMsMax({ patienceMs }: ClusterConfig): number {
  return patienceMs / DELAYS_PER_ERRAND;
}

/**
 * Returns the time within which a node compares its trees with each co-owner, so that every missed
 * write reaches its owners. `missed` is the number of copies that the owners lack, if it is known.
 */
export function repairMs(
  config: ClusterConfig,
  size: NodeSize,
  knobs: Knobs = KNOBS,
  missed: number = size.keys,
): number {
  // The co-owners that have come back go first, and then all take turns. An exchange may already be
  // running.
  const waitMs = (2 * size.coOwners + 1) * TURNS_PER_SHARE * config.antiEntropyIntervalMs;
  // Keys that differ are repaired several at once only if one scan has listed them together.
  const listings = Math.min(missed, LISTINGS_PER_RANGE * size.ranges) + size.keys / knobs.pageKeys;
  const errands = size.coOwners + listings + missed / config.antiEntropyKeysMax;
  return waitMs + errands * config.patienceMs;
}

/** Returns the time within which the scrub reads a node's whole disk, and repairs what it finds. */
export function scrubMs(config: ClusterConfig, size: NodeSize, knobs: Knobs = KNOBS): number {
  const waitMs = (size.ranges + 2) * TURNS_PER_SHARE * config.scrubIntervalMs;
  const pages = size.ranges + size.keys / knobs.pageRecords;
  return waitMs + pages * meanDelayMsMax(config) + 2 * config.timeoutMs;
}

/**
 * Returns the time within which a tombstone is gone from all its owners. `missed` is as for
 * {@link repairMs}: reaping can begin only once the owners are equal.
 */
export function reapingMs(
  config: ClusterConfig,
  size: NodeSize,
  knobs: Knobs = KNOBS,
  missed: number = size.keys,
): number {
  // A round that a fault has broken off may hide the tombstone from repair until its watch ends.
  const watchMs = knobs.timeoutsWatched * config.timeoutMs + config.reapIntervalMs;
  const readyMs = Math.max(
    config.tombstoneGraceMs,
    watchMs + repairMs(config, size, knobs, missed),
  );
  const searches = Math.ceil((size.keys + 1) / (knobs.reapPagesPerLook * knobs.pageRecords));
  const eraMs = Math.max(knobs.timeoutsPerEra * config.timeoutMs, ERA_MS_PER_PEER * size.peers);
  const searchMs = TURNS_PER_SHARE * config.reapIntervalMs + ROUND_ERAS * eraMs;
  // Two passes over the disk, because the first may just have gone past the tombstone.
  return readyMs + 2 * searches * searchMs;
}

/**
 * Returns the time within which a node delivers its hints, and drops its copies of keys that it
 * does not own. `copies` is the number of those records.
 */
export function handoffMs(
  config: ClusterConfig,
  size: NodeSize,
  knobs: Knobs = KNOBS,
  copies: number = size.keys,
): number {
  // A copy without a hint is found only by a scan of the disk, which may just have gone past it.
  const pages = 2 * Math.ceil((size.keys + 1) / knobs.pageRecords);
  return PACING_TIMEOUTS * config.timeoutMs + 2 * config.handoffIntervalMs +
    copies * config.patienceMs + pages * (BUSY_PAGE_MS + knobs.moveTickMs);
}

/**
 * Returns the time within which the ranges have moved after a change of the members, or a node has
 * refilled its disk. `size` is that of the node with the most keys and ranges.
 */
export function moveMs(config: ClusterConfig, size: NodeSize): number {
  // A refill copies each range from every other owner, and a move may change every owner in turn.
  const errands = config.n * (size.ranges + size.keys / config.transferKeysMax);
  return 2 * spreadMs(config) + errands * config.patienceMs;
}

/** Returns the time within which a node's peers store that its disk has taken further writes. */
export function witnessingMs(config: ClusterConfig, knobs: Knobs = KNOBS): number {
  return spreadMs(config) + knobs.livesSavedEveryMs;
}

/**
 * Returns the longest silence, in gossip intervals, for which a peer may still be believed up,
 * whatever gaps between its heartbeats the failure detector has measured.
 */
export function silenceIntervalsMax(phiThreshold: number): number {
  return 7 + 2 * phiThreshold;
}

/** Returns the time within which every running member believes that a dead node is down. */
export function detectionMs(config: ClusterConfig): number {
  return spreadMs(config) + silenceIntervalsMax(config.phiThreshold) * roundMs(config);
}

/**
 * Returns the time within which calls have timed out, and gossip has told every member the news.
 */
export function spreadMs(config: ClusterConfig): number {
  return SPREAD_ROUNDS * roundMs(config) + config.timeoutMs;
}

function roundMs({ gossipIntervalMs, adaptiveGossip }: ClusterConfig): number {
  return gossipIntervalMs * (adaptiveGossip ? ADAPTIVE_MAX : 1);
}
