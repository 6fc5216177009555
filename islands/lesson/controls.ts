/**
 * The changes that a task allows a student to make. The page offers only these, and `judge` rejects
 * any other.
 */
import type { Fields } from "../../lib/config/fields.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import {
  ACTS,
  ACTS_WITH_VALUE,
  ITEM,
  ITEM_DESCRIPTION,
  type ScriptedOperation,
} from "../../lib/simulation/workload/workload_plan.ts";
import { FAULT_MS, nodeFault, TIMED_ACTS } from "../time_machine/edits.ts";
import { isGiven } from "./parts.ts";

export const ALL_ACTS = [...ACTS, ...TIMED_ACTS];

export interface Control {
  readonly act: typeof ALL_ACTS[number];
  readonly nodes: readonly string[];
  /** The item that a write adds to the cart. If null, the simulator chooses one. */
  readonly item: string | null;
  /**
   * The number that the student may choose: a request's R or W, or a fault's duration. Null if
   * there is none.
   */
  readonly sets: "r" | "w" | "forMs" | null;
}

/**
 * The number of faults and of operations in the lesson's own scenario. Any later entries of those
 * lists are the student's changes.
 */
export type Given = Readonly<Record<"faults" | "operations", number>>;

export function controlOf(fields: Fields, scenario: Scenario): Control {
  const act = fields.oneOf("act", ALL_ACTS);
  const nodes = scenario.nodes.map(({ id }) => id);
  const isFault = TIMED_ACTS.some((each) => each === act);
  const numbers = isFault ? ["forMs"] as const : ["r", "w"] as const;
  if (isGiven(fields, "item") && !ACTS_WITH_VALUE.some((each) => each === act)) {
    fields.fail("item", "left out, except for a write of a value");
  }
  return {
    act,
    nodes: isGiven(fields, "nodes") ? fields.listOf("nodes", nodes, 1) : nodes,
    item: isGiven(fields, "item") ? fields.text("item", ITEM, ITEM_DESCRIPTION) : null,
    sets: isGiven(fields, "sets") ? fields.oneOf("sets", numbers) : null,
  };
}

/**
 * Returns the key for a student's requests: that of the lesson's first request other than a
 * listing, or else "cart".
 */
export function keyOf(scenario: Scenario): string {
  return operationsOf(scenario).find(({ act }) => act !== "list")?.key ?? "cart";
}

/**
 * Describes the student's first change that none of the controls allows. Returns undefined if all
 * are allowed.
 */
export function forbiddenIn(
  scenario: Scenario,
  given: Given,
  controls: readonly Control[],
): string | undefined {
  const fault = scenario.faults.slice(given.faults)
    .find((each) => !controls.some((control) => makesFault(control, each, scenario)));
  if (fault !== undefined) return `this ${fault.kind}${"node" in fault ? ` of ${fault.node}` : ""}`;
  const request = operationsOf(scenario).slice(given.operations)
    .find((each) => !controls.some((control) => makesRequest(control, each, scenario)));
  return request && `this ${request.act} through ${request.node}`;
}

function makesFault(control: Control, fault: Fault, scenario: Scenario): boolean {
  const act = TIMED_ACTS.find((each) => each === control.act);
  const all = [...scenario.nodes, ...scenario.spares].map(({ id }) => id);
  const chosen = control.sets === null ? ["atMs"] : ["atMs", "forMs", "downMs"];
  const shapeOf = (each: Fault) =>
    JSON.stringify(Object.entries(each).filter(([name]) => !chosen.includes(name)).toSorted());
  return act !== undefined &&
    control.nodes.some((node) =>
      shapeOf(nodeFault(act, node, all, 0, FAULT_MS)) === shapeOf(fault)
    );
}

function makesRequest(control: Control, request: ScriptedOperation, scenario: Scenario): boolean {
  const { atUs: _atUs, client, act, key, node, item = null, options, ...others } = request;
  return act === control.act && control.nodes.includes(node) && item === control.item &&
    key === keyOf(scenario) && client === scenario.workload.clients - 1 &&
    Object.keys(others).length === 0 && Object.keys(options).every((name) => name === control.sets);
}
