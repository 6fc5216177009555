/**
 * The lines of the fault budget (`lines.ts`) for disks that are destroyed or get older contents.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { usOf } from "../../faults/link_rules.ts";
import { type Evidence, ownersCount } from "../checkers/checker.ts";
import { isRefillOverdue } from "../checkers/copies.ts";
import { restoresIn } from "../checkers/snapshots_hold.ts";
import type { LogEntry } from "../record/fault_log.ts";
import type { Operation } from "../workload/history.ts";
import { covers, type Period } from "./fact.ts";
import type { News } from "./news.ts";
import {
  FRESHNESS_RULES,
  isShrink,
  NEVER,
  type Overrun,
  QUORUM_RULES,
  type RingPoint,
  SURVIVAL_RULES,
  VERDICT_RULES,
} from "./overrun.ts";

/**
 * Returns the overruns caused by a restore of all nodes from snapshots. The restore undoes writes
 * by design, so the usual rules are suspended for operations from before it. The checker
 * `snapshots-hold` judges those operations instead.
 */
export function allRestored(_: RingPoint, evidence: Evidence): Overrun[] {
  const { causality, history } = evidence;
  return restoresIn(evidence).flatMap(({ first: firstSnapshotAt, at: restoredAt }) => {
    const mayBeUndone = ({ startedAt, endedAt }: Operation): boolean =>
      endedAt >= firstSnapshotAt && startedAt <= restoredAt;
    // A later write is affected too if its context comes from a write that the restore has undone.
    // Such a context need not cover the restored values that its client had replaced.
    const isAffected = ({ id, startedAt }: Operation): boolean =>
      startedAt <= restoredAt ||
      [...causality.pastOf([id])].some((earlier) => mayBeUndone(history.get(earlier)));
    return [
      {
        from: restoredAt,
        appliesTo: isAffected,
        suspends: [...QUORUM_RULES, ...SURVIVAL_RULES, "reaped"],
      },
      // These rules are suspended for good. They read the logs of copies and registers, which keep
      // the history that the restore has undone.
      { from: restoredAt, suspends: [...VERDICT_RULES, "one-owner-list", "fences-hold"] },
    ];
  });
}

/**
 * Returns the overruns in which W copies of a write were destroyed before a repair.
 *
 * For example, n1, n2 and n3 have a write with W = 2, and n1 and n2 are wiped. Reads may miss the
 * write until the repair. But n3 still has a copy, so the write must be there at the end. A
 * permanent loss is excused only if a fault destroyed the last copy.
 *
 * Nothing is excused if the refill of an earlier copy was long overdue: see `isRefillOverdue`.
 */
export function copiesLost(point: RingPoint, evidence: Evidence): Overrun[] {
  const { key, writes, changes } = point;
  const { copies } = evidence.record;
  const moves = movesOf(point, evidence.news);
  const quorumLostAt = (write: Operation): number => {
    // A range that shrinks to fewer than W owners has fewer than W copies, so losing those is
    // enough.
    const allOwnersLostAt = changes
      .filter((change) => isShrink(change) && change.at > write.startedAt)
      .map(({ owners, at }) => Math.max(at, copies.copiesLostAt(write, owners.length, owners)));
    return Math.min(copies.copiesLostAt(write, write.options.w), ...allOwnersLostAt);
  };
  return [...Map.groupBy(writes, quorumLostAt)].flatMap(([from, affected]) => {
    if (from < NEVER && isRefillOverdue(key, from, evidence)) return [];
    const destructions = new Set(affected.flatMap((write) => copies.destructionsOf(write)));
    const repairedAt = Math.max(...[...destructions].map(({ to }) => to));
    // If the range was moving before the repair, its new owner may have copied from a node without
    // the write. The log shows no destroyed copy for the new owner, so the overrun has no known
    // end.
    const movedBeforeRepair = moves.some((move) => move.to > from && move.from < repairedAt);
    const to = movedBeforeRepair ? NEVER : repairedAt;
    const ids = new Set(affected.map(({ id }) => id));
    const isAffected = ({ id }: Operation): boolean => ids.has(id);
    const hasNoCopyLeft = ({ id }: Operation): boolean => ids.has(id) && copies.excused.has(id);
    return [
      { from, to, appliesTo: isAffected, suspends: FRESHNESS_RULES },
      { from: 0, appliesTo: hasNoCopyLeft, suspends: ["no-lost-write"] },
    ];
  });
}

/**
 * Returns the periods in which the range was moving. A move lasts from the new owner's first
 * request for the range's keys until the new list of owners is stored. The list may be stored long
 * after the copying, when a disk that was missing during the copying is already back.
 */
