/**
 * The *lines* of the fault budget. A line is one way in which faults can exceed what the cluster
 * promises to survive, such as destroying W copies of a write at once. Each line is a function that
 * returns the overruns (`overrun.ts`) at one point of the ring: the periods in which certain rules
 * may break. All other rules still hold. An overrun should be as narrow as possible, because it
 * also excuses any real bug that falls into it.
 *
 * The holes are numbered as in docs/guarantees.md. `news.ts` explains disk swaps, and when a node
 * must know a fact. `copy_log.ts` explains destructions.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import type { Position } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { type Evidence, ownersCount } from "../checkers/checker.ts";
import { isRefillOverdue, steadyOwners } from "../checkers/copies.ts";
import { rollbacksIn } from "../checkers/snapshots_hold.ts";
import type { Entry } from "../record/fault_log.ts";
import type { OwnerChange } from "../record/register_log.ts";
import type { Operation } from "../workload/history.ts";
import { covers, type Fact } from "./news.ts";

export interface Overrun {
  readonly from: number;
  /** The end of the overrun in virtual µs, exclusive. If absent, the overrun never ends. */
  readonly to?: number;
  /**
   * The rules that may break during the overrun: names of checkers, or of single rules of a
   * checker.
   */
  readonly suspends: readonly string[];
  /** If set, the overrun excuses a finding only if this node took part in it. */
  readonly node?: NodeId;
  /**
   * If set, the overrun excuses a finding only if one of the finding's operations passes this test.
   * `r` is the smallest R of the finding's reads, or 0 if the finding has no reads.
   */
  readonly only?: (operation: Operation, r: number) => boolean;
}

/**
 * A position on the ring, with its changes of owners, the key that lies there, and that key's
 * writes.
 */
interface Point {
  readonly position: Position;
  readonly changes: readonly OwnerChange[];
  readonly key: string;
  readonly writes: readonly Operation[];
}

/** Rules that can break when a write has fewer copies than its quorum promised. */
const FRESH = ["quorum-reads", "blind-deletes", "deleted-stays-deleted", "kept-copies"];
/** Rules that can break when a quorum counts a node that is no longer an owner. */
const COUNTED = [...FRESH, "distinct-copies", "vacancy"];
/** Rules that say which versions must survive to the end of the run. */
const KEPT = ["no-lost-write", "exact-siblings"];
/** Rules that test the cluster's claims about its own data: "absent", "Healthy" and doubts. */
const VERDICTS = [
  "honest-absence",
  "honest-health",
  "lost-range",
  "unfilled",
  "miscounted",
  "doubt",
  "false-doubt",
  "restored",
];
/** Rules that demand that the cluster settles in the end. */
const REST = ["convergence", "ownership", "tombstones-go", "bounds"];
const NEVER = Infinity;

/** Every line of the budget, by the name under which its excuses are reported. */
export const LINES = {
  "rolled-back": rolledBack,
  "copies-lost": copiesLost,
  "range-taken-twice": rangeTakenTwice,
  "owners-forgotten": ownersForgotten,
  "backup-unnoticed": backupUnnoticed,
  "reaping-forgotten": reapingForgotten,
  "removed-unaware": removedUnaware,
  "fence-lost": fenceLost,
  "left-unreplaced": leftUnreplaced,
};

/**
 * Returns the overruns caused by a restore of all nodes from snapshots. The restore undoes writes
 * by design, so the usual rules are suspended for operations from before it. The checker
 * `snapshots-hold` judges those operations instead.
 */
function rolledBack(_: Point, evidence: Evidence): Overrun[] {
  const { causality, history } = evidence;
  return rollbacksIn(evidence).flatMap(({ first, at: from }) => {
    const isUnsure = ({ startedAt, endedAt }: Operation): boolean =>
      endedAt >= first && startedAt <= from;
    // A context from the abandoned run need not cover the restored values that its client had
    // replaced.
    const only = ({ id, startedAt }: Operation): boolean =>
      startedAt <= from ||
      [...causality.pastOf([id])].some((each) => isUnsure(history.get(each)));
    return [
      { from, only, suspends: [...COUNTED, ...KEPT, "reaped"] },
      // These rules read the logs of copies and registers, which a restore does not roll back.
      { from, suspends: [...VERDICTS, "one-owner-list", "fences-hold"] },
    ];
  });
}

/**
 * Returns the overruns in which W copies of a write were destroyed before a repair.
 *
 * For example, n1, n2 and n3 have a write with W = 2, and n1 and n2 are wiped. Reads may miss the
 * write until the repair. But n3 still has a copy, so the write must be there at the end. A
 * permanent loss is excused only if a fault destroyed the last copy.
 */
