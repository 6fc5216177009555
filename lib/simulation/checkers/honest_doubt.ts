/**
 * The part of the checker `honest-health` that judges doubts. If W disks of a range are missing at
 * once, a write may be on none of the others, and the cluster has to say so. With W = 2:
 *
 * - A *missed* doubt: n2 is wiped, and n3 is wiped before n2 has copied from it. Yet the cluster
 *   calls itself healthy, although no disk has returned and nobody has accepted the loss.
 * - A *false* doubt: n2 is wiped, the cluster becomes healthy, and only then n3 is wiped. Yet a
 *   node raises a doubt.
 *
 * Between these cases either answer passes. The log of copies shows when a key reached n2's disk,
 * but not when n2 knew that its refill was complete.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import { covers } from "../budget/fact.ts";
import { NEVER } from "../budget/overrun.ts";
import type { Verdict } from "../cluster_view.ts";
import type { Shortage } from "../record/copy_log.ts";
import { type Evidence, type Finding, labelOf } from "./checker.ts";
import { hasCommitted, mayBeDeleted, steadyOwners, wasRemoved } from "./copies.ts";

/**
 * Returns the periods in which a range must be in doubt, judged by the disks alone. There are two
 * kinds of shortage:
 *
 * - With `isLast`, the missing disks had the last copies of a write. That demands a doubt only if W
 *   owners had acknowledged the write, because nodes count only owners' disks (hole 7 in
 *   docs/guarantees.md).
 * - Without `isLast`, a disk was wiped before other wiped owners had copied the key from it.
 */
export function dueDoubts(evidence: Evidence): Shortage[] {
  const { history, news, record: { acceptances, copies, registers }, scenario: { config } } =
    evidence;
  const w = Math.max(2, config.w);
  return copies.shortages.flatMap((shortage) => {
    const { key, write, nodes, since, from, isLast } = shortage;
    const put = history.get(write);
    const owners = registers.ownersDuring(positionOf(key), put.startedAt, put.endedAt).flat();
    const wasOnOwners = put.outcome === "ok" && put.endedAt < since && put.options.w >= w &&
      put.hints.length === 0 && put.acks.every((id) => owners.includes(id) && nodes.includes(id));
    if (nodes.length < w || (isLast && (mayBeDeleted(put, from, evidence) || !wasOnOwners))) {
      return [];
    }
    // A former owner's disk is not missing if its successor got the write. If the successor's
    // record was damaged later, the write is gone, but damage to a record raises no doubt.
    const succeeded = registers.changesAfter(positionOf(key), put.startedAt)
      .filter(({ at, receiver }) =>
        at < from && receiver !== undefined && !nodes.includes(receiver) &&
        copies.destructionsOf(put).some(({ node, how }) => node === receiver && how === "damaged")
      ).flatMap(({ senders }) => senders);
    if (isLast && nodes.filter((id) => !succeeded.includes(id)).length < w) return [];
    // No doubt is due if the write had vanished once before, with fewer than W disks. No doubt held
    // the eras back then, so the disk that brought the write back may have been outdated.
    const first = copies.shortages.find((each) => each.write === write && each.isLast);
    if (isLast && first !== undefined && first.nodes.length < w) return [];
    // No doubt is due if a refilling node had already asked the last disk for its keys. The records
    // may have been in the network when that disk was wiped, so the refill may still be complete.
    const listings = isLast ? [] : nodes.flatMap((id) => news.entriesOf("listing", id, since));
    if (listings.some(({ peer, at }) => peer === nodes.at(-1) && at <= from)) return [];
    // A doubt may end when the operator accepts the loss, or when any older disk returns, since
    // that may be the missing one. With `isLast`, only a disk that brings the write back ends it.
    const returns = isLast ? [] : news.rollbacks.map(({ at }) => at);
    const to = Math.min(shortage.to, ...[...acceptances, ...returns].filter((at) => at >= since));
    return to > from ? [{ ...shortage, to }] : [];
  });
}

/**
 * Returns a finding for each doubt that was due at the time of this verdict, if the verdict is
 * "Healthy".
 */
export function missedDoubts(
  verdict: Verdict,
  due: readonly Shortage[],
  evidence: Evidence,
): Finding[] {
  const { at, isHealthy, running } = verdict;
  return due.filter(({ from, to }) => isHealthy && from < at && to > at)
    .filter((shortage) => shortage.isLast || hasSteadyOwners(shortage, at, evidence))
    .map((shortage) => ({
      message:
        `at ${at} µs the cluster was healthy, but the disks of ${shortage.nodes.join(", ")} ` +
        `had been missing at once, with their copies of ${shortage.key}`,
      key: shortage.key,
      at,
      rule: "doubt",
      about: [shortage.write],
      nodes: [...shortage.nodes, ...running.filter((id) => wasRemoved(id, evidence))],
    }));
}

/**
 * Finds a "Healthy" although W disks were missing together under sloppy quorums, whatever keys they
 * had. A member's disk is certainly missing from its wipe until its node first asks for keys to copy.
 */
