/**
 * Names what holds a node's background work back, as far as the node knows. Each cause is a clause,
 * such as "n3 is down". It has no count or time in it, because it is also the label of a metric.
 */
import type { ReplicaStats } from "../dynamo/counters.ts";
import type { Replica } from "../dynamo/replica.ts";
import type { Micros, NodeId } from "../dynamo/types/ids.ts";
import { listed, wordFor } from "../text/format.ts";

export const WORKS = ["repair", "scrub", "reaping"] as const;
export type Work = typeof WORKS[number];

/** A cause names at most this many members. */
const NAMED_MAX = 5;

/**
 * Returns what keeps the work from being done at all; null if nothing does. `coOwners` are the
 * peers whose comparisons are meant.
 */
export function obstacleTo(
  work: Work,
  replica: Replica,
  { peers, antiEntropy, reaping }: ReplicaStats,
  coOwners: readonly NodeId[],
): string | null {
  const down = (ids: readonly NodeId[]): string | null =>
    clause(ids.filter((id) => peers[id]?.up === false), "down or cut off");
  if (work !== "reaping") {
    if (antiEntropy.paused) return "anti-entropy is paused";
    return work === "repair" ? down(coOwners) : null;
  }
  const { config, membership, recovery, ring, self } = replica;
  if (config.reapIntervalMs === 0) return "reaping is turned off";
  const refilling = membership.peers.filter((id) => replica.isRefilling(id));
  if (recovery.status === "recovering") refilling.push(self);
  const ofMembers = down(membership.peers) ?? clause(refilling, "being refilled");
  if (ofMembers !== null) return ofMembers;
  if (reaping.awaitsDisk) return "a disk is missing, or has returned within the grace time";
  if (reaping.awaitsClocks) return "clocks are far apart, or have been within the grace time";
  return ring.steps.length > 0 ? "the keys' ranges are moving" : null;
}

/** Returns the clause for an obstacle that has ended, such as "n3 was down". */
export function inPastTense(obstacle: string): string {
  return obstacle.replace(" is ", " was ").replace(" are ", " were ").replace(" has ", " had ");
}

/** Returns a member's objection to reaping, unless it is older than `recentAt`. */
export function objectionIn(
  { reaping: { objection } }: ReplicaStats,
  recentAt: Micros,
): string | null {
  if (objection === null || objection.at < recentAt) return null;
  const { member, kind } = objection;
  return kind === "keys"
    ? `${member} does not confirm some tombstones: it lacks them, holds other copies, or cannot read them`
    : failureOf(member, kind);
}

/** Returns what has gone wrong in the comparisons with `peer`, or without one, in the scrub. */
export function treeTroubleIn(
  { antiEntropy }: ReplicaStats,
  peer: NodeId | undefined,
): string | null {
  const { ready, underWay, last, hasScrubFailed } = antiEntropy;
  if (!ready) return "the node has not read its disk to the end";
  if (peer === undefined) return hasScrubFailed ? "the node cannot read parts of its disk" : null;
  const { failure = null, keysFailed = 0 } = last[peer] ?? {};
  if (failure !== null) return failureOf(peer, failure);
  if (keysFailed > 0) return `some keys cannot be copied to or from ${peer}`;
  return underWay === null ? null : `the comparison with ${underWay} has not ended`;
}

function failureOf(peer: NodeId, code: string): string {
  switch (code) {
    case "no-answer":
      return `${peer} does not answer in time`;
    case "own-disk":
      return "the node cannot read parts of its disk";
    case "storage-failed":
      return `the disk of ${peer} fails or is full`;
    case "invalid":
      return `anti-entropy is off on ${peer}`;
    case "overloaded":
      return `${peer} is overloaded, or has no trees yet`;
    case "recovering":
      return `${peer} waits for a disk`;
    default:
      return `${peer} refuses with '${code}'`;
  }
}

function clause(ids: readonly NodeId[], state: string): string | null {
  if (ids.length === 0) return null;
  const named = ids.length > NAMED_MAX ? [...ids.slice(0, NAMED_MAX), "others"] : ids;
  return `${listed(named)} ${wordFor(ids.length, "is", "are")} ${state}`;
}