function copiesLost({ key, writes, changes }: Point, evidence: Evidence): Overrun[] {
  const { copies } = evidence.record;
  const byTime = Map.groupBy(writes, (write) => {
    // A range with fewer owners than W has only as many copies.
    const shrunk = changes.filter((change) => isShrink(change) && change.at > write.startedAt)
      .map(({ owners, at }) => Math.max(at, copies.missingFrom(write, owners.length, owners)));
    return Math.min(copies.missingFrom(write, write.options.w), ...shrunk);
  });
  return [...byTime].flatMap(([from, hit]) => {
    if (from < NEVER && isRefillOverdue(key, from, evidence)) return [];
    const wounds = new Set(hit.flatMap((write) => copies.woundsOf(write)));
    const mended = Math.max(...[...wounds].map((wound) => wound.to));
    // If the range moved before the repair, the successor may have copied from a node without the
    // write. The log has no wound for the successor, so no end is known.
    const to = changes.some(({ at }) => at > from && at < mended) ? NEVER : mended;
    const ids = new Set(hit.map(({ id }) => id));
    return [
      { from, to, only: ({ id }) => ids.has(id), suspends: FRESH },
      {
        from: 0,
        only: ({ id }) => ids.has(id) && copies.excused.has(id),
        suspends: ["no-lost-write"],
      },
    ];
  });
}

/**
 * Returns the overruns of hole 8 in which all owners of a range were removed. The range then has no
 * register writer, so two nodes may each take it under the same epoch. Only a forced removal can
 * remove the last owner, so a run without one has no such excuse.
 */
function rangeTakenTwice({ changes }: Point, { news, scenario }: Evidence): Overrun[] {
  if (!scenario.faults.some((fault) => fault.kind === "remove" && fault.force)) return [];
  return changes.flatMap(({ before, owners }) => [before, owners]).map((owners) => ({
    from: Math.max(...owners.map((id) => news.next("removal", id, 0))),
    suspends: ["one-owner-list"],
  }));
}

/**
 * Returns the overruns of hole 9, in which the cluster forgets that a range has moved. That happens
 * if all owners of the range, or all founders, lose their disks:
 *
 * 1. n1, n2 and n3 found a cluster. n4 joins, and takes over a range from n3.
 * 2. While n4 is down, the three founders are wiped.
 * 3. They start with the first ring, so n3 acts as an owner again, and may reuse an epoch.
 *
 * The overrun lasts until one of the wiped nodes must know of the move again. It never ends if the
 * range moves once more before that. For claims such as "Healthy" it never ends at all.
 */
