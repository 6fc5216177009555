/**
 * Finds the cause of an anomaly, such as a stale read, by experiment. There are two steps:
 *
 * 1. Find a *remedy*. The run is repeated with one thing changed, or else with two. A change is a
 *    remedy only if the anomaly is then gone, so nothing that merely happened at the same time is
 *    blamed.
 * 2. Find the faults that are sufficient. The run is repeated with only some of its faults, and the
 *    anomaly must still happen. A remedy alone would mislead. If four crashes make a write fail,
 *    the return of any one node saves it, but no single crash explains the failure.
 */
import { ScenarioError } from "../../config/fields.ts";
import { ConfigError } from "../../dynamo/types/config.ts";
import { isInGroup, isRemoval, memberChangeOf } from "../../faults/fault_traits.ts";
import { CLIENTS, endOf, type Fault } from "../../faults/faults.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { operationsOf } from "../scenario/script.ts";
import type { Operation } from "../workload/history.ts";
import { AFTERMATH_US } from "./marks.ts";
import { differAt, type Timeline, TimelineError } from "./timeline.ts";

/**
 * The most replays for each of the two steps. A user waits for the answer, so their total events
 * are limited too, by `EVENTS_MAX`.
 */
const TRIES_MAX = 40;
const EVENTS_MAX = 1_000_000;
const EVENTS_AT_ONCE = 200;
/**
 * A cause is confirmed with one more replay for each of these numbers of extra reads, which change
 * the latencies: see `reshuffled`.
 */
const RESHUFFLES = [1, 2];
/**
 * The numbers of extra reads for an anomaly whose remedy removes no fault. Chance decides such a
 * race, so it takes more replays to rule out luck.
 */
const RACE_RESHUFFLES = [1, 2, 3, 4, 5, 6];

export interface Anomaly {
  /**
   * The time at which the anomaly began, in virtual µs. `to` is the time at which it was complete.
   */
  readonly from: number;
  readonly to: number;
  /** The nodes that are involved in the anomaly. */
  readonly nodes: readonly string[];
  /** Returns true if the anomaly does not happen in this other run. */
  readonly isGone: (other: Timeline) => boolean;
  /**
   * Returns true if the anomaly happens in this other run too. If something else goes wrong there,
   * both this and `isGone` return false.
   */
  readonly isThere: (other: Timeline) => boolean;
  /**
   * Returns true once the other run has come far enough for `isGone` and `isThere`. If absent, the
   * other run is executed to its end.
   */
  readonly canTell?: (other: Timeline) => boolean;
}

export interface Change {
  /** Describes the change, in words that complete "the run …". */
  readonly text: string;
  /**
   * The circumstances that the change undoes, each in words that complete "It happened because …".
   */
  readonly reasons: readonly string[];
  readonly apply: (scenario: Scenario) => Scenario;
}

/**
 * A possible remedy: a change of the scenario, or "faults", which means removing as few faults as
 * necessary.
 */
export type Guess = Change | "faults";

/**
 * Adjusts a changed scenario for clients that choose their nodes according to the faults, by
 * letting them choose again.
 */
export type Rerouting = (changed: Scenario) => Scenario;

interface Cause {
  readonly changes: readonly Change[];
  readonly faults: readonly Fault[];
  /**
   * The scenario with `changes` applied and `faults` removed. Its replay has confirmed that the
   * anomaly is gone.
   */
  readonly scenario: Scenario;
}

/**
 * The reason why replays could not confirm a cause: the anomaly depends on lucky timing, or the
 * budget of replays is used up.
 */
export type Doubt = "timing" | "budget";

/** Runs the replays that look for the cause of one anomaly. */
export class Experiments {
  private readonly triesMax: number;
  private triesLeft: number;
  /**
   * The scenarios that did not remove the anomaly, as JSON. They are remembered because different
   * guesses can lead to the same scenario.
   */
  private readonly refuted = new Set<string>();
  /**
   * The latest replay. The next replay may continue from it, because two runs that lack the same
   * early faults share more than either does with the original.
   */
  private lastRun: Timeline;
  readonly isTooLong: boolean;

  constructor(
    private readonly timeline: Timeline,
    private readonly reroute: Rerouting,
    private readonly anomaly: Anomaly,
  ) {
    this.triesMax = Math.min(TRIES_MAX, Math.floor(EVENTS_MAX / timeline.recorder.steps.length));
    this.triesLeft = this.triesMax;
    this.isTooLong = this.triesMax === 0;
    this.lastRun = timeline;
  }

