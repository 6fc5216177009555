/**
 * The faults of an application's processes. They have the shapes of the nodes' faults, with an id such as
 * `process shop` in place of a node, so both fit in one list. They are no part of a run's scenario, which
 * repeats the requests without the application.
 */
import { Fields } from "../../config/fields.ts";
import type { Fault } from "../../faults/faults.ts";
import { readFault } from "../../faults/read_fault.ts";
import { faultSentence } from "../../simulation/time_machine/fault_sentence.ts";
import { formatSpan, listed } from "../../text/format.ts";

const PROCESS_KINDS = ["crash", "restart", "pause", "partition", "clock-skew"] as const;

/** No id of a node has a space. */
const PREFIX = "process ";

export function processId(name: string): string {
  return PREFIX + name;
}

/** The name of the process that a fault is for, if any. It is alone in the first group of a partition. */
export function processOf(fault: unknown): string | undefined {
  const { node, groups } = Object(fault) as { node?: unknown; groups?: unknown[][] };
  const id = node ?? groups?.[0]?.[0];
  return typeof id === "string" && id.startsWith(PREFIX) ? id.slice(PREFIX.length) : undefined;
}

/** Throws `ScenarioError`. */
export function readProcessFault(path: string, given: unknown, nodes: readonly string[]): Fault {
  const fields = new Fields(path, given);
  fields.oneOf("kind", PROCESS_KINDS);
  return readFault(fields, [...nodes, processId(processOf(given) ?? "")]);
}

export function durationOf(fault: Fault): number {
  return "forMs" in fault ? fault.forMs : "downMs" in fault ? fault.downMs : 0;
}

/** For the faults of both processes and nodes. */
export function sentenceOf(fault: Fault): string {
  if (fault.kind !== "partition" || processOf(fault) === undefined) return faultSentence(fault);
  const [id, ...nodes] = fault.groups.flat();
  return `For ${formatSpan(fault.forMs)}, ${id} is cut off from ${listed(nodes)}: ` +
    `its messages are ${fault.how === "refuse" ? "refused" : "lost"}`;
}