function movesOf({ position, changes }: RingPoint, news: News): Period[] {
  return changes.map(({ receiver, at }, i) => {
    const listings = receiver === undefined
      ? []
      : news.entriesOf("listing", receiver, changes[i - 1]?.at);
    const first = listings.find(({ range }) => range && isWithin(position, range.start, range.end));
    return { from: Math.min(at, first?.at ?? at), to: at };
  });
}

/**
 * Returns the overruns of hole 5, in which a node serves on a rolled-back disk, and no peer has
 * told it that the disk had later changes:
 *
 * 1. n1 and n2 acknowledge a put while n3 is cut off.
 * 2. n1 stops, and n2 is rolled back to a backup without the put.
 * 3. n3 remembers nothing later of n2, so a strict get at n2 and n3 misses the put.
 *
 * A read is excused only if its quorum need not overlap the copies that are left. If the node hands
 * the range on, its successor lacks the same writes. The excuse then holds for any node, and never
 * ends.
 */
export function backupUnnoticed(point: RingPoint, evidence: Evidence): Overrun[] {
  const { news } = evidence;
  return news.rollbacks.flatMap((rollback) => [
    ...staleReadsAfter(rollback, point, evidence),
    ...missedDoubtsAfter(rollback, news),
    ...falseDoubtsAfter(rollback, news),
    ...miscountedRefills(rollback, point, evidence),
  ]);
}

/**
 * Returns the overruns in which reads may miss the writes that an unnoticed rollback has undone.
 */
function staleReadsAfter(
  rollback: LogEntry,
  { changes }: RingPoint,
  evidence: Evidence,
): Overrun[] {
  const { news, scenario } = evidence;
  const { n, w } = scenario.config;
  const { node } = rollback;
  const copiesLeft = (write: Operation): number => {
    const swaps = news.unnoticedRollbacks.filter((swap) => hasUndone(swap, write, evidence));
    return write.options.w - new Set(swaps.map((swap) => swap.node)).size;
  };
  const mayBeMissed = (write: Operation, r: number): boolean =>
    hasUndone(rollback, write, evidence) && copiesLeft(write) + r <= ownersCount(evidence);
  const isHandedOn = changes.some(({ at, senders }) => at > rollback.at && senders.includes(node));
  // With W = N > 1, a node answers no strict read before a peer has answered its boot check.
  const servesAfter = n === 1 || w < n ? "wait" : "wait-and-answer";
  return news.unnoticedPeriods(rollback, servesAfter).map(({ from, to }) => {
    const overrun: Overrun = { from, appliesTo: mayBeMissed, suspends: FRESHNESS_RULES };
    return isHandedOn ? overrun : { ...overrun, to, node };
  });
}

function hasUndone(swap: LogEntry, write: Operation, { record }: Evidence): boolean {
  return record.copies.destructionsOf(write)
    .some((each) => each.node === swap.node && covers(each, swap.at));
}

/**
 * Returns the overruns in which an unnoticed rollback may go without the doubt that it deserves.
 */
function missedDoubtsAfter(rollback: LogEntry, news: News): Overrun[] {
  const { node, at, diskAt: backupAt = at } = rollback;
  const unnoticed = news.unnoticedPeriods(rollback);
  const suspends = ["doubt", "restored", "one-owner-list"];
  const overruns: Overrun[] = unnoticed.map((period) => ({ ...period, node, suspends }));
  // No doubt is ever raised if the backup is mistaken for a disk that went missing after the backup
  // was made, or if the rollback stays unnoticed for as long as the node has this disk.
  const missingAt = news.nextTimeOf("swap", node, backupAt);
  const passesForMissingDisk = missingAt > backupAt && missingAt < at;
  const isNeverNoticed = unnoticed.at(-1)?.to === news.nextTimeOf("swap", node, at + 1);
  if (passesForMissingDisk || isNeverNoticed) {
    overruns.push({ from: at, to: NEVER, node, suspends: ["doubt"] });
  }
  return overruns;
}

/**
 * Returns the overruns in which a rolled-back node may raise a needless doubt. Its backup remembers
 * the old disk of a peer that has since left, and joined again with a new disk.
 */
function falseDoubtsAfter({ at, diskAt: backupAt = at }: LogEntry, news: News): Overrun[] {
  return news.absences
    .filter(({ hasLeft, to }) => hasLeft && to < NEVER)
    .filter(({ node }) => news.nextTimeOf("swap", node, backupAt) < at)
    .map(({ node }) => ({ from: at, node, suspends: ["false-doubt"] }));
}