function ownersForgotten({ changes }: Point, { news, scenario }: Evidence): Overrun[] {
  const founders = scenario.nodes.map(({ id }) => id);
  const losses = [...news.all("swap"), ...news.all("removal")];
  return changes.flatMap((change, i) =>
    losses.filter(({ at }) => at >= change.at).flatMap((loss): Overrun[] => {
      const { at: from, node } = loss;
      const toldAt = (ids: readonly NodeId[]): number =>
        Math.min(...ids.map((id) => news.of([change])(id, from)));
      const bereft = losses.filter(({ at }) => at <= from).map((each) => each.node);
      // Founders that are gone for good mislead nobody.
      const hasFounder = founders.some((id) => news.lives(id).some(({ to }) => to > from));
      const all = [change.owners, ...hasFounder ? [founders] : []].filter((ids) =>
        ids.every((id) => bereft.includes(id))
      );
      const back = Math.max(from, ...all.map(toldAt));
      if (back === from) {
        // The move is not forgotten, but this one node may not hear of it. If the peers that answer
        // the node know nothing of the move, it refills its disk from the earlier owners.
        const periods = loss.kind === "swap" ? news.unaware(loss, news.of([change]), Math.max) : [];
        const hasLeft = isShrink(change) &&
          change.senders.every((id) => news.next("removal", id, 0) > from);
        const suspends = ["honest-absence", "unfilled", ...hasLeft ? ["miscounted"] : []];
        return periods.map((each) => ({ ...each, node, suspends }));
      }
      const to = changes.some(({ at }) => at > from && at < back) ? NEVER : back;
      const forked = { from, to, suspends: ["one-owner-list"] };
      // A node on an empty disk asks the founders, so one of them is enough to tell it.
      if (toldAt(founders) === from || (!hasFounder && (changes[i + 1]?.at ?? NEVER) < from)) {
        return [forked];
      }
      const split = { from, to, suspends: [...COUNTED, ...KEPT, ...REST, "reaped"] };
      return [forked, split, { from, suspends: VERDICTS }];
    })
  );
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
function backupUnnoticed({ changes }: Point, evidence: Evidence): Overrun[] {
  const { news, record, scenario: { config: { n, w } } } = evidence;
  const hides = ({ node, at }: Entry, write: Operation): boolean =>
    record.copies.woundsOf(write).some((wound) => wound.node === node && covers(wound, at));
  const copiesLeft = (write: Operation): number =>
    write.options.w -
    new Set(news.hidden.flatMap((each) => hides(each, write) ? each.node : [])).size;
  return news.restores.flatMap((swap) => {
    const { node, at, diskAt = at } = swap;
    const only: Overrun["only"] = (write, r) =>
      hides(swap, write) && copiesLeft(write) + r <= ownersCount(evidence);
    const isHandedOn = changes.some((change) => change.at > at && change.senders.includes(node));
    // With W = N > 1, a node answers no strict read before a peer has answered its boot check.
    const reads = news.unnoticed(swap, n === 1 || w < n ? undefined : Math.max)
      .map(({ from, to }) => ({ from, only, suspends: FRESH, ...!isHandedOn && { to, node } }));
    const unnoticed = news.unnoticed(swap);
    // No doubt is ever raised if the backup goes unnoticed, or passes for a disk that was missing.
    const missingAt = news.next("swap", node, diskAt);
    const isForGood = (missingAt > diskAt && missingAt < at) ||
      unnoticed.at(-1)?.to === news.next("swap", node, at + 1);
    const suspends = ["doubt", "restored", "one-owner-list"];
    const verdicts = unnoticed.map((each) => ({ ...each, node, suspends }));
    if (isForGood) verdicts.push({ from: at, to: NEVER, node, suspends: ["doubt"] });
    // The backup remembers the old disk of a node that has left since, and is back with a new one.
    const misled = news.absences
      .filter((each) =>
        each.hasLeft && each.to < NEVER && news.next("swap", each.node, diskAt) < at
      )
      .map((each) => ({ from: at, node: each.node, suspends: ["false-doubt"] }));
    return [...reads, ...verdicts, ...misled];
  });
}

/**
 * Returns the overruns of hole 6, in which a node has a value from before its tombstone was reaped,
 * and has not heard of the later eras:
 *
 * 1. n2 is backed up with the value v. Then v is deleted, and its tombstone is reaped.
 * 2. n2 is rolled back, and reaches no member whose era would show that the backup is outdated.
 * 3. n2 serves v, and no tombstone is left to supersede it.
 */
function reapingForgotten({ key }: Point, { news, record }: Evidence): Overrun[] {
  const reapings = record.copies.reapings.get(key) ?? [];
  const restored = news.restores.flatMap((swap) => {
    const { node, at, diskAt = at } = swap;
    // A copy of a restored disk is as old as the first backup.
    const earlier = news.restores.filter((each) => each.node === node && each.at <= diskAt);
    const since = Math.min(diskAt, ...earlier.map((each) => each.diskAt ?? at));
    const missed = reapings.filter((each) => each.at > since && each.at <= at);
    if (missed.length === 0) return [];
    const fact = news.ofEra(news.isDated(node, diskAt) ? missed : []);
    // A peer that answers and has missed the reaping too may copy the deleted value. That copy
    // stays when the backup is found out, so this overrun never ends.
    const copied = news.unaware(swap, fact, Math.max).map(({ from }) => ({ from }));
    return [...news.unaware(swap, fact), ...copied];
  });
  // A node has left, and is admitted again by a member that has not heard of the leave. The others
  // may still take the node for gone, and reap without asking what it holds.
  const unasked = news.absences
    .filter(({ hasLeft, node, peer, from: at, to }) =>
      hasLeft && news.of([{ node, at }])(peer, to) > to
    )
    .map(({ to }) => ({ from: reapings.find(({ at }) => at > to)?.at ?? NEVER }));
  return [...restored, ...unasked].map((period) => ({
    ...period,
    only: ({ kind, startedAt }) => kind !== "get" && startedAt < period.from,
    suspends: [...FRESH, "exact-siblings", "reaped"],
  }));
}

/**
 * Returns the overruns of hole 8 in which a removed node has not heard of its removal, and still
 * acts as an owner. For example, n3 is removed while it is cut off, and answers a get with R = 1
 * from its old copy.
 *
 * A stale read is excused only if every owner that the read or the write counted had been removed.
 * One remaining owner in the quorum would have made the request safe.
 */
function removedUnaware({ key }: Point, evidence: Evidence): Overrun[] {
  const { news } = evidence;
  return news.removals.flatMap(({ node, peer = node, from, to }) => {
    const isAlone = ({ acks, startedAt, endedAt }: Operation, until = endedAt): boolean => {
      const isOut = (id: NodeId): boolean =>
        news.removals.some((each) =>
          each.node === id && each.from <= endedAt && each.to > startedAt
        );
      const owners = steadyOwners(key, startedAt, until, evidence);
      return isOut(node) && acks.every((id) => !owners.includes(id) || isOut(id)) &&
        [...acks, ...steadyOwners(key, startedAt, startedAt, evidence)].includes(node);
    };
    const running = news.lives(node).flatMap((life): Overrun[] => {
      const since = Math.max(from, life.from);
      const told = news.of([{ node: peer, at: from }])(node, since);
      const period = { from: since, to: Math.min(to, life.to, told), node };
      return [
        { ...period, only: (each) => isAlone(each), suspends: COUNTED },
        { ...period, suspends: ["kept-copies", "vacancy", "lost-range", "miscounted", "doubt"] },
      ];
    });
    // Stand-ins and leaving owners may hand their copies to the removed node.
    return [...running, { from, to, only: (each) => isAlone(each, NEVER), suspends: KEPT }];
  });
}

/**
 * Returns the overruns of hole 8 in which a node has lost its fence with its disk, and serves a
 * range that it had given up:
 *
 * 1. n1 hands a range to n4, while n2 is cut off.
 * 2. n1 is wiped, and then reaches only n2, which knows nothing of the move.
 * 3. n1 acknowledges writes as an owner, and n4 does not get them.
 *
 * The same can happen if the range's first owner, which writes the register, has lost its own disk
 * and so has forgotten the move.
 */
function fenceLost({ position, changes }: Point, { news, record }: Evidence): Overrun[] {
  const fences = record.registers.fences.filter(({ start, end }) => isWithin(position, start, end));
  const steps = [...fences, ...changes].sort((a, b) => a.at - b.at);
  return news.all("swap").flatMap((swap) => {
    const { node, diskAt = 0 } = swap;
    const own = steps.filter(({ at, senders }) => at <= swap.at && senders.includes(node));
    const lost = own.find(({ at }) => at >= diskAt || news.next("swap", node, at) < diskAt);
    if (lost === undefined) return [];
    const fact = news.of(steps.filter(({ at }) => at >= lost.at));
    const misled = record.registers.ownersDuring(position, lost.at - 1, swap.at)
      .map(([first = node]) => first).filter((id) => news.next("swap", id, lost.at) < NEVER);
    // Once the node serves the range, only the register of the new owners is sure to stop it.
    const moved = news.of(changes.filter(({ at }) => at >= lost.at));
    const heard: Fact = (_, since) =>
      [node, ...misled].every((id) => fact(id, since) === since) ? since : moved(node, since);
    // A node that takes a backup for its own disk believes the first peer that answers.
    return [...news.unaware(swap, heard), ...news.unnoticed(swap, Math.min)]
      .map((period) => ({ ...period, node, suspends: [...COUNTED, "fences-hold"] }));
  });
}

/**
 * Returns the overruns of hole 8 in which an owner has left without a successor, so that fewer than
 * W faults can hide a write:
 *
 * 1. In a cluster of three, n1 and n3 acknowledge a put with W = 2.
 * 2. n3 leaves, and no node can take its place.
 * 3. n1 is wiped before n2 has the put. One fault has left no owner with the put.
 *
 * A removed owner is skipped here, because `copiesLost` counts its copy as destroyed.
 */
function leftUnreplaced({ changes }: Point, { news, record: { copies } }: Evidence): Overrun[] {
  return changes.filter(isShrink).flatMap(({ senders: [node = ""], owners, at: from }) => {
    if (news.removals.some((each) => each.node === node && covers(each, from))) return [];
    const vacant = Math.max(...changes.map(({ before }) => before.length)) - owners.length;
    // The owner also held the writes that it took over when it came.
    const cameAt = changes.findLast(({ receiver, at }) => receiver === node && at < from)?.at ?? 0;
    const only = (write: Operation): boolean =>
      write.startedAt < (write.acks.includes(node) ? from : cameAt) &&
      copies.woundsOf(write).some((wound) => !wound.isUniform && wound.to > from) &&
      copies.missingFrom(write, write.options.w - vacant) < NEVER;
    const isEarlier = ({ startedAt }: Operation): boolean => startedAt < from;
    return [{ from, only, suspends: FRESH }, { from, node, only: isEarlier, suspends: ["doubt"] }];
  });
}

/** True if the change leaves the range with fewer owners than it had. */
function isShrink({ before, owners }: OwnerChange): boolean {
  return owners.length < before.length;
}
