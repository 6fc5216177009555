/**
 * Finds the smallest cause of a mark by experiment: the run is repeated without some of its faults.
 * A fault that was merely active at the same time is thus not blamed.
 */
import { ConfigError } from "../../dynamo/types/config.ts";
import { CLIENTS, endOf, type Fault } from "../faults/faults.ts";
import { ScenarioError } from "../scenario/fields.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import type { Operation } from "../workload/history.ts";
import { AFTERMATH_US } from "./marks.ts";
import { type Timeline, TimelineError } from "./timeline.ts";

/** Somebody waits for the answer, so the repeated runs are limited, in number and in events. */
const TRIES_MAX = 40;
const EVENTS_MAX = 1_000_000;
const EVENTS_AT_ONCE = 500;

interface Question {
  /** When the anomaly began and when it was complete, virtual µs. */
  readonly from: number;
  readonly to: number;
  /** The nodes that it concerns. Their faults are tried first. */
  readonly nodes: readonly string[];
  /** Whether the anomaly does not happen in this other run. */
  readonly isGone: (other: Timeline) => boolean;
  /** Whether the other run has come far enough to tell. Default: only at its end. */
  readonly canTell?: (other: Timeline) => boolean;
}

export interface Cause {
  /** In the order of the scenario. Empty if the anomaly also happens without faults. */
  readonly faults: readonly Fault[];
  /** The run without them; null if none was made, so that they are only suspects. */
  readonly other: Timeline | null;
}

/** The fewest faults found without which the anomaly does not happen. */
export function smallestCause(timeline: Timeline, question: Question): Cause {
  const { scenario } = timeline;
  const suspects = suspectsOf(scenario, question);
  let triesLeft = triesFor(timeline);
  const tryWithout = (faults: readonly Fault[]): Cause | null => {
    triesLeft--;
    const other = rerun(timeline, withoutFaults(scenario, faults), question.canTell);
    if (other === null || !question.isGone(other)) return null;
    return { faults: scenario.faults.filter((fault) => faults.includes(fault)), other };
  };
  if (triesLeft === 0) return { faults: suspects.slice(0, 1), other: null };
  // Half of the tries are kept for a cause of several faults.
  for (const fault of suspects.slice(0, Math.floor(triesLeft / 2))) {
    const cause = tryWithout([fault]);
    if (cause !== null) return cause;
  }
  let cause = suspects.length === 0 ? null : tryWithout(suspects);
  if (cause === null) return { faults: [], other: null };
  // Faults are put back, the least suspect first, in smaller and smaller groups.
  for (let size = suspects.length >> 1; size >= 1; size >>= 1) {
    for (let end = suspects.length; end > 0 && triesLeft > 0; end -= size) {
      const group = suspects.slice(Math.max(0, end - size), end);
      const rest: readonly Fault[] = cause.faults.filter((fault) => !group.includes(fault));
      if (rest.length > 0 && rest.length < cause.faults.length) cause = tryWithout(rest) ?? cause;
    }
  }
  return cause;
}

/** How often the run may be repeated for one question. */
export function triesFor({ recorder }: Timeline): number {
  return Math.min(TRIES_MAX, Math.floor(EVENTS_MAX / recorder.steps.length));
}

/** All faults that had begun, the most suspect first. */
function suspectsOf({ faults }: Scenario, { from, to, nodes }: Question): readonly Fault[] {
  const weightOf = (fault: Fault) => {
    const isForGood = fault.kind === "remove" || fault.kind === "replace" || fault.kind === "leave";
    const endedAt = isForGood ? Infinity : endOf(fault) * 1_000;
    const isNear = "node" in fault ? nodes.includes(fault.node) : endsOf(fault).includes(CLIENTS) ||
      endsOf(fault).some((id) => nodes.includes(id));
    return (endedAt >= from ? 4 : endedAt >= from - AFTERMATH_US ? 2 : 0) + (isNear ? 1 : 0) +
      (isNear && "node" in fault ? 0.5 : 0);
  };
  return faults.filter(({ atMs }) => atMs * 1_000 <= to)
    .toSorted((a, b) => weightOf(b) - weightOf(a) || b.atMs - a.atMs);
}

function endsOf(fault: Exclude<Fault, { readonly node: string }>): readonly string[] {
  if (fault.kind === "accept-loss") return [];
  return fault.kind === "partition"
    ? fault.groups.flat()
    : [...fault.from ?? [], ...fault.to ?? []];
}

export function withoutFaults(scenario: Scenario, faults: readonly Fault[]): Scenario {
  return { ...scenario, faults: scenario.faults.filter((fault) => !faults.includes(fault)) };
}

/** The run of another scenario; null if it cannot run, as when a fault needs another. */
export function rerun(
  timeline: Timeline,
  scenario: Scenario,
  canTell: Question["canTell"] = () => false,
): Timeline | null {
  try {
    const other = timeline.edited(parseScenario(scenario));
    while (!other.advance(EVENTS_AT_ONCE) && !canTell(other));
    return other;
  } catch (error) {
    const isRefused = error instanceof ScenarioError || error instanceof ConfigError ||
      error instanceof TimelineError;
    if (isRefused) return null;
    throw error;
  }
}

/** The same operation in another run, where it may have another number. */
export function counterpartOf(
  operation: Operation,
  from: Timeline,
  to: Timeline,
): Operation | undefined {
  const { client, key, act, kind } = operation;
  const alike = ({ operations }: Timeline, wanted: Operation["kind"]) =>
    operations.filter((each) =>
      each.client === client && each.key === key && each.act === act && each.kind === wanted
    );
  // The put of an update begins when its read ends, and that may be at another time.
  const read = act === "update" && kind === "put"
    ? alike(from, "get").find(({ endedAt }) => endedAt === operation.startedAt)
    : undefined;
  const at = read === undefined ? operation.startedAt : counterpartOf(read, from, to)?.endedAt;
  return alike(to, kind).find(({ startedAt }) => startedAt === at);
}
