/**
 * Checker: within a time limit after healing, the owners of every key have equal replicas, all
 * hints are delivered, and every member has come to rest (`unfinished.ts`).
 *
 * For example, n3 misses a put during a partition. If its disk still lacks the put
 * `convergeWithinMs` after healing, that is a finding. Owners that agree on a wrong value pass
 * here: `no_lost_write.ts` and `exact_siblings.ts` judge the contents.
 *
 * An operator's repair promises the same for two nodes, without healing: if n1 reports a complete
 * comparison with n3, each has the puts that the other had when the repair was ordered.
 */
import type { OrderedRepair } from "../world/world.ts";
import { always, type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { hasCommitted, steadyOwners } from "./copies.ts";

export const convergence: Checker = {
  name: "convergence",
  about:
    "within a time limit after healing, the owners of every key agree and all nodes come to rest",
  asserted: always,
  check(evidence) {
    const { final, converged, divergentKeys, hintsLeft, unsettled = [], scenario } = evidence;
    const undelivered = hintsLeft.map(({ node, target, count }) => ({
      message: `${node} still holds ${count} hints for ${target}`,
    }));
    const findings = converged ? [] : divergentKeys.map((key) => {
      const held = (final.get(key) ?? []).map(({ node, siblings }) => {
        if (siblings === null) return `${node} cannot read its record`;
        const dots = siblings?.map((version) => version.dot.join(":")).join(", ");
        return `${node} has ${dots || "nothing"}`;
      });
      return {
        message: `the owners of ${key} still differ ${scenario.convergeWithinMs} ms after ` +
          `healing: ${held.join("; ")}`,
        key,
      };
    });
    const unfinished = converged ? [] : unsettled.map((what) => ({
      message: `${what}, ${scenario.convergeWithinMs} ms after healing`,
    }));
    const missed = evidence.record.repairs.flatMap((repair) => missedBy(repair, evidence));
    return {
      examined: final.size,
      findings: [...findings, ...undelivered, ...unfinished, ...missed],
    };
  },
};

/** Finds the puts that one of two nodes still lacked after they reported a complete repair. */
function missedBy({ node, from, to, report }: OrderedRepair, evidence: Evidence): Finding[] {
  const { history, record, scenario } = evidence;
  if (!report.completed || report.keysFailed > 0 || !isExact(scenario)) return [];
  const pair = [node, report.peer];
  return history.operations.flatMap((put) => {
    const { id, key, kind, acks, outcome, endedAt } = put;
    if (kind !== "put" || outcome !== "ok" || endedAt >= from) return [];
    const lacking = pair.find((each) => !hasCommitted(put, each, to, evidence));
    if (lacking === undefined || !pair.some((each) => acks.includes(each))) return [];
    // Nothing is demanded if the range has moved, because nodes hear of a move at different times,
    // or if a fault destroyed a copy, because the repair may then have had no source.
    const owners = steadyOwners(key, 0, Infinity, evidence);
    const isDestroyed = record.copies.destructionsOf(put).some((destruction) =>
      destruction.from <= to
    );
    if (isDestroyed || !pair.every((each) => owners.includes(each))) return [];
    const message = `${node} reported a complete repair with ${report.peer} at ${to} µs, ` +
      `although ${lacking} still lacked ${labelOf(put)}`;
    return [{ message, key, operations: [id], at: to }];
  });
}