export function missedPossibleLosses({ news, record, scenario: { config } }: Evidence): Finding[] {
  if (!config.sloppy) return [];
  const wipes = news.entriesOf("swap")
    .filter(({ node, at, diskAt }) =>
      diskAt === undefined &&
      news.absences.every((absence) => absence.node !== node || absence.to < at)
    )
    .map(({ node, at }) => ({ node, from: at, to: news.nextTimeOf("listing", node, at) }));
  const ends = [...record.acceptances, ...news.rollbacks.map(({ at }) => at)];
  return wipes.flatMap(({ from }): Finding[] => {
    const missing = wipes.filter((wipe) => wipe.from <= from && from < wipe.to && wipe.to < NEVER);
    const nodes = [...new Set(missing.map(({ node }) => node))];
    const since = Math.min(...missing.map((wipe) => wipe.from));
    const at = record.verdicts.find((each) => each.isHealthy && each.at > from)?.at;
    if (nodes.length < Math.max(2, config.w) || at === undefined) return [];
    if (ends.some((end) => end >= since && end <= at)) return [];
    const message = `at ${at} µs the cluster was healthy, but the disks of ${nodes.join(", ")} ` +
      "had been missing at once, and may have had sloppy writes";
    return [{ message, at, rule: "doubt", nodes }];
  });
}

/**
 * True if all nodes of the shortage stayed owners. If one did not, its successor may have copied
 * the range in time, and no doubt can be demanded.
 */
export function hasSteadyOwners(
  { key, nodes, since }: Shortage,
  until: number,
  evidence: Evidence,
): boolean {
  const owners = steadyOwners(key, since, until, evidence);
  return nodes.every((id) => owners.includes(id) && !wasRemoved(id, evidence));
}

/**
 * Finds doubts without a cause: no two disks were missing at once, because the cluster became
 * healthy after each loss of a disk and before the next.
 */
export function falseDoubts(evidence: Evidence): Finding[] {
  const { news, record: { doubts, swaps, verdicts } } = evidence;
  if (doubts.size === 0) return [];
  // "Healthy" does not prove a repair while a node runs on a rolled-back disk that may be
  // unnoticed.
  const healthyAt = verdicts.filter(({ isHealthy }) => isHealthy).map(({ at }) => at)
    .filter((at) => !news.unnoticedRollbacks.some((period) => covers(period, at)));
  const removedRunning = evidence.scenario.faults
    .flatMap((fault) => "alive" in fault && fault.alive === true ? [fault.node] : []);
  const firstOverlapping = swaps.find((swap, i) =>
    swaps.slice(0, i).some((earlier) =>
      earlier.node !== swap.node && !healthyAt.some((at) => at > earlier.at && at < swap.at)
    )
  );
  return [...doubts.values()].filter(({ at }) => at < (firstOverlapping?.at ?? Infinity))
    // If a running node is removed, its disk is missing from the moment the removal is committed.
    // The log notes a later time, so the order of the losses is unknown, and the doubt passes.
    .filter(({ missing }) => !missing.some((id) => removedRunning.includes(id)))
    // A removed founder that starts on an empty disk looks like one more replaced disk, so a doubt
    // that names it passes unless the doubting node must have saved an era.
    .filter(({ missing, node, at }) =>
      news.mustHaveSavedEra(node, at) || !missing.some((id) => wasRemoved(id, evidence))
    )
    .map(({ missing: nodes, at, ranges: [range] }) => {
      const message = `at ${at} µs a range was in doubt for the disks of ${nodes.join(", ")}, ` +
        'although no disk had gone missing between the loss of another and "Healthy"';
      // The cause may lie in any range that has moved, or in the range that is in doubt.
      const otherwise = range && { otherwise: { position: range.start } };
      return { message, nodes, at, rule: "false-doubt", ...otherwise };
    });
}

/**
 * Finds doubts that ended too early: a missing disk returned, but not every owner had copied its
 * writes yet. The disk could then go missing again with the only copy. The log does not say which
 * disk has returned, so a put is judged only if all the missing nodes had acknowledged it on their
 * first disks.
 */
export function doubtsEndedEarly(evidence: Evidence): Finding[] {
  const { history, news, record: { acceptances, copies, doubts, endings } } = evidence;
  return [...doubts].flatMap(([id, { at: raisedAt, missing, ranges }]) => {
    const at = endings.doubts.get(id) ?? Infinity;
    const lostAt = missing.map((node) => news.nextTimeOf("swap", node, 0));
    const hasOtherDisks = missing.some((node, i) =>
      news.entriesOf("swap", node).slice(1).some((swap) =>
        swap.at <= raisedAt || (swap.at <= at && swap.diskAt !== lostAt[i])
      )
    );
    if (hasOtherDisks || Math.min(...acceptances) <= at) return [];
    return history.operations.flatMap((put): Finding[] => {
      const { kind, key, outcome, acks, endedAt } = put;
      const wasOnAll = kind === "put" && outcome === "ok" && endedAt < Math.min(...lostAt) &&
        missing.every((node) => acks.includes(node)) &&
        copies.destructionsOf(put).every(({ how }) => how === "wiped");
      if (!wasOnAll || !ranges.some(({ start, end }) => isWithin(positionOf(key), start, end))) {
        return [];
      }
      const lacking = steadyOwners(key, 0, Infinity, evidence).find((owner) =>
        !hasCommitted(put, owner, at, evidence)
      );
      if (lacking === undefined) return [];
      const message = `a doubt ended at ${at} µs, although ${lacking} still lacked ${labelOf(put)}`;
      return [{ message, key, at, rule: "doubt", about: [put.id], nodes: missing }];
    });
  });
}
