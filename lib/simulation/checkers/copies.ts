/** What several checkers ask of the log of copies (`copy_log.ts`). */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { parseDistribution, parseLegs } from "../../random/latency.ts";
import { clocksMs, endOf, type Fault } from "../faults/faults.ts";
import { usOf } from "../faults/link_rules.ts";
import type { Gap } from "../record/copy_log.ts";
import type { Operation } from "../workload/history.ts";
import { Deleted } from "./causality.ts";
import type { Evidence } from "./checker.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";

/** Whether the write, or one that supersedes it, had been on the node's disk by that time. */
export function hasCommitted(
  put: Operation,
  node: NodeId,
  at: number,
  evidence: Evidence,
): boolean {
  const { record, causality, writes, nodes } = evidence;
  const index = nodes.indexOf(node);
  const byThen = (id: number) => (record.committedAt(id, index) ?? Infinity) <= at;
  if (byThen(put.id)) return true;
  const { puts = [], deletes = [] } = writes.get(put.key) ?? {};
  return puts.some((other) => byThen(other.id) && causality.covers(other.id, put.id)) ||
    deletes.some((each) =>
      each.outcome !== "failed" && (each.blind || causality.covers(each.id, put.id)) &&
      each.startedAt < at
    );
}

/** Whether a tombstone may stand for the write by then. The log of copies cannot always tell that. */
export function mayBeDeleted(put: Operation, at: number, { causality, writes }: Evidence): boolean {
  const deletes = (writes.get(put.key)?.deletes ?? [])
    .filter(({ outcome, startedAt }) => outcome !== "failed" && startedAt < at);
  return new Deleted(causality, deletes).has(put);
}

export function wasRemoved(node: NodeId, { news }: Evidence): boolean {
  return news.all("removal", node).length > 0;
}

/** The nodes that owned the key during all that time. */
export function steadyOwners(
  key: string,
  from: number,
  until: number,
  { record }: Evidence,
): NodeId[] {
  const [first = [], ...later] = record.registers.ownersDuring(positionOf(key), from, until);
  return first.filter((id) => later.every((owners) => owners.includes(id)));
}

/**
 * The owners that during all that time were without a write which a fault had taken from them, while
 * another owner had it. Their disks must not count, as they have not copied from that owner.
 */
export function gapsDuring(key: string, from: number, until: number, evidence: Evidence): Gap[] {
  return (evidence.record.copies.gaps.get(key) ?? []).filter((gap) => {
    const { touchedAt = Infinity, write } = gap;
    // Until a damaged record is replaced, it is read from the cache or not at all.
    if ((gap.how === "damaged" ? touchedAt : gap.from) >= from || gap.to <= until) return false;
    const hasRecord = touchedAt <= until || gap.how === "restored";
    if (hasRecord && mayBeDeleted(evidence.history.get(write), until, evidence)) return false;
    // A damaged record is replaced from the owners that its node has heard of.
    const moves = evidence.record.registers.changesAfter(positionOf(key), 0);
    const move = gap.how === "damaged" && moves.findLast(({ at }) => at <= gap.from);
    if (move && evidence.news.of([move])(gap.node, gap.from) > gap.from) return false;
    // Nobody copies from a removed node.
    const owners = steadyOwners(key, gap.from, until, evidence);
    const keepers = owners.filter((id) => (gap.keepers.get(id) ?? 0) > until);
    return owners.includes(gap.node) && keepers.some((id) => !wasRemoved(id, evidence));
  });
}

/**
 * Whether a new or restored disk still lacked the key at that time, although it had had a long calm to
 * copy it in: ten times a timeout, a round of gossip, and a call for each key and each range.
 */
export function isRefillOverdue(key: string, at: number, evidence: Evidence): boolean {
  const { news, rings, writes, scenario: { config, capacity, disk, faults, network } } = evidence;
  const { R, S, other, remoteMs, far } = parseLegs(network.latency);
  const diskMs = parseDistribution(disk.load).mean() + parseDistribution(disk.store).mean();
  const queueMs = capacity ? 1_000 * capacity.queueMax / capacity.stepsPerSecond : 0;
  const trifles = faults.filter((fault) => delayMsOf(fault, diskMs) < config.patienceMs / 4);
  const obstacles = faults.filter((fault) => !trifles.includes(fault));
  const callMs = [R, S, other, far?.other ?? other].map((leg) => leg.mean())
    .concat(trifles.map((fault) => delayMsOf(fault, diskMs)))
    .reduce(
      (sum, ms) => sum + ms,
      diskMs + 2 * (remoteMs + new ZoneLatency(network.zones).farthestMs) + queueMs,
    );
  const calls = writes.size + (rings[0]?.rangeCount ?? 0);
  const calmMs = 10 * (config.timeoutMs + config.gossipIntervalMs + calls * callMs) +
    clocksMs(faults.filter((each) => "node" in each && news.next("swap", each.node, 0) < at));
  return obstacles.map(endOf).some((fromMs) =>
    usOf(fromMs + calmMs) < at &&
    obstacles.every((fault) => endOf(fault) <= fromMs || fault.atMs > fromMs + calmMs) &&
    gapsDuring(key, usOf(fromMs) + 1, at - 1, evidence)
      .some(({ how }) => how === "wiped" || (how === "restored" && news.hidden.length === 0))
  );
}

/** By how much the fault slows a call of a refill down; infinite if it can stop the call. */
function delayMsOf(fault: Fault, diskMs: number): number {
  if (fault.kind.startsWith("clock") || fault.kind === "duplicate") return 0;
  if ("legs" in fault && fault.legs?.join() === "W") return 0;
  if (fault.kind === "delay") return 2 * parseDistribution(fault.latency).mean();
  if (fault.kind === "reorder") return 2 * fault.byMs;
  return fault.kind === "disk-slow" ? fault.factor * diskMs : Infinity;
}
