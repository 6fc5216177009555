/**
 * Checker: while owners change, a successful write still has W distinct copies, PW of them on
 * owners. The checker compares the nodes that acknowledged the write with the lists of owners that
 * the range had meanwhile. For example, with W = 2:
 *
 * 1. n3 acknowledges a write, and hands the range to n4.
 * 2. n4 acknowledges the same write, and the coordinator reports success.
 * 3. That is a finding: n3 will drop its copy, so only one copy lasts.
 *
 * A stand-in counts towards W, but not towards PW. `honest_replies.ts` checks the ranges whose
 * owners never changed.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { RangeRegister } from "../../dynamo/ring/ring_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { isWrite, type Operation } from "../workload/history.ts";
import { always, type Checker, type Finding, labelOf } from "./checker.ts";

export const distinctCopies: Checker = {
  name: "distinct-copies",
  about:
    "while owners change, an owner and its successor count as one copy, and stand-ins as no owner",
  asserted: always,
  check(evidence) {
    const { history, record, scenario } = evidence;
    const { registers } = record;
    const findings: Finding[] = [];
    let examined = 0;
    if (registers.starts.length === 0) return { examined, findings };
    for (const operation of history.operations) {
      if (!isWrite(operation) || operation.outcome !== "ok") continue;
      const { key, startedAt, endedAt } = operation;
      const during = registers.during(positionOf(key), startedAt, endedAt);
      if (during.length === 0) continue;
      examined++;
      const problem = problemWith(operation, during);
      if (problem === null) continue;
      // If a removed owner has no successor, nothing waits for the coordinator to hear of the
      // removal. The rule `vacancy` lets the budget treat that case separately.
      const hasVacancy = (during[0] as RangeRegister).owners.length < scenario.config.n;
      const lists = during.map(({ epoch, owners }) => `${owners.join(", ")} (epoch ${epoch})`);
      const message = `${labelOf(operation)} ${problem}; the owners were ${lists.join(", then ")}`;
      findings.push({
        message,
        key,
        operations: [operation.id],
        ...hasVacancy && { rule: "vacancy" },
      });
    }
    return { examined, findings };
  },
};

function problemWith(
  { acks, hints, options: { w, pw } }: Operation,
  registers: readonly RangeRegister[],
): string | null {
  const places = placesOf(registers);
  const standIns = new Set(hints.map(({ holder }) => holder));
  const held = new Set<number>();
  let ambiguous = 0;
  let foreign = 0;
  for (const node of new Set(acks)) {
    const own = places.get(node) ?? [];
    if (standIns.has(node) || own.length === 0) foreign++;
    // This node has held two places in the list of owners, and its copy may count for either.
    else if (own.length !== 1) ambiguous++;
    else held.add(own[0] as number);
  }
  const primaries = held.size + ambiguous;
  const copies = primaries + foreign;
  if (copies < w) return `succeeded with W = ${w}, but ${acks.join(", ")} are ${copies} copies`;
  return primaries < pw
    ? `succeeded with PW = ${pw}, but ${acks.join(", ")} have only ${primaries} copies of owners`
    : null;
}

/**
 * Returns, for each node, the places that it has held in the list of owners. A node that takes over
 * from another gets the other's place. The places are derived from which nodes came and went, so
 * the checker does not rely on the slots that the nodes have recorded.
 */
function placesOf(registers: readonly RangeRegister[]): Map<NodeId, number[]> {
  const places = new Map<NodeId, number[]>();
  let current = new Map<NodeId, number>();
  let next = 0;
  for (const { owners } of registers) {
    const left = [...current].filter(([node]) => !owners.includes(node)).map(([, place]) => place);
    current = new Map(owners.map((node) => [node, current.get(node) ?? left.shift() ?? next++]));
    for (const [node, place] of current) {
      const had = places.get(node) ?? [];
      if (!had.includes(place)) places.set(node, [...had, place]);
    }
  }
  return places;
}