  /**
   * Replays another scenario, and returns its timeline. Returns null if no tries are left or the
   * scenario is invalid, for example because a fault needs another that was removed.
   */
  run(scenario: Scenario): Timeline | null {
    if (this.triesLeft === 0) return null;
    this.triesLeft--;
    try {
      const { timeline, lastRun } = this;
      const parsed = parseScenario(this.reroute(scenario));
      const isCloser = differAt(lastRun.scenario, parsed) > differAt(timeline.scenario, parsed);
      const other = (isCloser ? lastRun : timeline).edited(parsed);
      while (!other.advance(EVENTS_AT_ONCE)) {
        if (this.anomaly.canTell?.(other)) break;
      }
      this.lastRun = other;
      return other;
    } catch (error) {
      const isRefused = error instanceof ScenarioError || error instanceof ConfigError ||
        error instanceof TimelineError;
      if (isRefused) return null;
      throw error;
    }
  }

  /**
   * Returns the first guess that a replay confirms, or else the first pair of guesses; null if
   * there is none. Pairs are needed because two causes can hide each other. Writes that overlap
   * during a partition miss each other without the partition, and also without the overlap.
   */
  causeAmong(guesses: readonly Guess[]): Cause | null {
    const pairs = guesses.flatMap((one, i) => guesses.slice(i + 1).map((other) => [one, other]));
    for (const tried of [...guesses.map((guess) => [guess]), ...pairs]) {
      const changes = tried.filter((guess) => guess !== "faults");
      const changed = changes.reduce((old, { apply }) => apply(old), this.timeline.scenario);
      const faults = tried.includes("faults") ? this.fewestFaults(changed) : [];
      const isFound = tried.includes("faults") ? faults.length > 0 : this.confirms(changed);
      if (isFound) {
        return { changes, faults, scenario: this.reroute(withoutFaults(changed, faults)) };
      }
    }
    return null;
  }

  /**
   * Returns the faults that are sufficient for the anomaly: those that the remedy removes, and as
   * few others as possible. Any fault may be among them, even on an uninvolved node, because a
   * coordinator does not ask a stand-in that it knows to be down.
   */
  enoughFaults({ faults: undone }: Cause): { faults: readonly Fault[]; doubt: Doubt | null } {
    const { scenario } = this.timeline;
    this.triesLeft = this.triesMax;
    const only = (others: readonly Fault[]): Scenario => ({
      ...scenario,
      faults: scenario.faults.filter((fault) => undone.includes(fault) || others.includes(fault)),
    });
    const areEnough = (others: readonly Fault[]) =>
      only(others).faults.length === scenario.faults.length || this.reproduces(only(others));
    // An unconfirmed cause names only faults that touch the anomaly's nodes, because any other is
    // most likely luck.
    const inDoubt = (others: readonly Fault[]) => ({
      faults:
        only(suspectsOf(scenario, this.anomaly).filter((each) => others.includes(each))).faults,
      doubt: this.triesLeft === 0 ? "budget" as const : "timing" as const,
    });
    let others: readonly Fault[] = [];
    if (!areEnough(others)) {
      others = begunFaults(scenario, this.anomaly).filter((fault) => !undone.includes(fault));
      if (!areEnough(others)) return inDoubt([]);
      others = fewest(others, areEnough);
    }
    const { faults } = only(others);
    if (faults.length === 0) return { faults, doubt: null };
    // At least one fault must touch the anomaly's nodes. A fault elsewhere matters only if those
    // nodes have to look for stand-ins.
    if (suspectsOf(only(others), this.anomaly).length === 0) return inDoubt([]);
    // To rule out luck, the run is replayed with other latencies. Each of the faults must still be
    // needed, and together they must still be sufficient.
    const atMs = Math.min(...faults.map((fault) => fault.atMs));
    const recursWithout = (some: readonly Fault[], reads: number) =>
      this.reproduces(reshuffled(withoutFaults(only(others), some), atMs, reads));
    const isLuck = (some: readonly Fault[]) =>
      (undone.length === 0 ? RACE_RESHUFFLES : [1]).some((reads) => recursWithout(some, reads));
    if (undone.length > 0 && isLuck(undone)) return inDoubt(others);
    const lucky = others.find((fault) => isLuck([fault]));
    const holds = lucky === undefined && RESHUFFLES.every((reads) => recursWithout([], reads));
    return holds ? { faults, doubt: null } : inDoubt(others.filter((fault) => fault !== lucky));
  }

  private reproduces(scenario: Scenario): boolean {
    const other = this.run(scenario);
    return other !== null && this.anomaly.isThere(other);
  }

  private confirms(scenario: Scenario): boolean {
    const text = JSON.stringify(scenario);
    if (this.refuted.has(text)) return false;
    const other = this.run(scenario);
    if (other !== null && this.anomaly.isGone(other)) return true;
    this.refuted.add(text);
    return false;
  }

  /**
   * Returns the fewest faults found whose removal makes the anomaly go away, in the scenario's
   * order. Returns none if no removal helps.
   */
  private fewestFaults(scenario: Scenario): readonly Fault[] {
    const suspects = suspectsOf(scenario, this.anomaly);
    const helps = (faults: readonly Fault[]) => this.confirms(withoutFaults(scenario, faults));
    // At most half of the remaining tries go to single faults. The rest are kept for a cause that
    // consists of several.
    const alone = suspects.slice(0, Math.floor(this.triesLeft / 2)).find((fault) => helps([fault]));
    if (alone !== undefined) return [alone];
    if (suspects.length === 0 || !helps(suspects)) return [];
    const cause = fewest(suspects, helps);
    return scenario.faults.filter((fault) => cause.includes(fault));
  }
}

