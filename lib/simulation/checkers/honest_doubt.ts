/**
 * A part of the checker `honest-health`. A cluster is not healthy after W disks of a range were missing at
 * once. And no doubt arises if each disk went missing only after "Healthy". In between, either is right.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import { covers } from "../budget/news.ts";
import type { Verdict } from "../cluster_view.ts";
import type { Shortage } from "../record/copy_log.ts";
import type { Evidence, Finding } from "./checker.ts";
import { mayBeDeleted, steadyOwners, wasRemoved } from "./copies.ts";

/** The times in which a doubt is due, whatever the nodes say. */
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
    // A disk was made up for once its successor had the write, also if that record was damaged later.
    const succeeded = registers.changesAfter(positionOf(key), put.startedAt)
      .filter(({ at, receiver }) =>
        at < from && receiver !== undefined && !nodes.includes(receiver) &&
        copies.woundsOf(put).some(({ node, how }) => node === receiver && how === "damaged")
      ).flatMap(({ senders }) => senders);
    if (isLast && nodes.filter((id) => !succeeded.includes(id)).length < w) return [];
    // A write that was lost without a doubt may be back only on a disk that is outdated by then.
    const first = copies.shortages.find((each) => each.write === write && each.isLast);
    if (isLast && first !== undefined && first.nodes.length < w) return [];
    // The last disk's records may be on their way to a node that has listed them.
    const listings = isLast ? [] : nodes.flatMap((id) => news.all("listing", id, since));
    if (listings.some(({ peer, at }) => peer === nodes.at(-1) && at <= from)) return [];
    // Any earlier disk may be the missing one. If the write is gone, it has to bring the write.
    const returns = isLast ? [] : news.restores.map(({ at }) => at);
    const to = Math.min(shortage.to, ...[...acceptances, ...returns].filter((at) => at >= since));
    return to > from ? [{ ...shortage, to }] : [];
  });
}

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

/** Otherwise a node that has taken a slot over may have copied the range in time. */
export function hasSteadyOwners(
  { key, nodes, since }: Shortage,
  until: number,
  evidence: Evidence,
): boolean {
  const owners = steadyOwners(key, since, until, evidence);
  return nodes.every((id) => owners.includes(id) && !wasRemoved(id, evidence));
}

export function falseDoubts(evidence: Evidence): Finding[] {
  const { news, record: { doubts, swaps, verdicts } } = evidence;
  if (doubts.size === 0) return [];
  // Nobody can wait for a disk whose loss no node knows of.
  const healthyAt = verdicts.filter(({ isHealthy }) => isHealthy).map(({ at }) => at)
    .filter((at) => !news.hidden.some((period) => covers(period, at)));
  const expelled = evidence.scenario.faults
    .flatMap((fault) => "alive" in fault && fault.alive === true ? [fault.node] : []);
  const hasty = swaps.find((swap, i) =>
    swaps.slice(0, i).some((earlier) =>
      earlier.node !== swap.node && !healthyAt.some((at) => at > earlier.at && at < swap.at)
    )
  );
  return [...doubts.values()].filter(({ at }) => at < (hasty?.at ?? Infinity))
    // A node that is removed while it runs counts from a commit that the log hears of only later.
    .filter(({ missing }) => !missing.some((id) => expelled.includes(id)))
    // A removed founder that starts on an empty disk looks like one more replacement.
    .filter(({ missing, node, at }) =>
      news.isDated(node, at) || !missing.some((id) => wasRemoved(id, evidence))
    )
    .map(({ missing: nodes, at }) => {
      const message = `at ${at} µs a range was in doubt for the disks of ${nodes.join(", ")}, ` +
        'although no disk had gone missing between the loss of another and "Healthy"';
      return { message, nodes, at, rule: "false-doubt" };
    });
}
