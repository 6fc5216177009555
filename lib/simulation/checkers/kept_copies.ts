/**
 * Checker: a node that drops a hint or an orphaned copy leaves the write on W nodes. Otherwise a later
 * fault could lose the write, although it destroys fewer than W copies.
 */
import { Deleted } from "./causality.ts";
import { type Checker, isExact, labelOf } from "./checker.ts";

export const keptCopies: Checker = {
  name: "kept-copies",
  about: "dropping a hint or an orphaned copy leaves each acknowledged write on W nodes",
  asserted: isExact,
  check({ history, record, causality, writes }) {
    const findings = record.copies.earlyDrops.flatMap(({ write, node, at, left }) => {
      const put = history.get(write);
      const deletes = (writes.get(put.key)?.deletes ?? [])
        .filter(({ outcome, startedAt }) => outcome !== "failed" && startedAt < at);
      if (put.outcome !== "ok" || new Deleted(causality, deletes).has(put)) return [];
      const message = `${node} dropped its copy of ${labelOf(put)} at ${at} µs, which left ` +
        `${left} of the ${put.options.w} copies that it was acknowledged with`;
      return [{ message, key: put.key, operations: [write] }];
    });
    return { examined: record.copiesRemoved, findings };
  },
};
