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
  /**
   * The id of the node's process. If it changes, the node has restarted and its counters have
   * started from 0.
   */
  readonly pid: number;
  readonly uptimeMs: number;
  readonly ready: boolean;
  readonly recovery: { readonly status: string; readonly missing?: readonly { id: NodeId }[] };
  readonly peers: Readonly<Record<NodeId, { readonly up: boolean }>>;
  readonly requests: { readonly offered: number; readonly asReplica: number };
  readonly counters: Readonly<Record<"keysTaken" | "rangesAdvanced" | "hintsDelivered", number>>;
  readonly hotKey?: string | null | undefined;
}

/** The raw state of the cluster from one poll of all nodes. */
interface Reading {
  readonly atMs: number;
  /** The ids of all members, including those that are joining or down. */
  readonly members: readonly NodeId[];
  /** The zone of each member that has one. */
  readonly zones?: Readonly<Record<NodeId, string>>;
  /** The nodes that are leaving: they are not members any more, but their processes still run. */
  readonly leaving: readonly NodeId[];
  /** For each range that has to move, the node that receives it, or null if no node does. */
  readonly receivers: readonly (NodeId | null)[];
  /** The status of each node that answered the poll. */
  readonly reports: ReadonlyMap<NodeId, NodeReport>;
}

export interface Sample extends Pick<Reading, "atMs" | "members" | "zones" | "leaving"> {
  /**
   * Each member's share of the offered load since the last sample, in requests a second. Refused
   * requests count too. A member has an entry only if the same process answered both this poll and
   * the previous one.
   */
  readonly offeredPerSecond: Readonly<Record<NodeId, number>>;
  /** For each node that reports a hot key, that key. */
  readonly hotKeys: Readonly<Record<NodeId, string>>;
  /**
   * The state of range transfers. `waiting` means that ranges have to move or a node is leaving,
   * but nothing has moved since the last sample.
   */
  readonly transfers: "none" | "moving" | "waiting";
  /** The members that have not received all their ranges yet. */
  readonly joining: readonly NodeId[];
  /** The members and leaving nodes that did not answer the poll. */
  readonly down: readonly NodeId[];
  /**
   * The members that are down, are not ready, are believed down by another member, or are still
   * recovering their data.
   */
  readonly unhealthy: readonly NodeId[];
  /** The members whose earlier disks are awaited by ranges in doubt. Absent if there are none. */
  readonly awaited?: readonly NodeId[];
}

/**
 * Turns successive readings of the cluster into samples. It keeps the previous reading, because
 * rates are computed from the difference.
 */
export class Sampler {
  private reports: Reading["reports"] = new Map();
  private established: readonly NodeId[] = [];

  take(reading: Reading): Sample {
    const { members, leaving, receivers, reports } = reading;
    // During a leave, established members receive ranges too, but they do not count as joining.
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
    const rateOf = (count: (report: NodeReport) => number) =>
      Math.max(0, count(now) - count(before)) * 1_000 /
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
  // While a node is down, copied keys are no sign of progress: a transfer that waits for that node
  // restarts again and again, and copies the latest writes each time.
  const hasMoved = rates.some(({ keys, ranges, hints }) =>
    ranges > 0 || (keys + hints > 0 && down.length === 0)
  );
  const progress = hasMoved ? "moving" : "waiting";
  const hasTransfers = receivers.length > 0 || leaving.length > 0;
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
    transfers: hasTransfers ? progress : "none",
    down,
    unhealthy: members.filter((id) => !isHealthy(id)),
    ...awaited.length > 0 && { awaited },
  };
}
