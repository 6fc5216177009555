/**
 * Questions that several checkers ask of the log of copies (`copy_log.ts`). That log has four kinds
 * of periods:
 *
 * - A *destruction*: a fault has destroyed a node's record, and its writes are not yet repaired.
 * - A *gap*: an owner lacks a write that a fault took from it. The other owners that had the write
 *   at that moment are the gap's *keepers*.
 * - A *shortage*: the disks that had a write are missing at the same time.
 * - A *loss*: a write was on all owners and is on no disk, so its range is lost.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { parseDistribution, parseLegs } from "../../random/latency.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import { clocksMs } from "../../faults/fault_traits.ts";
import { endOf, type Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { CopyLog, Gap } from "../record/copy_log.ts";
import type { Operation } from "../workload/history.ts";
import { Deleted } from "./causality.ts";
import type { Evidence } from "./checker.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";

/**
 * True if the put, or a write that supersedes it, had reached the node's disk by the time `at`. The
 * log cannot tell which delete a tombstone belongs to, so any delete that may cover the put is
 * taken to have reached the disk.
 */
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

/** True if a delete that began before `at` may have removed the put. */
export function mayBeDeleted(put: Operation, at: number, { causality, writes }: Evidence): boolean {
  const deletes = (writes.get(put.key)?.deletes ?? [])
    .filter(({ outcome, startedAt }) => outcome !== "failed" && startedAt < at);
  return new Deleted(causality, deletes).has(put);
}

/**
 * Returns the periods in which a range was certainly lost.
 *
 * A refill may have had a write's last copy in the network when the source disk was wiped. Normally
 * the log sees that copy arrive, and ends the loss. It sees nothing if the copy meets a tombstone,
 * so such a loss is left out.
 */
export function lostRanges(evidence: Evidence): CopyLog["losses"] {
  const { history, news, record, scenario: { config } } = evidence;
  const timeoutUs = usOf(config.timeoutMs);
  return record.copies.losses.filter(({ write, from }) => {
    const wasBeingCopied = news.entriesOf("listing", undefined, from - timeoutUs)
      .some(({ node, peer = node, at }) =>
        at <= from && news.nextTimeOf("swap", peer, at) === from
      );
    return !wasBeingCopied || !mayBeDeleted(history.get(write), from + timeoutUs, evidence);
  });
}

export function wasRemoved(node: NodeId, { news }: Evidence): boolean {
  return news.entriesOf("removal", node).length > 0;
}

/** Returns the nodes that owned the key during the entire time from `from` to `until`. */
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
 * Returns the gaps that prove that an owner's disk was incomplete during the entire period. For
 * example:
 *
 * 1. n1 and n2 have a write, and n2 is wiped.
 * 2. n1 stays an owner and keeps the write, so a complete refill would bring it to n2.
 * 3. While n2 lacks the write, its refill cannot be complete, whatever n2 says.
 *
 * A gap is left out if a correct node could have finished its refill without getting the write.
 */
export function gapsDuring(key: string, from: number, until: number, evidence: Evidence): Gap[] {
  const { copies, registers } = evidence.record;
  return (copies.gaps.get(key) ?? []).filter((gap) => {
    const { touchedAt = Infinity, write } = gap;
    // A node may serve a damaged record correctly from its cache, and otherwise fails the read. So
    // such a gap counts only from the moment at which the record is replaced.
    if ((gap.how === "damaged" ? touchedAt : gap.from) >= from || gap.to <= until) return false;
    const hasRecord = touchedAt <= until || gap.how === "restored";
    if (hasRecord && mayBeDeleted(evidence.history.get(write), until, evidence)) return false;
    // A node that has not heard of a move repairs a damaged record from the earlier owners.
    const moves = gap.how === "damaged" ? registers.changesAfter(positionOf(key), 0) : [];
    const move = moves.findLast(({ at }) => at <= gap.from);
    if (move !== undefined && !evidence.news.membershipFact([move]).isKnownTo(gap.node, gap.from)) {
      return false;
    }
    // The gap needs a keeper that was never removed, because no refill copies from a removed node.
    const owners = steadyOwners(key, gap.from, until, evidence);
    const keepers = owners.filter((id) => (gap.keepers.get(id) ?? 0) > until);
    return owners.includes(gap.node) && keepers.some((id) => !wasRemoved(id, evidence));
  });
}

/**
 * True if an empty or rolled-back disk still lacked the key at `at`, although its refill had had
 * ample time. Without this test, a refill that never ends would excuse the loss that it causes:
 *
 * 1. n1 and n2 have a write with W = 2. n2 is wiped, and a bug stalls its refill.
 * 2. Much later n1 is wiped, and the write is gone.
 * 3. Two copies were destroyed "before a repair", which the budget would excuse.
 *
 * Ample time is ten times the sum of a timeout, a gossip interval, and one call for each key and
 * each range. No fault that can hold up a refill may fall into that time.
 */
export function isRefillOverdue(key: string, at: number, evidence: Evidence): boolean {
  const { news, rings, writes, scenario: { config, capacity, disk, faults, network } } = evidence;
  // With limited bandwidth, a refill may wait behind the clients' traffic for any length of time.
  if (network.bytesPerSecond !== undefined) return false;
  const { R, S, other, remoteMs, far } = parseLegs(network.latency);
  const diskMs = parseDistribution(disk.load).mean() + parseDistribution(disk.store).mean();
  const queueMs = capacity ? 1_000 * capacity.queueMax / capacity.stepsPerSecond : 0;
  const minorFaults = faults.filter((fault) => delayMsOf(fault, diskMs) < config.patienceMs / 4);
  const obstacles = faults.filter((fault) => !minorFaults.includes(fault));
  const callMs = [R, S, other, far?.other ?? other].map((leg) => leg.mean())
    .concat(minorFaults.map((fault) => delayMsOf(fault, diskMs)))
    .reduce(
      (sum, ms) => sum + ms,
      diskMs + 2 * (remoteMs + new ZoneLatency(network.zones).farthestMs) + queueMs,
    );
  const calls = writes.size + (rings[0]?.rangeCount ?? 0);
  const calmMs = 10 * (config.timeoutMs + config.gossipIntervalMs + calls * callMs) +
    clocksMs(faults.filter((each) => "node" in each && news.nextTimeOf("swap", each.node, 0) < at));
  return obstacles.map(endOf).some((fromMs) =>
    usOf(fromMs + calmMs) < at &&
    obstacles.every((fault) => endOf(fault) <= fromMs || fault.atMs > fromMs + calmMs) &&
    gapsDuring(key, usOf(fromMs) + 1, at - 1, evidence)
      .some(({ how }) =>
        how === "wiped" || (how === "restored" && news.unnoticedRollbacks.length === 0)
      )
  );
}

/**
 * Returns the delay that the fault adds to one call of a refill, in ms; infinite if the fault can
 * block the call.
 */
function delayMsOf(fault: Fault, diskMs: number): number {
  if (!FAULTS[fault.kind].checks.excusesSlowRefill) return 0;
  if ("legs" in fault && fault.legs?.join() === "W") return 0;
  if (fault.kind === "delay") return 2 * parseDistribution(fault.latency).mean();
  if (fault.kind === "reorder") return 2 * fault.byMs;
  return fault.kind === "disk-slow" ? fault.factor * diskMs : Infinity;
}
