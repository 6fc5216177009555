/**
 * Causes are found by experiment: the run is repeated with one thing changed, or else with two. A
 * change counts only if the anomaly is then gone, so nothing that merely happened at the same time is
 * blamed.
 */
import { ScenarioError } from "../../config/fields.ts";
import { ConfigError } from "../../dynamo/types/config.ts";
import { CLIENTS, endOf, type Fault, FAULTS } from "../../faults/faults.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { operationsOf } from "../scenario/script.ts";
import type { Operation } from "../workload/history.ts";
import { AFTERMATH_US } from "./marks.ts";
import { type Timeline, TimelineError } from "./timeline.ts";

/** Somebody waits for the answer, so the repeated runs are limited, in number and in events. */
const TRIES_MAX = 40;
const EVENTS_MAX = 1_000_000;
const EVENTS_AT_ONCE = 200;

export interface Anomaly {
  /** When it began and when it was complete, virtual µs. */
  readonly from: number;
  readonly to: number;
  /** The nodes that it concerns. */
  readonly nodes: readonly string[];
  /** Whether it does not happen in this other run. */
  readonly isGone: (other: Timeline) => boolean;
  /** Whether the other run has come far enough to tell. Default: only at its end. */
  readonly canTell?: (other: Timeline) => boolean;
}

export interface Change {
  /** Completes "the run …". */
  readonly text: string;
  /** What the change undoes. Each completes "It happened because …". */
  readonly reasons: readonly string[];
  readonly apply: (scenario: Scenario) => Scenario;
}

/** "faults" stands for the removal of as few faults as it takes. */
export type Guess = Change | "faults";

interface Cause {
  readonly changes: readonly Change[];
  readonly faults: readonly Fault[];
  /** It has those changes and lacks those faults, and its run has confirmed the cause. */
  readonly scenario: Scenario;
}

/** The experiments for one question. */
export class Experiments {
  private triesLeft: number;
  /** The scenarios that did not help, as JSON. Different guesses can lead to the same one. */
  private readonly refuted = new Set<string>();
  readonly isTooLong: boolean;

  constructor(private readonly timeline: Timeline, private readonly anomaly: Anomaly) {
    this.triesLeft = Math.min(TRIES_MAX, Math.floor(EVENTS_MAX / timeline.recorder.steps.length));
    this.isTooLong = this.triesLeft === 0;
  }

  /** The run of another scenario; null without a try left, or if a fault needs one that is gone. */
  run(scenario: Scenario): Timeline | null {
    if (this.triesLeft === 0) return null;
    this.triesLeft--;
    try {
      const other = this.timeline.edited(parseScenario(scenario));
      while (!other.advance(EVENTS_AT_ONCE) && !this.anomaly.canTell?.(other));
      return other;
    } catch (error) {
      const isRefused = error instanceof ScenarioError || error instanceof ConfigError ||
        error instanceof TimelineError;
      if (isRefused) return null;
      throw error;
    }
  }

  /**
   * The first guess that a run confirms, or else the first pair. Two causes can hide each other: writes
   * that overlap during a split miss each other without the split, and also without the overlap.
   */
  causeAmong(guesses: readonly Guess[]): Cause | null {
    const pairs = guesses.flatMap((one, i) => guesses.slice(i + 1).map((other) => [one, other]));
    for (const tried of [...guesses.map((guess) => [guess]), ...pairs]) {
      const changes = tried.filter((guess) => guess !== "faults");
      const changed = changes.reduce((old, { apply }) => apply(old), this.timeline.scenario);
      const faults = tried.includes("faults") ? this.fewestFaults(changed) : [];
      const isFound = tried.includes("faults") ? faults.length > 0 : this.confirms(changed);
      if (isFound) return { changes, faults, scenario: withoutFaults(changed, faults) };
    }
    return null;
  }

  /** The faults of the anomaly's nodes that lasted into its time. A lost disk stays lost. */
  get faultsMeanwhile(): Fault[] {
    const { timeline: { scenario }, anomaly } = this;
    return suspectsOf(scenario, anomaly).filter((fault) =>
      fault.kind === "wipe" || endOf(fault) * 1_000 >= anomaly.from
    );
  }

  private confirms(scenario: Scenario): boolean {
    const text = JSON.stringify(scenario);
    if (this.refuted.has(text)) return false;
    const other = this.run(scenario);
    if (other !== null && this.anomaly.isGone(other)) return true;
    this.refuted.add(text);
    return false;
  }

