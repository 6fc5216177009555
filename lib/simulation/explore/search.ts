/**
 * Explores the orders of events in a small cluster that runs the real protocol core, as Stateright
 * and TLC do with models.
 *
 * The search is bounded by deviations from a default order (delay-bounded scheduling, Emmi, Qadeer
 * and Rakamarić, POPL 2011): first the run without any, then all runs with one, with two, and so
 * on. Most protocol faults need few. An event that takes long is one deviation, however long it
 * takes.
 *
 * A run ends where it reaches a state that was explored before (`world_print.ts`). Events at
 * different nodes commute, so a late event may arrive only right after another event at its node:
 * anywhere else would give the same state (sleep sets, Godefroid 1996).
 */
import { US_PER_MS } from "../../faults/link_rules.ts";
import { blindDeletes } from "../checkers/blind_deletes.ts";
import { distinctCopies } from "../checkers/distinct_copies.ts";
import { durableBeforeTold } from "../checkers/durable_before_told.ts";
import { exactSiblings } from "../checkers/exact_siblings.ts";
import { fencesHold } from "../checkers/fences_hold.ts";
import { honestReplies } from "../checkers/honest_replies.ts";
import type { Checker, Violation } from "../checkers/mod.ts";
import { oneOwnerList } from "../checkers/one_owner_list.ts";
import { quorumReads } from "../checkers/quorum_reads.ts";
import { uniqueDots } from "../checkers/unique_dots.ts";
import { Run } from "../run.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { type Deviation, isCallOrReply } from "../world/event_order.ts";
import type { FaultHook } from "../world/fault_hook.ts";
import type { Simulation } from "../world/simulation.ts";
import { isAct, type Task } from "../world/tasks.ts";
import type { Scope } from "./scope.ts";
import { WorldPrint } from "./world_print.ts";

/** The checkers that can run before a run is done, because they need no end state. */
const EARLY_CHECKERS: readonly Checker[] = [
  honestReplies,
  quorumReads,
  uniqueDots,
  exactSiblings,
  durableBeforeTold,
  distinctCopies,
  fencesHold,
  blindDeletes,
  oneOwnerList,
];

/** The most random draws of one step for which the search tries another value. */
const DRAWS_MAX = 4;

/** A run that takes more steps than this is assumed never to end. */
const STEPS_MAX = 100_000;

interface Finding {
  readonly violation: Violation;
  /** A scenario that replays the run in which the violation was found. */
  readonly scenario: Scenario;
}

export interface Progress {
  /** The number of states visited, including repeated visits. */
  readonly states: number;
  readonly distinct: number;
  readonly runs: number;
  /** The number of events in the longest run. */
  readonly depth: number;
  /**
   * All runs with at most this many deviations have been explored. It is -1 until the run without
   * deviations has been.
   */
  readonly completed: number;
}

/** One run that the search is following, with the deviations that led to it. */
interface Path {
  run: Run;
  readonly print: WorldPrint;
  readonly deviations: readonly Deviation[];
  /** The number of further deviations that this run may have. */
  readonly left: number;
  /**
   * The index of the node at which the last event happened. Null if there was no event yet, or it
   * may have changed several nodes.
   */
  last: number | null;
  steps: number;
  /** The fingerprint of the run's state after the last event; null before the first event. */
  hash: number | null;
}

export class Search {
  finding: Finding | null = null;
  private states = 0;
  private runs = 0;
  private depth = 0;
  private completed = -1;
  /**
   * Maps each explored state's fingerprint to the most deviations that were still allowed when it
   * was explored.
   */
  private readonly explored = new Map<number, number>();
  private readonly scenario: Scenario;

  constructor(private readonly scope: Scope, private readonly createHook?: () => FaultHook) {
    this.scenario = parseScenario({ name: scope.name, ...scope.scenario, order: [] });
  }

  get progress(): Progress {
    const { states, runs, depth, completed } = this;
    return { states, distinct: this.explored.size, runs, depth, completed };
  }

  /**
   * Explores all runs with up to `deviationsMax` deviations, the fewest first, and stops at a
   * violation. Yields after every state, so that the caller can stop the search.
   */
  *explore(deviationsMax: number): Generator<void, void> {
    while (this.completed < deviationsMax) {
      const hook = this.createHook?.();
      const run = Run.start(this.scenario, {
        json: false,
        ...(hook === undefined ? {} : { hook }),
      });
      const left = this.completed + 1;
      yield* this.follow({
        run,
        print: new WorldPrint(),
        deviations: [],
        left,
        last: null,
        steps: 0,
        hash: null,
      });
      if (this.finding !== null) return;
      this.completed++;
    }
  }

  private *follow(path: Path): Generator<void, void> {
    this.runs++;
    while (!this.isOver(path)) {
      const { simulation, driver } = path.run;
      const mayDeviate = driver.phase === "safety" &&
        simulation.now >= this.scope.fromMs * US_PER_MS;
      if (mayDeviate) yield* this.branch(path);
      if (this.finding !== null) return;
      const task = simulation.ordered?.queue.next;
      const ended = endedIn(path.run);
      if (mayDeviate && path.left > 0 && this.mayDraw(task)) yield* this.stepWithDraws(path);
      else path.run.step();
      if (this.finding !== null) return;
      path.steps++;
      this.states++;
      this.depth = Math.max(this.depth, path.steps);
      path.last = path.run.driver.phase === "safety" ? nodeOf(task) : null;
      if (this.hasViolation(path, ended) || this.wasExplored(path)) return;
      yield;
    }
  }

  /**
   * True if the task's step may draw random numbers that the scope wants varied. Trying other
   * numbers means repeating the step.
   */
  private mayDraw(task: Task | undefined): boolean {
    return this.scope.draws === true &&
      (task?.kind === "timer" || (task?.kind === "delivery" && task.event.kind === "client"));
  }

