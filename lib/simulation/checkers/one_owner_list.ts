/**
 * Checker: under one epoch, a range has one list of owners. Only its register writer may advance the
 * epoch. If two nodes did, both lists could take writes, and quorums of the two need not share a node.
 * A range whose owners were all removed by force has no register writer, and a writer that cannot learn of
 * the registers which went with its disk may begin an epoch again: known holes.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import type { Position } from "../../dynamo/ring/position.ts";
import type { RangeRegister } from "../../dynamo/ring/ring_state.ts";
import { always, type Checker, type Finding } from "./checker.ts";
import { lastOwnersRemoved } from "./excuses.ts";

export const oneOwnerList: Checker = {
  name: "one-owner-list",
  about: "no two nodes ever store different owners of a range for the same epoch",
  asserted: always,
  check(evidence) {
    const { record: { registers, amnesia, boots }, nodes } = evidence;
    const shown = ({ owners, slots }: RangeRegister) =>
      owners.join(", ") + (slots === undefined ? "" : ` (slots ${slots.join(", ")})`);
    const findings = registers.conflicts.map(({ first, second }): Finding => ({
      message: `under epoch ${second.epoch}, the range at ${second.start} belongs to ` +
        `${shown(second)} for ${nodes[second.node]} (${second.at} µs), but to ${shown(first)} ` +
        `for ${nodes[first.node]} (${first.at} µs)`,
      hole: lastOwnersRemoved(second.start, second.at, evidence).length > 0
        ? "range-taken-twice"
        : amnesia.hadOwnersLapsed(overlapOf(first, second), first.at, second.at)
        ? "owners-forgotten"
        : boots.unnoticed(second.at, second.at, true).some(({ node, at }) =>
            node === first.node && at >= first.at
          )
        ? "backup-unnoticed"
        : undefined,
    }));
    return { examined: registers.size, findings };
  },
};

/** A point that both registers cover. */
function overlapOf(first: RangeRegister, second: RangeRegister): Position {
  return isWithin(second.start, first.start, first.end) ? second.start : first.start;
}
