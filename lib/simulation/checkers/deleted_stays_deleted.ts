/**
 * Checker 6: deleted values do not return. At the end, all values are gone that the client of an
 * acknowledged delete had seen. For a delete without a context, these are the values that its
 * coordinator must have read. A delete is a write, and is lost if W of its copies are destroyed.
 *
 * A later delete could hide a value's return. So no node may ever store a value again whose tombstone
 * was reaped.
 */
import type { Operation } from "../workload/history.ts";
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
  about: "values removed by an acknowledged delete do not return",
  asserted: isExact,
  check(evidence) {
    const { history, causality, writes, final, record } = evidence;
    const findings: Finding[] = [...record.copies.revived].map(([id, node]) => ({
      message: `${node} stored ${labelOf(history.get(id))} again after its tombstone was reaped`,
      key: history.get(id).key,
      operations: [id],
      rule: "reaped",
    }));
    let examined = 0;
    for (const [key, { deletes }] of writes) {
      const acknowledged = deletes.filter((each) => each.outcome === "ok");
      if (acknowledged.length === 0) continue;
      examined += acknowledged.length;
      const present = new Set((final.get(key) ?? []).flatMap((each) => writesIn(each, history)));
      for (const id of present) {
        const put = history.get(id);
        for (const by of acknowledged) {
          const hasSeen = causality.covers(by.id, id);
          if (!hasSeen && !(by.blind && mustHaveRead(by, put, evidence))) continue;
          const message = `${labelOf(put)} is still there at the end, although ${labelOf(by)} ` +
            "had seen it and was acknowledged";
          const about = hasSeen ? [by.id] : [by.id, id];
          findings.push({ message, key, operations: [id, by.id], about });
        }
      }
    }
    return { examined, findings };
  },
};

/** Whether the write's quorum and the quorum of the delete's read share a node. */
function mustHaveRead(deletion: Operation, put: Operation, evidence: Evidence): boolean {
  return !put.options.sloppy && !deletion.options.sloppy &&
    put.outcome === "ok" && put.endedAt <= deletion.startedAt &&
    put.options.w + deletion.options.r > ownersCount(evidence);
}