  /** The fewest faults found without which the anomaly does not happen, in the scenario's order. */
  private fewestFaults(scenario: Scenario): readonly Fault[] {
    const suspects = suspectsOf(scenario, this.anomaly);
    const helps = (faults: readonly Fault[]) => this.confirms(withoutFaults(scenario, faults));
    // Half of the tries are kept for a cause of several faults.
    const alone = suspects.slice(0, this.triesLeft >> 1).find((fault) => helps([fault]));
    if (alone !== undefined) return [alone];
    if (suspects.length === 0 || !helps(suspects)) return [];
    let cause = suspects;
    // Faults are put back, the least suspect first, in smaller and smaller groups.
    for (let size = suspects.length >> 1; size >= 1; size >>= 1) {
      for (let end = suspects.length; end > 0; end -= size) {
        const group = suspects.slice(Math.max(0, end - size), end);
        const rest = cause.filter((fault) => !group.includes(fault));
        if (rest.length > 0 && rest.length < cause.length && helps(rest)) cause = rest;
      }
    }
    return scenario.faults.filter((fault) => cause.includes(fault));
  }
}

/**
 * The faults that had begun and touch the anomaly's nodes, the most suspect first. Any other one could
 * seem to be the cause by luck, because a run without it draws other latencies.
 */
function suspectsOf({ faults }: Scenario, { from, to, nodes }: Anomaly): readonly Fault[] {
  const weightOf = (fault: Fault) => {
    const isForGood = fault.kind === "remove" || fault.kind === "replace" || fault.kind === "leave";
    const endedAt = isForGood ? Infinity : endOf(fault) * 1_000;
    return (endedAt >= from ? 4 : endedAt >= from - AFTERMATH_US ? 2 : 0) + Number("node" in fault);
  };
  const begun = faults.filter((fault) => fault.atMs * 1_000 <= to);
  // A node that has gone is asked by nobody, but may have been an owner.
  const gone = begun.flatMap((fault) =>
    fault.kind === "remove" || fault.kind === "replace" ? fault.node : []
  );
  return begun.filter((fault) => touches(fault, [...nodes, ...gone]))
    .toSorted((a, b) => weightOf(b) - weightOf(a) || b.atMs - a.atMs);
}

function touches(fault: Fault, nodes: readonly string[]): boolean {
  if (FAULTS[fault.kind].group === "membership" || fault.kind === "accept-loss") return true;
  if ("node" in fault) return nodes.includes(fault.node);
  const ends = fault.kind === "partition" ? [fault.groups.flat()] : [fault.from, fault.to];
  return ends.every((ids) => ids?.some((id) => id === CLIENTS || nodes.includes(id)) ?? true);
}

function withoutFaults(scenario: Scenario, faults: readonly Fault[]): Scenario {
  return { ...scenario, faults: scenario.faults.filter((fault) => !faults.includes(fault)) };
}

/** The get of an update's put; any other operation itself. */
export function firstHalfOf(operation: Operation, { operations }: Timeline): Operation {
  const { act, kind, client, key, startedAt } = operation;
  if (act !== "update" || kind !== "put") return operation;
  return operations.find((each) =>
    each.act === act && each.kind === "get" && each.client === client && each.key === key &&
    each.endedAt === startedAt
  ) ?? operation;
}

/** The place of the operation in the scenario's script; -1 if the scenario draws its operations. */
export function placeOf(operation: Operation, timeline: Timeline): number {
  const { startedAt, client, key, act } = firstHalfOf(operation, timeline);
  return operationsOf(timeline.scenario).findIndex((each) =>
    each.atUs === startedAt && each.client === client && each.key === key && each.act === act
  );
}

/** The same operation in another run, where its number and its time may differ. */
export function counterpartOf(
  operation: Operation,
  from: Timeline,
  to: Timeline,
): Operation | undefined {
  const { client, key, kind } = operation;
  const first = firstHalfOf(operation, from);
  const { atUs: at = first.startedAt, act = first.act } =
    operationsOf(to.scenario)[placeOf(first, from)] ?? {};
  const begunAt = (wanted: Operation["kind"], time: number | undefined) =>
    to.operations.find((each) =>
      each.startedAt === time && each.client === client && each.key === key && each.act === act &&
      each.kind === wanted
    );
  return begunAt(kind, act === "update" && kind === "put" ? begunAt("get", at)?.endedAt : at);
}
