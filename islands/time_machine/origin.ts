/** Where a run comes from: what was opened, and the changes since. */
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import { onlyAdds } from "./edits.ts";
import type { LinkedRun } from "./link.ts";

export const AS_IT_WAS = "As it happened";
export const BY_HAND = "The run with your change";
export const EARLIER = "The earlier run";

export interface Origin {
  /** A file's text, or a scenario. */
  readonly source: unknown;
  readonly link: Omit<LinkedRun, "scenario">;
  /** What the run is called beside another one. */
  readonly title: string;
  /** The runs before each change, for undoing. */
  readonly past: readonly { readonly scenario: Scenario; readonly title: string }[];
}

/** Whether a person has opened a file, and not a link. Only a file is a text without a trace hash. */
export function isFile({ source, link }: Origin): boolean {
  return typeof source === "string" && link.traceHash === "";
}

/** What a link needs to arrive at the scenario. */
export function linkedPartsOf(
  scenario: Scenario,
  { source, link, past }: Origin,
): Omit<LinkedRun, "at" | "traceHash"> {
  const { mutant } = link;
  const opened = past[0]?.scenario ?? scenario;
  // A remedy changes or removes what was there, so its link needs the whole scenario.
  if (!onlyAdds(opened, scenario)) return { scenario, mutant, faults: [], operations: [] };
  return {
    scenario: source,
    mutant,
    faults: scenario.faults.slice(opened.faults.length - link.faults.length),
    operations: operationsOf(scenario).slice(operationsOf(opened).length - link.operations.length),
  };
}
