/**
 * Checker: deleted values do not return. There are three rules.
 *
 * First, at the end no owner has a value that an acknowledged delete had seen. A delete without a
 * context is taken to have seen what its read quorum must have returned. A concurrent put may
 * survive. A delete is a write, so the budget excuses its loss if W of its copies were destroyed.
 * Without strict quorums that overlap, the read of a delete may miss any value (hole 1). That
 * breaks no rule, but the client sees its key return, so the checker's note counts those deletes.
 *
 * Second, no node ever stores a value again after its tombstone was reaped. This rule reads the log
 * of copies, because the final replicas can hide the bug:
 *
 * 1. v is deleted, and the owners reap the tombstone while the stand-in n4 still has v.
 * 2. n4 hands v to n1, so v is back.
 * 3. A client deletes the key again, and at the end nothing looks wrong.
 *
 * Third, no tombstone is reaped too early: while a member's disk still has its value, or while a
 * late copy of the value would still be accepted, whether or not the run has one in the network.
 */
import type { NodeId } from "../../dynamo/types/ids.ts";
import { plural } from "../../text/format.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { type Operation, precedes } from "../workload/history.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
  writesIn,
} from "./checker.ts";

export const deletedStaysDeleted: Checker = {
  name: "deleted-stays-deleted",
  about: "values that an acknowledged delete has seen do not return",
  asserted: isExact,
  check(evidence) {
    const { history, causality, writes, final, record } = evidence;
    const findings: Finding[] = [...record.copies.revived].map(([id, node]) => ({
      message: `${node} stored ${labelOf(history.get(id))} again after its tombstone was reaped`,
      key: history.get(id).key,
      operations: [id],
      rule: "reaped",
    }));
    findings.push(...earlyReapings(evidence));
    let examined = 0;
    const undone = new Set<Operation>();
    for (const [key, { deletes }] of writes) {
      const acknowledged = deletes.filter((each) => each.outcome === "ok");
      if (acknowledged.length === 0) continue;
      examined += acknowledged.filter((each) => !(each.blind && each.options.sloppy)).length;
      const present = new Set((final.get(key) ?? []).flatMap((each) => writesIn(each, history)));
      for (const id of present) {
        const put = history.get(id);
        for (const by of acknowledged) {
          const hasSeen = causality.covers(by.id, id);
          if (!hasSeen && !(by.blind && mustHaveRead(by, put, evidence.scenario))) {
            if (by.blind && put.outcome === "ok" && precedes(put, by)) undone.add(by);
            continue;
          }
          const message = `${labelOf(put)} is still there at the end, although ${labelOf(by)} ` +
            "had seen it and was acknowledged";
          const about = hasSeen ? [by.id] : [by.id, id];
          findings.push({ message, key, operations: [id, by.id], about });
        }
      }
    }
    if (undone.size === 0) return { examined, findings };
    const note = `${plural(undone.size, "acknowledged delete")} without a context missed an ` +
      "earlier value, which is still there: that is allowed unless their quorums share an " +
      "owner (hole 1 in docs/guarantees.md)";
    return { examined, findings, note };
  },
};

function earlyReapings({ history, news, nodes, record, scenario }: Evidence): Finding[] {
  const { earlyReapings, survivors } = record.endings;
  // Only a founder that never leaves is sure to be known to the reaping node, and so to be asked.
  const isAsked = (id: NodeId | undefined): boolean =>
    scenario.nodes.some((founder) => founder.id === id) &&
    ![...news.absences, ...news.removals].some(({ node }) => node === id);
  const reapings = [
    ...earlyReapings.map((each) => ({
      ...each,
      why: "it would still have accepted a late copy of",
    })),
    ...survivors.filter(({ holder }) => isAsked(nodes[holder]))
      .map((each) => ({ ...each, why: `${nodes[each.holder]} still had` })),
  ];
  // Reapings are judged only until the first rollback. An older disk brings back its own era, and
  // values that the reaping node could not ask about.
  const until = news.rollbacks[0]?.at ?? Infinity;
  return reapings.filter(({ at }) => at < until).map(({ node, write, at, why }) => ({
    message: `${node} reaped what had replaced ${labelOf(history.get(write))} at ${at} µs, ` +
      `although ${why} that put`,
    key: history.get(write).key,
    operations: [write],
    at,
    rule: "reaped",
  }));
}

/**
 * True if the delete's read must have seen the put: both are strict, the put came first, and their
 * quorums share a node.
 */
export function mustHaveRead(deletion: Operation, put: Operation, scenario: Scenario): boolean {
  return !put.options.sloppy && !deletion.options.sloppy &&
    put.outcome === "ok" && precedes(put, deletion) &&
    put.options.w + deletion.options.r > ownersCount({ scenario });
}
