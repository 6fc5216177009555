/**
 * Checker: a node without faults answers every request, with a result or an error. For example, if
 * n1's peers are all frozen, n1 must report a timeout. If the history shows that its client got no
 * answer at all, that is a finding.
 *
 * A request is skipped if a fault hit its node or the clients' links meanwhile. A faulty disk is no
 * excuse, since an error needs no disk. `always_writeable.ts` says when a put must also succeed.
 */
import { FAULTS } from "../../faults/fault_table.ts";
import { isLinkFault } from "../../faults/fault_traits.ts";
import { CLIENTS, endOf, type Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { Operation } from "../workload/history.ts";
import { always, type Checker, type Finding, labelOf } from "./checker.ts";

export const answersInTime: Checker = {
  name: "answers-in-time",
  about: "a node without faults answers every request within its timeout",
  asserted: always,
  check({ scenario, history }) {
    // With limited capacity, a request's timeout begins only when the request leaves the node's
    // queue, so a late answer is no fault.
    if (scenario.capacity !== undefined) return { examined: 0, findings: [] };
    const findings: Finding[] = [];
    let examined = 0;
    for (const operation of history.operations) {
      if (scenario.faults.some((fault) => affects(fault, operation))) continue;
      examined++;
      if (operation.reason !== "no answer") continue;
      const message = `${labelOf(operation)} got no answer from ${operation.node}, ` +
        `although no fault affected that node`;
      findings.push({ message, key: operation.key, operations: [operation.id] });
    }
    return { examined, findings };
  },
};

/** True if the fault can prevent the node from answering the operation. */
function affects(fault: Fault, operation: Operation): boolean {
  const begins = usOf(fault.atMs);
  const ends = usOf(endOf(fault));
  if (begins > operation.endedAt || ends < operation.startedAt) return false;
  if (!FAULTS[fault.kind].checks.excusesSilence) return false;
  if (!isLinkFault(fault)) return "node" in fault && fault.node === operation.node;
  const isNamed = (names: readonly string[] | undefined) => names?.includes(CLIENTS) ?? false;
  if (fault.kind === "partition") return fault.groups.some(isNamed);
  return isNamed(fault.from) || isNamed(fault.to);
}
