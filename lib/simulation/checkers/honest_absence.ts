/**
 * Checker: a node that has lost data, or has no room for it, cannot make a key look absent.
 *
 * - No get counts an owner that has yet to get its lost data back.
 * - "Absent" needs R answers besides those of owners that are full or whose record was damaged.
 * - Unless the key was deleted, one of those R answers is from an owner.
 * - In a lost range, no key is called absent, and no strict delete without a context succeeds.
 * - A node that knows a range to be in doubt calls none of its keys absent.
 *
 * The checker compares the nodes that answered each get with the log of copies (`copies.ts`). For
 * example, n1 and n2 have a write, and n2 is wiped. A get that counts n2 before n2 has the write
 * again is a finding, even if n1 supplied the right value.
 *
 * The "absent" of a stand-in passes, and so does that of an owner that merely lags. Neither can
 * know that it lacks something.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import { endOf } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { type Operation, precedes } from "../workload/history.ts";
import { isLostWithRecord } from "../world/disk_damage.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { gapsDuring, lostRanges, steadyOwners } from "./copies.ts";

export const honestAbsence: Checker = {
  name: "honest-absence",
  about: 'no read counts an owner that is without its data, or the "absent" of a full one',
  asserted: isExact,
  check(evidence) {
    const reads = evidence.history.operations
      .filter(({ kind, outcome }) => kind === "get" && outcome === "ok");
    const findings = reads.flatMap((read): Finding[] => {
      const problem = unjustifiedAnswer(read, evidence);
      if (problem === null) return [];
      const message = `${labelOf(read)} ${problem.message}`;
      return [{ ...problem, message, key: read.key, operations: [read.id] }];
    });
    findings.push(...absentInDoubt(evidence), ...blindInLostRanges(evidence));
    return { examined: reads.length, findings };
  },
};

function absentInDoubt(evidence: Evidence): Finding[] {
  return successesInDoubt(evidence)
    .filter(({ kind, returned, foreign }) =>
      kind === "get" && returned.length + foreign.length === 0
    )
    .map((read) => ({
      message: `${
        labelOf(read)
      } was absent, although ${read.node} knew that its range was in doubt`,
      key: read.key,
      operations: [read.id],
      rule: "doubt",
    }));
}

/** Returns the operations that succeeded at a node which knew their key's range to be in doubt. */
export function successesInDoubt({ history, news, record }: Evidence): Operation[] {
  // Every doubt stays open at least until an operator accepts a loss, or an older disk comes back.
  const openUntil = Math.min(...record.acceptances, ...news.rollbacks.map(({ at }) => at));
  return [...record.doubts.values()].flatMap(({ node, at, ranges }) => {
    const knownUntil = Math.min(openUntil, news.nextTimeOf("swap", node, at));
    return history.operations.filter((each) =>
      each.outcome === "ok" && each.node === node && each.startedAt > at &&
      each.endedAt < knownUntil &&
      ranges.some(({ start, end }) => isWithin(positionOf(each.key), start, end))
    );
  });
}

/**
 * True if an owner of the key is among the nodes. A node that owned the key at any time of the run
 * is accepted, because nodes hear of a move at different times.
 */
function hasAnyOwner(key: string, nodes: readonly string[], { record }: Evidence): boolean {
  const owners = record.registers.ownersDuring(positionOf(key), 0, Infinity).flat();
  return nodes.some((id) => owners.includes(id));
}

/**
 * Returns the reason why the read should not have succeeded, or null if its answer was justified.
 * `isDueToFullOwner` is set if the read relied on an owner that had no room for the key.
 */
export function unjustifiedAnswer(
  read: Operation,
  evidence: Evidence,
): (Finding & { readonly isDueToFullOwner?: true }) | null {
  const { key, acks, startedAt, endedAt, returned, options: { r } } = read;
  const { registers, tombstones } = evidence.record;
  // A node that became an owner through a move forgets that move with its disk. Until it hears of
  // the move again, it answers sloppy reads as a stand-in.
  const standsIn = (id: string): boolean => {
    const changes = registers.changesAfter(positionOf(key), 0).filter(({ owners }) =>
      owners.includes(id)
    );
    return read.options.sloppy &&
      registers.initialRing?.primariesOfKey(key).includes(id) === false &&
      !evidence.news.membershipFact(changes).isKnownTo(id, startedAt);
  };
  const incomplete = gapsDuring(key, startedAt, endedAt, evidence)
    .find(({ node }) => acks.includes(node) && !standsIn(node));
  if (incomplete !== undefined) {
    const message = `counted ${incomplete.node}, which had not got its lost data back`;
    return {
      message,
      about: [read.id, incomplete.write],
      ...incomplete.how === "restored" && { rule: "restored" },
    };
  }
  if (returned.length + read.foreign.length > 0) return null;
  const full = acks.filter((id) => wasRefusing(id, read, evidence));
  if (acks.length - full.length < r) {
    const word = `the word of ${full.join(", ")}, which had no room for it`;
    return { message: `was absent at R=${r} by ${word}`, isDueToFullOwner: true };
  }
  const damaged = acks.filter((id) => hasLostRecord(id, read, evidence));
  if (acks.length - damaged.length < r) {
    return { message: `was absent at R=${r} by ${damaged.join(", ")}, whose record was damaged` };
  }
  const isLost = lostRanges(evidence)
    .some((loss) => loss.key === key && loss.from < startedAt && loss.to > endedAt);
  // Only owners know that a range is lost. So a sloppy read of a deleted key may say "absent" if
  // only stand-ins have answered.
  const owners = steadyOwners(key, startedAt, endedAt, evidence);
  const isDeleted = (tombstones.get(key) ?? Infinity) <= endedAt;
  const sure = acks.filter((id) => !full.includes(id) && !damaged.includes(id));
  if (read.kind === "get" && !isDeleted && !hasAnyOwner(key, sure, evidence)) {
    const message = `was absent by the word of ${sure.join(", ")}, none of them an owner`;
    return hasAnyOwner(key, full, evidence) ? { message, isDueToFullOwner: true } : { message };
  }
  if (!isLost) return null;
  // A node that holds a hint for the delete may since have become an owner without hearing of it,
  // so it is still treated as a stand-in.
  const holders = evidence.writes.get(key)?.deletes.flatMap(({ hints }) =>
    hints.map(({ holder }) => holder)
  );
  const isStandIn = (id: string): boolean => !owners.includes(id) || holders?.includes(id) === true;
  if (read.options.sloppy && isDeleted && acks.every(isStandIn)) return null;
  return { message: "was absent, but its range was lost", rule: "lost-range" };
}

