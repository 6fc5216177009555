/**
 * Checker: what `health/health.ts` tells an operator agrees with the disks.
 *
 * - "Healthy" means that no range is lost, and no owner is without its data.
 * - "Safe to stop" means that every key keeps R and W owners with their data.
 * - Doubts are raised where they are due, and not without cause (`honest_doubt.ts`).
 * - Eras stop while a range is lost or in doubt, or a disk that returns would be outdated.
 *
 * The checker compares the verdicts recorded during the run with the log of copies (`copies.ts`).
 * For example, n1 and n2 have a write, and n2 is wiped. "Healthy" before n2 has the write again is
 * a finding, because an operator would go on to replace n1's disk. A verdict that is too cautious
 * passes, unless it is a false doubt.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Verdict } from "../cluster_view.ts";
import type { Shortage } from "../record/copy_log.ts";
import type { Operation } from "../workload/history.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { gapsDuring, hasCommitted, lostRanges, steadyOwners } from "./copies.ts";
import {
  doubtsEndedEarly,
  dueDoubts,
  falseDoubts,
  hasSteadyOwners,
  missedDoubts,
  missedPossibleLosses,
} from "./honest_doubt.ts";

export const honestHealth: Checker = {
  name: "honest-health",
  about:
    '"Healthy", "safe to stop" and doubts agree with the disks, and eras wait for missing ones',
  asserted: isExact,
  check(evidence) {
    const { verdicts } = evidence.record;
    const due = dueDoubts(evidence);
    const findings = verdicts.flatMap((verdict) =>
      contradictions(verdict, evidence).concat(missedDoubts(verdict, due, evidence))
    );
    // Eras must stop only for these periods. They do not wait for a removed node's disk, or for a
    // backup that no member knows of.
    const awaited = [
      ...lostRanges(evidence),
      ...due.filter((each) => !each.isLast && hasSteadyOwners(each, each.to, evidence)),
    ];
    const premature = evidence.history.operations.flatMap((each) => healthyTooSoon(each, evidence));
    return {
      examined: verdicts.length,
      findings: [
        ...findings,
        ...premature,
        ...missedPossibleLosses(evidence),
        ...falseDoubts(evidence),
        ...doubtsEndedEarly(evidence),
        ...erasBegun(awaited, evidence),
      ],
    };
  },
};

/** Finds lost ranges and incomplete disks that contradict a "Healthy" or a "safe to stop". */
function contradictions(verdict: Verdict, evidence: Evidence): Finding[] {
  const { at, isHealthy, safeToStop, running } = verdict;
  if (!isHealthy && safeToStop === null) return [];
  const { record: { copies }, scenario: { config: { r, w } } } = evidence;
  const answer = isHealthy ? "the cluster was healthy" : `it was safe to stop ${safeToStop}`;
  const claim = `at ${at} µs ${answer}`;
  const rule = "lost-range" as const;
  const lost = lostRanges(evidence).filter(({ from, to }) => from < at && to > at)
    .map(({ key }) => ({ message: `${claim}, but the range of ${key} was lost`, key, rule }));
  const lacking = [...copies.gaps.keys()].flatMap((key): Finding[] => {
    const incomplete = gapsDuring(key, at, at, evidence)
      .filter(({ node, how }) => how !== "restored" && running.includes(node))
      .map(({ node }) => node);
    if (incomplete.length === 0) return [];
    const isLeft = (id: NodeId): boolean =>
      id !== safeToStop && running.includes(id) && !incomplete.includes(id);
    const left = steadyOwners(key, at, at, evidence).filter(isLeft);
    const leftWithoutMove = ownersBeforeLostMove(key, at, evidence).filter(isLeft);
    if (!isHealthy && Math.max(left.length, leftWithoutMove.length) >= Math.max(r, w)) return [];
    const message = `${claim}, but ${incomplete[0]} had not got its data of ${key} back`;
    // A wrong "safe to stop" can have two causes. The members may have counted an owner that is
    // gone, if one more owner would explain the verdict. Or they counted the node with the
    // incomplete disk, which is also the cause of a wrong "Healthy".
    const mayBeMiscounted = !isHealthy && left.length + 1 >= Math.max(r, w);
    const unfilled = { rule: "unfilled", nodes: incomplete } as const;
    return mayBeMiscounted
      ? [{ message, key, rule: "miscounted", otherwise: unfilled }]
      : [{ message, key, ...unfilled }];
  });
  return [...lost, ...lacking].map((finding) => ({ at, nodes: running, ...finding }));
}

/**
 * Returns the key's earlier owners if its last move before `at` may be lost, and otherwise nobody.
 * A move is lost if its register writer loses its disk before another node hears of the move. The
 * log of registers still shows the new owners, but the earlier ones rightly go on serving. A
 * forgotten change without a new owner is left to the budget (holes 8 and 9).
 */
function ownersBeforeLostMove(key: string, at: number, evidence: Evidence): readonly NodeId[] {
  const { news, nodes, record: { registers } } = evidence;
  const move = registers.changesAfter(positionOf(key), 0).findLast((each) => each.at <= at);
  if (move?.receiver === undefined || news.nextTimeOf("swap", move.node, move.at) > at) return [];
  const fact = news.membershipFact([move]);
  return nodes.some((id) => fact.isKnownTo(id, at)) ? [] : move.before;
}

/**
 * Finds a "Healthy" that came too soon after an owner left or was removed without a successor. For
 * example:
 *
 * 1. In a cluster of three, n1 and n3 acknowledge a put.
 * 2. n3 is removed, and no node can take its place. Only n1 has the put.
 * 3. The cluster must not be healthy until n2 has copied the put from n1.
 */
function healthyTooSoon(put: Operation, evidence: Evidence): Finding[] {
  const { copies, registers, verdicts } = evidence.record;
  const { key, kind, acks, startedAt, endedAt } = put;
  if (kind !== "put" || verdicts.length === 0) return [];
  const [change, next] = registers.changesAfter(positionOf(key), startedAt);
  if (change === undefined || change.owners.length >= change.before.length) return [];
  if (endedAt >= change.at || !change.senders.some((id) => acks.includes(id))) return [];
  const at = verdicts.find((each) => each.isHealthy && each.at > change.at)?.at ?? Infinity;
  const destructions = copies.destructionsOf(put).filter(({ from }) => from < at);
  const hasSource = change.owners
    .some((id) => acks.includes(id) && destructions.every(({ node }) => node !== id));
  const lacking = change.owners.find((id) => !hasCommitted(put, id, at, evidence));
  if (!hasSource || lacking === undefined || at >= (next?.at ?? Infinity)) return [];
  const message = `at ${at} µs the cluster was healthy, but ${lacking} lacked ${labelOf(put)}, ` +
    "which a former owner had acknowledged";
  return [{ message, key, at, nodes: change.before, rule: "doubt" }];
}

/**
 * Finds eras that began while disks were missing. One new era passes, because all members may have
 * confirmed the previous one just before the loss.
 */
function erasBegun(
  periods: readonly Pick<Shortage, "key" | "from" | "to">[],
  { record: { verdicts } }: Evidence,
): Finding[] {
  return periods.flatMap(({ key, from, to }) => {
    const eras = verdicts.filter(({ at }) => at > from && at < to).map(({ era }) => era);
    const [first = 0] = eras;
    const later = eras.find((era) => era > first + 1);
    const message = `era ${later} began while disks with ${key} were missing, since era ${first}`;
    return later === undefined ? [] : [{ message, key, since: from }];
  });
}
