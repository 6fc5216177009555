/**
 * Checker: a delete without a context removes all that its coordinator reads from R owners. If the
 * quorums overlap among the owners, that includes every write acknowledged before the delete began.
 * So no read that begins after the delete was acknowledged returns such a write. Only the owners in
 * a quorum count, so this also holds for sloppy requests.
 *
 * The evidence is the clients' history. For example, with N = 3 and R = W = 2:
 *
 * 1. n2 and n3 acknowledge a put of v.
 * 2. n1 coordinates a delete, but reads only its own copy, so its tombstone does not cover v.
 * 3. A later get returns v, which is a finding.
 *
 * A put that overlaps the delete in time may survive, because the delete's read need not see it.
 *
 * In a range in doubt no quorum is enough, so a node that knows of the doubt must refuse the delete.
 */
import { type Operation, precedes } from "../workload/history.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";
import { successesInDoubt } from "./honest_absence.ts";

export const blindDeletes: Checker = {
  name: "blind-deletes",
  about: "a delete without a context removes the writes that owners acknowledged before it",
  asserted: isExact,
  check(evidence) {
    const findings = deletesInDoubt(evidence);
    const deletes = Map.groupBy(
      evidence.history.operations.filter((each) =>
        each.kind === "delete" && each.blind && each.outcome === "ok"
      ),
      (each) => each.key,
    );
    let examined = 0;
    if (deletes.size === 0) return { examined, findings };
    for (const read of evidence.history.operations) {
      const { kind, key, outcome } = read;
      if (kind !== "get" || outcome !== "ok") continue;
      const before = (deletes.get(key) ?? []).filter((each) => meetAtOwner(each, read, evidence));
      if (before.length === 0) continue;
      examined++;
      for (const id of read.returned) {
        const put = evidence.history.get(id);
        if (put.outcome !== "ok") continue;
        for (const deletion of before.filter((each) => meetAtOwner(put, each, evidence))) {
          const message = `${labelOf(read)} returned write #${id}, although ${labelOf(deletion)}` +
            ", which began after the write was acknowledged, ended before the read began";
          findings.push({ message, key, operations: [read.id, id, deletion.id] });
        }
      }
    }
    return { examined, findings };
  },
};

/**
 * True if the write had ended when the read began, and some owner must be in both quorums. A sloppy
 * read with R = 1 is not judged, because a disk that no peer has confirmed may answer it.
 */
function meetAtOwner(write: Operation, read: Operation, evidence: Evidence): boolean {
  const { r, pr, sloppy } = read.options;
  const written = Math.max(write.options.pw, write.options.w - write.hints.length);
  const asked = !sloppy ? r : r > 1 ? pr : 0;
  return precedes(write, read) && written + asked > ownersCount(evidence);
}

/** Finds deletes without a context that succeeded although the node knew of a doubt. */
function deletesInDoubt(evidence: Evidence): Finding[] {
  return successesInDoubt(evidence).filter(({ blind }) => blind).map((deletion) => ({
    message: `${labelOf(deletion)} succeeded, although ${deletion.node} knew that its range was ` +
      "in doubt",
    key: deletion.key,
    operations: [deletion.id],
    rule: "doubt",
  }));
}