/**
 * Finds deletes without a context that succeeded in a lost range. Such a delete cannot cover what
 * the missing disks hold, so a disk that returns would undo it. Sloppy deletes pass, because
 * stand-ins cannot know of the loss.
 */
function blindInLostRanges(evidence: Evidence): Finding[] {
  return lostRanges(evidence).flatMap(({ key, from, to }) =>
    (evidence.writes.get(key)?.deletes ?? [])
      .filter(({ blind, outcome, options, startedAt, endedAt }) =>
        blind && outcome === "ok" && !options.sloppy && from < startedAt && to > endedAt
      )
      .map((each): Finding => ({
        message: `${labelOf(each)} was acknowledged, but its range was lost`,
        key,
        operations: [each.id],
        rule: "lost-range",
      }))
  );
}

/**
 * True if the node was an owner without a record of the key, and had no room for one during the
 * entire read.
 */
function wasRefusing(node: string, read: Operation, evidence: Evidence): boolean {
  const { scenario, record, writes, nodes, healedAt = Infinity } = evidence;
  const { key, startedAt, endedAt } = read;
  const isFull = endedAt < healedAt &&
    scenario.faults.some((fault) =>
      FAULTS[fault.kind].symptom === "no-room" && "node" in fault && fault.node === node &&
      usOf(fault.atMs) < startedAt && usOf(endOf(fault)) > endedAt
    );
  if (!isFull || record.tombstones.has(key)) return false;
  if (mayStandIn(node, read, evidence)) return false;
  const owners = steadyOwners(key, startedAt, endedAt, evidence);
  const hasStored = ({ id }: Operation): boolean =>
    (record.committedAt(id, nodes.indexOf(node)) ?? Infinity) <= endedAt;
  // A sole owner may be the only member, and then no peer has sent it a copy that it could have
  // refused.
  const isSole = owners.every((id) =>
    id === node || evidence.news.nextTimeOf("removal", id, 0) < endedAt
  );
  return !isSole && owners.includes(node) && !writes.get(key)?.puts.some(hasStored);
}

/**
 * True if this owner lacks an undeleted value of the key because its record was damaged. The damage
 * may be on the owner's present disk, or on the disk of the owner whose place it took.
 */
function hasLostRecord(node: string, read: Operation, evidence: Evidence): boolean {
  const { record: { copies }, news, writes } = evidence;
  const { key, startedAt, endedAt } = read;
  const { puts = [], deletes = [] } = writes.get(key) ?? {};
  if (deletes.some((each) => each.outcome !== "failed" && !precedes(read, each))) return false;
  if (puts.some((put) => hasInheritedDamage(node, put, read, evidence))) return true;
  const isDamaged = puts.flatMap((put) => copies.destructionsOf(put)).some((destruction) =>
    destruction.node === node && destruction.how === "damaged" && destruction.from < startedAt &&
    news.nextTimeOf("swap", node, destruction.from) > endedAt
  );
  // Only a node that has always owned the key is judged, because a coordinator with an older ring
  // asks a new owner as a stand-in.
  return isDamaged && steadyOwners(key, 0, endedAt, evidence).includes(node) &&
    !mayStandIn(node, read, evidence);
}

/**
 * True if the node took over the range from an owner whose record of the put was damaged, and so
 * must know of the damage. A transfer brings the record or the mark of its loss, unless the key
 * itself became unreadable (hole 14). Always false for sloppy requests, and in a run in which any
 * disk was swapped.
 */
function hasInheritedDamage(
  node: string,
  put: Operation,
  read: Operation,
  evidence: Evidence,
): boolean {
  const { record: { copies, registers, swaps } } = evidence;
  if (read.options.sloppy || put.options.sloppy || swaps.length > 0) return false;
  return copies.destructionsOf(put).some(({ node: sender, how, from }) =>
    how === "damaged" && put.acks.includes(sender) && !isLostWithRecord(put.key) &&
    registers.changesAfter(positionOf(put.key), from)
      .some(({ senders, receiver, at }) =>
        receiver === node && senders.join() === sender && at < read.startedAt
      )
  );
}

/**
 * True if the read is sloppy and the node is about to give up the range, so that it may have been
 * asked as a stand-in.
 */
function mayStandIn(node: string, read: Operation, { record }: Evidence): boolean {
  const [move] = record.registers.changesAfter(positionOf(read.key), read.startedAt);
  return read.options.sloppy && move?.senders.includes(node) === true;
}
