/**
 * Turns the nodes' counters into the autoscaler's samples, for the launcher and the simulator alike.
 *
 * The cluster's load is what clients offer to all nodes. A client may send everything to one node, which
 * forwards it. So each node is charged its share of the work as a replica, and only a hot key, not a
 * client's choice of address, makes a node stand out.
 */
import type { NodeId } from "../dynamo/types/ids.ts";

/** The part of a node's `/status` that the autoscaler reads. */
export interface NodeReport {
  /** A new process counts from 0. */
  readonly pid: number;
  readonly uptimeMs: number;
  readonly ready: boolean;
  readonly recovery: { readonly status: string; readonly missing?: readonly { id: NodeId }[] };
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
  readonly requests: { readonly offered?: number; readonly asReplica?: number };
  readonly counters: Readonly<Record<"keysTaken" | "rangesAdvanced" | "hintsDelivered", number>>;
  readonly hotKey?: string | null | undefined;
}

/** One look at the cluster. */
interface Reading {
  readonly atMs: number;
  /** Those that join and those that are down included. */
  readonly members: readonly NodeId[];
  /** The zones of the members that have one. */
  readonly zones?: Readonly<Record<NodeId, string>>;
  /** Former members whose process still runs. */
  readonly leaving: readonly NodeId[];
  /** For each range that has to move, the node that gets it, if any. */
  readonly receivers: readonly (NodeId | null)[];
  /** A node that does not answer has no entry. */
  readonly reports: ReadonlyMap<NodeId, NodeReport>;
}

export interface Sample extends Pick<Reading, "atMs" | "members" | "zones" | "leaving"> {
  /** Requests a second since the last sample, refused ones included. A silent node has no entry. */
  readonly offeredPerSecond: Readonly<Record<NodeId, number>>;
  /** By node, the key that has much of its load. */
  readonly hotKeys: Readonly<Record<NodeId, string>>;
  /** `waiting`: ranges have to move, and nothing has moved since the last sample. */
  readonly transfers: "none" | "moving" | "waiting";
  /** Members that do not have all their ranges yet. */
  readonly joining: readonly NodeId[];
  /** Members and leaving nodes that do not answer. */
  readonly down: readonly NodeId[];
  /** Members that are down, are believed down, or do not have their data. */
  readonly unhealthy: readonly NodeId[];
  /** Members whose earlier disks ranges in doubt wait for. */
  readonly awaited?: readonly NodeId[];
}

/** Remembers the last reading, since rates count from there. */
export class Sampler {
  private reports: Reading["reports"] = new Map();
  private established: readonly NodeId[] = [];

  take(reading: Reading): Sample {
    const { members, leaving, receivers, reports } = reading;
    // In a leave, established members get ranges too.
    const joining = members.filter((id) =>
      receivers.includes(id) && (leaving.length === 0 || !this.established.includes(id))
    );
    const sample = { ...sampleOf(reading, this.reports), joining };
    this.reports = reports;
    this.established = members.filter((id) => !joining.includes(id));
    return sample;
  }
}

function sampleOf(reading: Reading, earlier: Reading["reports"]): Omit<Sample, "joining"> {
  const { atMs, members, leaving, receivers, reports } = reading;
  const rates = [...reports].flatMap(([id, now]) => {
    const before = earlier.get(id);
    if (before?.pid !== now.pid || now.uptimeMs <= before.uptimeMs) return [];
    const rateOf = (count: (report: NodeReport) => number | undefined) =>
      Math.max(0, (count(now) ?? 0) - (count(before) ?? 0)) * 1_000 /
      (now.uptimeMs - before.uptimeMs);
    return [{
      id,
      offered: rateOf(({ requests }) => requests.offered),
      work: rateOf(({ requests }) => requests.asReplica),
      keys: rateOf(({ counters }) => counters.keysTaken),
      ranges: rateOf(({ counters }) => counters.rangesAdvanced),
      hints: leaving.includes(id) ? rateOf(({ counters }) => counters.hintsDelivered) : 0,
    }];
  });
  const offered = rates.reduce((sum, rate) => sum + rate.offered, 0);
  const charged = rates.filter(({ id }) => members.includes(id));
  const allWork = charged.reduce((sum, { work }) => sum + work, 0);
  const shareOf = (work: number) => allWork > 0 ? work / allWork : 1 / charged.length;
  const down = [...members, ...leaving].filter((id) => !reports.has(id));
  const isHealthy = (id: NodeId) =>
    reports.get(id)?.ready === true && reports.get(id)?.recovery.status === "settled" &&
    members.every((peer) => reports.get(peer)?.peers[id]?.up !== false);
  const missing = [...reports.values()].flatMap(({ recovery }) => recovery.missing ?? []);
  const awaited = members.filter((id) => missing.some((disk) => disk.id === id));
  // A transfer that waits for a dead node starts again and again, and copies the latest writes each time.
  const hasMoved = rates.some(({ keys, ranges, hints }) =>
    ranges > 0 || keys + hints > 0 && down.length === 0
  );
  return {
    atMs,
    members,
    zones: reading.zones ?? {},
    leaving,
    offeredPerSecond: Object.fromEntries(
      charged.map(({ id, work }) => [id, offered * shareOf(work)]),
    ),
    hotKeys: Object.fromEntries(
      [...reports].flatMap(([id, { hotKey }]) => typeof hotKey === "string" ? [[id, hotKey]] : []),
    ),
    transfers: receivers.length + leaving.length === 0 ? "none" : hasMoved ? "moving" : "waiting",
    down,
    unhealthy: members.filter((id) => !isHealthy(id)),
    ...awaited.length > 0 && { awaited },
  };
}
