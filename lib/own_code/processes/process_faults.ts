/**
 * The faults of the application's processes.
 *
 * They have the same shapes as the faults of nodes, with an id such as `process shop` in place of a
 * node id, so one list can hold both. They are left out of a run's scenario, because the scenario
 * replays the requests without the application.
 */
import { Fields } from "../../config/fields.ts";
import type { Fault } from "../../faults/faults.ts";
import { readFault } from "../../faults/read_fault.ts";
import { faultSentence } from "../../simulation/time_machine/fault_sentence.ts";
import { formatSpan, listed } from "../../text/format.ts";

const PROCESS_KINDS = ["crash", "restart", "pause", "partition", "clock-skew"] as const;

/** Begins the id of a process in a fault. Node ids contain no space, so the two cannot collide. */
const PREFIX = "process ";

export function processId(name: string): string {
  return PREFIX + name;
}

/**
 * Returns the name of the process that a fault targets, or undefined for a fault of nodes. In a
 * partition, the process is the only member of the first group.
 */
export function processOf(fault: unknown): string | undefined {
  const { node, groups } = Object(fault) as { node?: unknown; groups?: unknown[][] };
  const id = node ?? groups?.[0]?.[0];
  return typeof id === "string" && id.startsWith(PREFIX) ? id.slice(PREFIX.length) : undefined;
}

/** Parses a fault of a process. Throws `ScenarioError` if the fault is invalid. */
export function readProcessFault(path: string, given: unknown, nodes: readonly string[]): Fault {
  const fields = new Fields(path, given);
  fields.oneOf("kind", PROCESS_KINDS);
  return readFault(fields, [...nodes, processId(processOf(given) ?? "")]);
}

export function durationOf(fault: Fault): number {
  if ("forMs" in fault) return fault.forMs;
  return "downMs" in fault ? fault.downMs : 0;
}

/** Describes a fault of a process or of nodes in one sentence. */
export function sentenceOf(fault: Fault): string {
  if (fault.kind !== "partition" || processOf(fault) === undefined) return faultSentence(fault);
  const [id, ...nodes] = fault.groups.flat();
  return `For ${formatSpan(fault.forMs)}, ${id} is cut off from ${listed(nodes)}: ` +
    `its messages are ${fault.how === "refuse" ? "refused" : "lost"}`;
}