/**
 * Returns the overruns in which a rolled-back node is wrong about who has refilled the range from
 * its older disk. Only its process remembers that (`Copying.copiers`), so:
 *
 * - A doubt may be missed if the node starts again between the refill and the news of the rollback.
 *   A reverted node that reboots always does.
 * - A needless doubt may arise if a reverted process goes on, and remembers a refill from before
 *   its snapshot.
 */
function miscountedRefills(rollback: LogEntry, point: RingPoint, evidence: Evidence): Overrun[] {
  const { news, scenario: { config } } = evidence;
  const { node, at, diskAt: backupAt = at } = rollback;
  const listings = news.entriesOf("listing").filter(({ peer, range }) =>
    peer === node && range && isWithin(point.position, range.start, range.end)
  );
  const isForgotten = news.unnoticedPeriods(rollback).some(({ from, to }) => {
    const startsAt = news.nextTimeOf("start", node, from + 1);
    const isCutShort = startsAt <= to || news.nextTimeOf("reboot", node, from) <= startsAt;
    // The log has the time at which a listing was sent, not when it arrived.
    const period = { from: from - usOf(config.timeoutMs), to };
    return startsAt < NEVER && isCutShort && listings.some((each) => covers(period, each.at));
  });
  const life = news.livesOf(node).find((each) => covers(each, backupAt));
  const isOutdated = news.reverts.includes(rollback) && life !== undefined && life.to < at &&
    listings.some((each) => covers({ from: life.from, to: backupAt }, each.at));
  const appliesTo = (write: Operation): boolean => hasUndone(rollback, write, evidence);
  return [
    ...isForgotten ? [{ from: at, node, appliesTo, suspends: ["doubt"] }] : [],
    ...isOutdated ? [{ from: at, node, suspends: ["false-doubt"] }] : [],
  ];
}

/**
 * Returns the overruns of hole 6, in which a node has a value from before its tombstone was reaped,
 * and has not heard of the later eras:
 *
 * 1. n2 is backed up with the value v. Then v is deleted, and its tombstone is reaped.
 * 2. n2 is rolled back, and reaches no member whose era would show that the backup is outdated.
 * 3. n2 serves v, and no tombstone is left to supersede it.
 */
export function reapingForgotten({ key }: RingPoint, { news, record }: Evidence): Overrun[] {
  const reapings = record.copies.reapings.get(key) ?? [];
  const afterRollbacks = news.rollbacks.flatMap((rollback) => {
    const { node, at, diskAt: backupAt = at } = rollback;
    // A backup of a disk that was itself rolled back has data as old as the earliest backup.
    const earlier = news.rollbacks.filter((each) => each.node === node && each.at <= backupAt);
    const dataFrom = Math.min(backupAt, ...earlier.map((each) => each.diskAt ?? at));
    const missed = reapings.filter((each) => each.at > dataFrom && each.at <= at);
    if (missed.length === 0) return [];
    // A backup without an era cannot be recognised as outdated, so its node never has to know.
    const isRevert = news.reverts.includes(rollback);
    const hasEra = isRevert
      ? news.wasInStep(node, backupAt)
      : news.mustHaveSavedEra(node, backupAt);
    const reaping = news.eraFact(hasEra ? missed : []);
    // A peer that answers the node and has missed the reaping too may copy the deleted value. That
    // copy stays when the rollback is noticed, so these overruns never end.
    // A reverted node waits for no answer, so any node that may have missed the reaping counts.
    const copied = news.unawarePeriods(rollback, reaping, "wait-and-answer")
      .filter((period) => !isRevert || news.mayAnyPeerLack(reaping, node, period))
      .map(({ from }) => ({ from }));
    return [...news.unawarePeriods(rollback, reaping), ...copied];
  });
  // A node that has left may be admitted again by a member that has not heard of the leave. The
  // other members may still take the node for gone, and reap without asking what it holds.
  const afterRejoins = news.absences
    .filter(({ hasLeft, node, peer, from, to }) =>
      hasLeft && !news.membershipFact([{ node, at: from }]).isKnownTo(peer, to)
    )
    .map(({ to }) => ({ from: reapings.find(({ at }) => at > to)?.at ?? NEVER }));
  return [...afterRollbacks, ...afterRejoins].map((period) => ({
    ...period,
    appliesTo: ({ kind, startedAt }) => kind !== "get" && startedAt < period.from,
    suspends: [...FRESHNESS_RULES, "exact-siblings", "reaped"],
  }));
}
