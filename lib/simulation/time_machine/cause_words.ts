/** Faults as the reasons in a sentence with "because". The evidence tells them in full. */
import type { Fault } from "../../faults/faults.ts";
import { listed, plural } from "../../text/format.ts";
import { faultSentence } from "./fault_sentence.ts";

/** A sentence with more reasons is too hard to read. */
const REASONS_MAX = 3;

/** Each follows the names of one node or of several. Other kinds need their details. */
const DEEDS: Partial<Readonly<Record<Fault["kind"], string>>> = {
  crash: "crashed",
  kill: "lost power",
  restart: "restarted",
  pause: "had been paused",
  wipe: "lost a disk",
  join: "began to join",
  leave: "began to leave",
  remove: "had been given up",
};

/** The fault's sentence, for use inside another one. */
export function faultClause(fault: Fault): string {
  return faultSentence(fault).replace(/^(For|The|An?|Up|Messages) /, (word) => word.toLowerCase());
}

/**
 * Of three lost disks, the return of any one saves a write, so only that one is found as a cause. It
 * would mislead alone, so those of the `meanwhile` faults that are like it are counted.
 */
export function faultReasons(faults: readonly Fault[], meanwhile: readonly Fault[]): string[] {
  const reasons = faults.map((fault) => {
    if (fault.kind === "partition") return "the network was split";
    const deed = DEEDS[fault.kind];
    if (deed === undefined) return `there was a fault (${faultClause(fault)})`;
    const hitIn = (some: readonly Fault[]) =>
      new Set(some.flatMap((each) => each.kind === fault.kind && "node" in each ? each.node : []));
    const others = hitIn([...faults, ...meanwhile]).size - hitIn(faults).size;
    const alike = others === 0 ? "" : ` (like ${plural(others, "other node")})`;
    return `${listed([...hitIn(faults)])} ${deed}${alike}`;
  });
  const distinct = [...new Set(reasons)];
  return distinct.length > REASONS_MAX ? [`${faults.length} faults came together`] : distinct;
}
