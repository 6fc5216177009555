/**
 * The user's changes to a run, as edits of its scenario. Each edit appends one fault or one request
 * to the scenario's list, so the latest can be undone. An edit near the end of the run makes the
 * run longer.
 */
import type { Fault } from "../../lib/faults/faults.ts";
import type { MessageLeg } from "../../lib/random/latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import { withRoomFor } from "../../lib/simulation/time_machine/room.ts";
import type { ScriptedOperation } from "../../lib/simulation/workload/workload_plan.ts";

/** The actions on a node whose faults end by themselves after a set time. */
export const TIMED_ACTS = ["crash", "pause", "cut", "wipe", "clock"] as const;
type TimedAct = typeof TIMED_ACTS[number];

/** The default duration of a fault that the user adds to a node. */
export const FAULT_MS = 200;
const CLOCK_MS = 60_000;

/** Returns the fault for an action on a node, which starts at `atMs` and lasts `forMs`. */
export function nodeFault(
  act: TimedAct,
  node: string,
  nodes: readonly string[],
  atMs: number,
  forMs: number,
): Fault {
  switch (act) {
    case "crash":
    case "wipe":
      return { kind: act, node, atMs, downMs: forMs };
    case "pause":
      return { kind: act, node, atMs, forMs };
    case "cut": {
      const others = nodes.filter((id) => id !== node);
      return { kind: "partition", groups: [[node], others], how: "drop", atMs, forMs };
    }
    case "clock":
      return { kind: "clock-skew", node, byMs: CLOCK_MS, atMs, forMs };
  }
}

/**
 * The duration of a fault on one message: one virtual µs, so that it misses messages sent at other
 * times.
 */
const INSTANT_MS = 0.001;

interface SentMessage {
  readonly from: string;
  readonly to: string;
  readonly leg: MessageLeg;
  readonly sentAt: number;
}

/**
 * Returns the fields that limit a fault to messages on the same link and leg, sent at the same
 * instant as this one.
 */
function limitsOf({ from, to, leg, sentAt }: SentMessage) {
  return { from: [from], to: [to], legs: [leg], atMs: sentAt / 1_000, forMs: INSTANT_MS };
}

export function dropMessage(message: SentMessage): Fault {
  return { kind: "loss", probability: 1, ...limitsOf(message) };
}

/** Returns a fault that delays this message by `byMs`. */
export function delayMessage(message: SentMessage, byMs: number): Fault {
  return { kind: "delay", latency: `${byMs}`, ...limitsOf(message) };
}

export function withFault(scenario: Scenario, fault: Fault): Scenario {
  return withRoomFor({ ...scenario, faults: [...scenario.faults, fault] }, fault);
}

/**
 * Adds the user's request to a scenario. Such requests come from a client of their own, with its
 * own contexts.
 */
export function withRequest(
  scenario: Scenario,
  request:
    & Pick<ScriptedOperation, "act" | "key" | "node" | "atUs" | "item">
    & Partial<Pick<ScriptedOperation, "options">>,
): Scenario {
  const { workload } = scenario;
  if (workload.kind !== "script") throw new Error("only a script can get another request");
  const operation: ScriptedOperation = { options: {}, ...request, client: workload.clients - 1 };
  const operations = [...workload.operations, operation];
  return withRoomFor({ ...scenario, workload: { ...workload, operations } }, operation);
}

/**
 * True if the second scenario is the first with faults and requests appended, and no other change.
 */
export function onlyAdds(first: Scenario, second: Scenario): boolean {
  const faults = second.faults.slice(first.faults.length);
  const added = operationsOf(second).slice(operationsOf(first).length);
  const { workload } = first;
  const extended: Scenario = {
    ...first,
    faults: [...first.faults, ...faults],
    workload: workload.kind === "script"
      ? { ...workload, operations: [...workload.operations, ...added] }
      : workload,
  };
  return JSON.stringify([...faults, ...added].reduce(withRoomFor, extended)) ===
    JSON.stringify(second);
}
