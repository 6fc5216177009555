/** Records how a run came about: the scenario that was opened, and the user's changes since. */
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import { onlyAdds } from "./edits.ts";
import type { LinkedRun } from "./link.ts";

export const AS_IT_WAS = "As it happened";
export const BY_HAND = "The run with your change";
export const EARLIER = "The earlier run";

export interface Origin {
  /** The scenario that was opened: the text of a file, or an object. */
  readonly source: unknown;
  readonly link: Omit<LinkedRun, "scenario">;
  /** The run's title when it is shown beside another run. */
  readonly title: string;
  /** The undo stack: the scenario and the title from before each change. */
  readonly past: readonly { readonly scenario: Scenario; readonly title: string }[];
}

/**
 * True if the user opened a file, and not a link. Only a file's source is text and has no trace
 * hash.
 */
export function isFile({ source, link }: Origin): boolean {
  return typeof source === "string" && link.traceHash === "";
}

/**
 * Returns the parts of a link that reproduce the scenario: its source, and the user's additions.
 */
export function linkedPartsOf(
  scenario: Scenario,
  { source, link, past }: Origin,
): Omit<LinkedRun, "at" | "traceHash"> {
  const { mutant } = link;
  const opened = past[0]?.scenario ?? scenario;
  // An explanation's remedy changes or removes parts of the scenario, so its link needs the whole
  // scenario.
  if (!onlyAdds(opened, scenario)) return { scenario, mutant, faults: [], operations: [] };
  return {
    scenario: source,
    mutant,
    faults: scenario.faults.slice(opened.faults.length - link.faults.length),
    operations: operationsOf(scenario).slice(operationsOf(opened).length - link.operations.length),
  };
}