  /** Takes the next step, and explores what happens if it draws another random number. */
  private *stepWithDraws(path: Path): Generator<void, void> {
    const before = path.run;
    const after = before.fork();
    after.step();
    path.run = after;
    const { order, queue } = orderedOf(before.simulation);
    const { drawn } = order.dice;
    if (drawn === 0 || queue.next === undefined) return;
    const next = order.nameOf(before.simulation, queue.next);
    for (let index = 0; index < Math.min(drawn, DRAWS_MAX); index++) {
      const deviation: Deviation = { next, do: "draw", index, by: 1 };
      yield* this.follow(this.deviate({ ...path, run: before }, deviation));
      if (this.finding !== null) return;
    }
  }

  private isOver({ run, steps }: Path): boolean {
    if (steps > STEPS_MAX) throw new Error(`'${this.scope.name}' has a run without an end`);
    return run.isDone || (this.scope.heals !== true && run.driver.phase !== "safety");
  }

  private hasViolation(path: Path, endedBefore: number): boolean {
    const { run } = path;
    const { record } = run.driver;
    const mayHaveViolation = endedIn(run) !== endedBefore || record.sentBeforeDurable.length > 0 ||
      record.servedBehindFence.length > 0 || record.clashes.length > 0 || run.isDone;
    if (!mayHaveViolation) return false;
    const [violation] = run.isDone ? run.result().violations : run.findingsSoFar(EARLY_CHECKERS);
    if (violation === undefined) return false;
    this.finding = { violation, scenario: { ...this.scenario, order: path.deviations } };
    return true;
  }

  private wasExplored(path: Path): boolean {
    const { run, print, last, left } = path;
    const hash = print.hashOf(run, last);
    // An event that changes nothing, such as the timer of a finished request, does not count as
    // reaching an explored state.
    if (hash === path.hash) return false;
    path.hash = hash;
    const leftWhenExplored = this.explored.get(hash);
    if (leftWhenExplored !== undefined && leftWhenExplored >= left) return true;
    this.explored.set(hash, left);
    return false;
  }

  /** Explores every run that deviates from this path before its next event. */
  private *branch(path: Path): Generator<void, void> {
    const { run: { simulation }, last } = path;
    const { order, queue } = orderedOf(simulation);
    const { next } = queue;
    if (next === undefined) return;
    for (const late of queue.delayed) {
      if (last !== null && nodeOf(late) !== last) continue;
      const until = order.nameOf(simulation, next);
      const child = this.fork(path, path.left, order.arrivingBefore(path.deviations, late, until));
      const ordered = orderedOf(child.run.simulation);
      ordered.order.releaseNow(ordered.queue, late);
      yield* this.follow(child);
      if (this.finding !== null) return;
    }
    if (path.left === 0) return;
    for (const deviation of this.deviations(path, next)) {
      yield* this.follow(this.deviate(path, deviation));
      if (this.finding !== null) return;
    }
  }

  private deviate(path: Path, deviation: Deviation): Path {
    const child = this.fork(path, path.left - 1, [...path.deviations, deviation]);
    const { simulation } = child.run;
    const { order, queue } = orderedOf(simulation);
    order.apply(simulation, queue, deviation);
    // No delayed event may be released right after a deviation, because an event that arrived at
    // once would not be delayed.
    child.last = NO_NODE;
    // A fault may change any node, so all nodes' fingerprints must be computed again.
    return deviation.do === "fault" ? { ...child, last: null, print: new WorldPrint() } : child;
  }

  private fork(path: Path, left: number, deviations: readonly Deviation[]): Path {
    return {
      ...path,
      run: path.run.fork(),
      print: path.print.clone(),
      left,
      deviations,
      hash: null,
    };
  }

  /** Returns the deviations that may happen instead of the next event. */
  private deviations({ run }: Path, task: Task): Deviation[] {
    const { simulation } = run;
    const { order, queue } = orderedOf(simulation);
    const next = order.nameOf(simulation, task);
    const deviations: Deviation[] = [];
    // Losing a message is tried only in scopes that heal. In the others, a message that stays
    // delayed is as good as lost.
    if (task.kind === "disk" || isCallOrReply(task)) deviations.push({ next, do: "delay" });
    if (this.scope.heals === true && isCallOrReply(task)) deviations.push({ next, do: "lose" });
    if (this.scope.duplicates === true && isCallOrReply(task)) {
      deviations.push({ next, do: "duplicate" });
    }
    const plan = queue.plans.find(({ task }) => isAct(task));
    if (plan !== undefined && plan.task !== task) {
      deviations.push({ next, do: "begin", event: order.nameOf(simulation, plan.task) });
    }
    for (const fault of this.scope.faults) deviations.push({ next, do: "fault", fault });
    return deviations;
  }
}

function orderedOf({ ordered }: Simulation): NonNullable<Simulation["ordered"]> {
  if (ordered === null) throw new Error("Only ordered runs can be explored");
  return ordered;
}

function endedIn({ driver: { history } }: Run): number {
  return history.operations.reduce((sum, { outcome }) => outcome === "pending" ? sum : sum + 1, 0);
}

/** Takes the place of a node's index for an event that changes no node. */
const NO_NODE = -1;

/**
 * Returns the index of the only node that the task changes, `NO_NODE` if it changes none, or null
 * if it may change several.
 */
function nodeOf(task: Task | undefined): number | null {
  if (task?.kind === "answer" || task?.kind === "wake" || task?.kind === "request") return NO_NODE;
  if (task === undefined || !("node" in task)) return null;
  return "route" in task && task.route?.kind === "order" ? null : task.node;
}
