/**
 * Describes faults in words, for the list of active faults, the markers on the plots, and messages.
 */
import type { Fault } from "../../lib/faults/faults.ts";
import { faultSentence } from "../../lib/simulation/time_machine/fault_sentence.ts";
import { listed, wordFor } from "../../lib/text/format.ts";
import type { FaultOrder } from "../api.ts";
import { ownSide } from "./splits.ts";

/** Describes a fault, as in "n1 and n4 are cut off from each other" or "the disk of n3 is full". */
export function describeFault(fault: FaultOrder): string {
  const { kind, node, ms = 0, probability = 0 } = fault;
  switch (kind) {
    case "cut":
      return describeCut(fault);
    case "delay":
      return `messages ${linkOf(fault)} take ${ms} ms longer`;
    case "loss":
      return `${percentOf(probability)} of the messages ${linkOf(fault)} are lost`;
    case "slow-disk":
      return `every disk access of ${node} takes ${ms} ms longer`;
    case "full-disk":
      return `the disk of ${node} is full`;
    case "failing-disk":
      return `${percentOf(probability)} of the disk accesses of ${node} fail`;
    default:
      // Any other kind is a scenario's link fault. Its sentence names no nodes, so the link is put
      // in.
      return faultSentence({ how: "drop", ...fault } as unknown as Fault)
        .replace("between nodes", () => linkOf(fault));
  }
}

function describeCut(fault: FaultOrder): string {
  const { peer, direction = "both" } = fault;
  const own = ownSide(fault);
  const node = listed(own);
  if (direction === "in") {
    const sender = peer ?? "any other node";
    return `${node} ${wordFor(own.length, "gets", "get")} no messages from ${sender}`;
  }
  if (direction === "out") {
    return peer === undefined
      ? `no other node gets messages from ${node}`
      : `${peer} gets no messages from ${node}`;
  }
  return peer === undefined || own.length > 1
    ? `${node} ${wordFor(own.length, "is", "are")} cut off from ${peer ?? "all other nodes"}`
    : `${node} and ${peer} are cut off from each other`;
}

/** Names the link that a fault affects, as in "between n1 and n4" or "from n1 to n4". */
function linkOf({ node, peer = "all other nodes", direction = "both" }: FaultOrder): string {
  if (direction === "out") return `from ${node} to ${peer}`;
  return direction === "in" ? `from ${peer} to ${node}` : `between ${node} and ${peer}`;
}

/**
 * Returns a fault's short label for the ring, such as "cut", "+50 ms", "10% loss" or "slow disk".
 */
export function shortFault({ kind, ms = 0, probability = 0 }: FaultOrder): string {
  switch (kind) {
    case "cut":
      return "cut";
    case "delay":
      return `+${ms} ms`;
    case "loss":
      return `${percentOf(probability)} loss`;
    case "slow-disk":
      return "slow disk";
    case "full-disk":
      return "disk full";
    case "failing-disk":
      return "bad disk";
    default:
      return kind;
  }
}

/**
 * Formats a share as a percentage with up to six digits, so that it reads as the user entered it.
 */
function percentOf(share: number): string {
  return `${Number((100 * share).toPrecision(6))}%`;
}
