/** What several checkers ask of the log of copies (`copy_log.ts`). */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { parseDistribution, parseLegs } from "../../random/latency.ts";
import { clocksMs, endOf } from "../faults/faults.ts";
import { usOf } from "../faults/link_rules.ts";
import type { Gap } from "../record/copy_log.ts";
import type { Operation } from "../workload/history.ts";
import { Deleted } from "./causality.ts";
import type { Evidence } from "./checker.ts";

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
    if (touchedAt <= until && mayBeDeleted(evidence.history.get(write), until, evidence)) {
      return false;
    }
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
 * Whether a new or restored disk still lacked the key at that time, although it had had a long calm to copy it in: ten
 * times a timeout, a round of gossip, and a call for each key and each range.
 */
export function isRefillOverdue(key: string, at: number, evidence: Evidence): boolean {
  const { news, rings, writes, scenario: { config, capacity, disk, faults, network } } = evidence;
  const { R, S, other, remoteMs, far } = parseLegs(network.latency);
  const accesses = [disk.load, disk.store].map(parseDistribution);
  const queueMs = capacity ? 1_000 * capacity.queueMax / capacity.stepsPerSecond : 0;
  const callMs = [R, S, other, far?.other ?? other, ...accesses]
    .reduce((sum, step) => sum + step.mean(), 2 * remoteMs + queueMs);
  const calls = writes.size + (rings[0]?.rangeCount ?? 0);
  const calmMs = 10 * (config.timeoutMs + config.gossipIntervalMs + calls * callMs) +
    clocksMs(faults);
  const obstacles = faults.filter((fault) =>
    !fault.kind.startsWith("clock") && fault.kind !== "duplicate" &&
    !("legs" in fault && fault.legs?.join() === "W")
  );
  const unnoticed = news.restores.flatMap((swap) => news.unnoticed(swap));
  return obstacles.map(endOf).some((fromMs) =>
    usOf(fromMs + calmMs) < at &&
    obstacles.every((fault) => endOf(fault) <= fromMs || fault.atMs > fromMs + calmMs) &&
    gapsDuring(key, usOf(fromMs) + 1, at - 1, evidence)
      .some(({ how }) => how === "wiped" || (how === "restored" && unnoticed.length === 0))
  );
}
