/**
 * Puts faults into words, as the reasons in a sentence with "because". The explanation's evidence
 * describes them in full.
 */
import type { Fault } from "../../faults/faults.ts";
import { listed } from "../../text/format.ts";
import { faultSentence } from "./fault_sentence.ts";

/** The most reasons that one sentence lists. With more it would be too hard to read. */
const REASONS_MAX = 4;
const SIDE_MAX = 6;

/**
 * The phrase that follows the node names for each simple kind of fault. Other kinds are described
 * with their details.
 */
const PHRASES: Partial<Readonly<Record<Fault["kind"], string>>> = {
  crash: "had crashed",
  kill: "had lost power",
  restart: "had restarted",
  pause: "had been paused",
  wipe: "lost a disk",
  join: "had begun to join",
  leave: "had begun to leave",
  remove: "had been given up",
};

/** Returns the fault's sentence with a lower-case start, for use inside another sentence. */
export function faultClause(fault: Fault): string {
  return faultSentence(fault).replace(/^(For|The|An?|Up|Messages) /, (word) => word.toLowerCase());
}

/**
 * Returns the reasons that these faults give. Faults of one kind in `PHRASES` share a reason, which
 * names all their nodes. More than `REASONS_MAX` reasons are replaced by a count of the faults.
 */
export function faultReasons(faults: readonly Fault[]): string[] {
  const reasons = faults.map((fault) => {
    if (fault.kind === "partition") return splitReason(fault.groups);
    if (fault.kind === "accept-loss") return "an operator had accepted the loss";
    const phrase = PHRASES[fault.kind];
    if (phrase === undefined) return `there was a fault (${faultClause(fault)})`;
    const nodes = new Set(
      faults.flatMap((each) => each.kind === fault.kind && "node" in each ? each.node : []),
    );
    const isOfDisks = fault.kind === "wipe" && nodes.size > 1;
    const inOrder = [...nodes].toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1));
    return `${listed(inOrder)} ${isOfDisks ? "lost their disks" : phrase}`;
  });
  const distinct = [...new Set(reasons)];
  return distinct.length > REASONS_MAX ? [`${faults.length} faults came together`] : distinct;
}

/**
 * Describes a partition as a reason. Its effect depends on its sides, so the smallest side is
 * named.
 */
function splitReason(groups: readonly (readonly string[])[]): string {
  const side = groups.reduce((smallest, each) => each.length <= smallest.length ? each : smallest);
  const nodes = side.length > SIDE_MAX ? `${side.length} nodes` : listed(side);
  return `the network was split (${nodes} on one side)`;
}

/**
 * Joins reasons into a list. If a reason contains "and", a comma is added, so that “n1 and n2 had
 * crashed, and n3 had been paused” does not read as one list of nodes.
 */
export function listedReasons(reasons: readonly string[]): string {
  return reasons.length > 1 && reasons.some((reason) => reason.includes(" and "))
    ? `${reasons.slice(0, -1).join(", ")}, and ${reasons.at(-1)}`
    : listed(reasons);
}

/**
 * Returns words that complete "the run …", for a run without the faults `undone`. `named` are all
 * faults that the explanation names.
 */
export function withoutText(undone: readonly Fault[], named: readonly Fault[]): string {
  if (undone.length === named.length) {
    return named.length === 1 ? "without this fault" : `without these ${named.length} faults`;
  }
  const count = undone.length === 1 ? "one" : undone.length;
  return `without ${count} of these ${named.length} faults (${undone.map(faultClause).join("; ")})`;
}