/**
 * Returns a small subset of the faults that still passes the test. The full list must pass, and the
 * empty list must not. Faults are left out from the end of the list, in smaller and smaller groups.
 */
function fewest(
  faults: readonly Fault[],
  passes: (some: readonly Fault[]) => boolean,
): readonly Fault[] {
  let kept = faults;
  for (let size = Math.floor(faults.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let end = faults.length; end > 0; end -= size) {
      const group = faults.slice(Math.max(0, end - size), end);
      const rest = kept.filter((fault) => !group.includes(fault));
      if (rest.length > 0 && rest.length < kept.length && passes(rest)) kept = rest;
    }
  }
  return kept;
}

/**
 * Returns the same scenario with other latencies from `atMs` on. Every fault shifts the draws of
 * later latencies, so it can seem to cause a race that it has no part in. Another seed would also
 * move the tokens. So instead each node serves some extra reads of an unused key, whose messages
 * shift its draws.
 */
function reshuffled(scenario: Scenario, atMs: number, reads: number): Scenario {
  const { workload, nodes } = scenario;
  // The workload is always a script here, because the time machine converts every run that it
  // opens: see `editable`.
  if (workload.kind !== "script") return scenario;
  const atUs = Math.round(atMs * 1_000);
  const read = { atUs, client: 0, act: "get", key: "unused by clients", options: {} } as const;
  const extra = nodes.flatMap(({ id }) =>
    Array.from({ length: reads }, () => ({ ...read, node: id }))
  );
  return { ...scenario, workload: { ...workload, operations: [...workload.operations, ...extra] } };
}

/** Returns the faults that had begun by the end of the anomaly, the most suspect first. */
function begunFaults({ faults }: Scenario, { from, to }: Anomaly): readonly Fault[] {
  const weightOf = (fault: Fault) => {
    const isForGood = memberChangeOf(fault).goes !== undefined;
    const endedAt = isForGood ? Infinity : endOf(fault) * 1_000;
    // Recent faults are the most suspect. Among equally recent ones, a fault on a node comes first.
    const nodeBonus = "node" in fault ? 1 : 0;
    if (endedAt >= from) return 4 + nodeBonus;
    if (endedAt >= from - AFTERMATH_US) return 2 + nodeBonus;
    return nodeBonus;
  };
  return faults.filter((fault) => fault.atMs * 1_000 <= to)
    .toSorted((a, b) => weightOf(b) - weightOf(a) || b.atMs - a.atMs);
}

/**
 * Returns the faults that had begun and that touch the anomaly's nodes, the most suspect first.
 * Removing any other fault could seem to be a remedy by luck, because the run then draws other
 * latencies.
 */
function suspectsOf(scenario: Scenario, anomaly: Anomaly): readonly Fault[] {
  const begun = begunFaults(scenario, anomaly);
  // Removed nodes are included, because they may have been owners although no request asked them.
  const gone = begun.filter(isRemoval).map(({ node }) => node);
  return begun.filter((fault) => touches(fault, [...anomaly.nodes, ...gone]));
}

function touches(fault: Fault, nodes: readonly string[]): boolean {
  if (isInGroup(fault, "membership")) return true;
  if ("node" in fault) return nodes.includes(fault.node);
  const ends = fault.kind === "partition" ? [fault.groups.flat()] : [fault.from, fault.to];
  return ends.every((ids) => ids?.some((id) => id === CLIENTS || nodes.includes(id)) ?? true);
}

function withoutFaults(scenario: Scenario, faults: readonly Fault[]): Scenario {
  return { ...scenario, faults: scenario.faults.filter((fault) => !faults.includes(fault)) };
}

/** Returns the get of an update if given its put. Returns any other operation unchanged. */
export function firstHalfOf(operation: Operation, { operations }: Timeline): Operation {
  const { act, kind, client, key, startedAt } = operation;
  if (act !== "update" || kind !== "put") return operation;
  return operations.find((each) =>
    each.act === act && each.kind === "get" && each.client === client && each.key === key &&
    each.endedAt === startedAt
  ) ?? operation;
}

/**
 * Returns the operation's index in the scenario's script, or -1 if no script lists it. The put of
 * an update has the index of its get.
 */
export function placeOf(operation: Operation, timeline: Timeline): number {
  const { startedAt, client, key, act } = firstHalfOf(operation, timeline);
  return operationsOf(timeline.scenario).findIndex((each) =>
    each.atUs === startedAt && each.client === client && each.key === key && each.act === act
  );
}

/** Finds the same operation in another run, where its id and its time may differ. */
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
