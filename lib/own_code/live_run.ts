/**
 * A simulated run that the user's program drives while it goes on.
 *
 * Each request or fault of the program gets a microsecond of its own, and is appended to the run's
 * scenario. The finished scenario therefore replays the run without the program.
 */
import { routerOf } from "../client/ambient.ts";
import { Fields } from "../config/fields.ts";
import { EventQueue } from "../dynamo/util/event_queue.ts";
import { type Fault, FAULTS_MAX } from "../faults/faults.ts";
import { readFault } from "../faults/read_fault.ts";
import { US_PER_MS, usOf } from "../faults/link_rules.ts";
import { Run, type RunResult } from "../simulation/run.ts";
import type { Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { readScripted, type ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import type { Simulation } from "../simulation/world/simulation.ts";
import type { ClientOutcome } from "../simulation/world/tasks.ts";
import type { Warnings } from "./warnings.ts";

type OnEnded = (operation: Operation, outcome: ClientOutcome | null) => void;
export type Untimed<T> = T extends unknown ? Omit<T, "atMs" | "atUs"> : never;

/** A handle to a pending request or timer of the program. */
export interface Wait {
  readonly cancel: () => void;
  /**
   * Sets whether the run stays alive for this wait after the user's function has returned, like
   * `ref` and `unref` of a Node.js timer. A new wait keeps the run alive.
   */
  readonly keepAlive: (isKept: boolean) => void;
}

const NEVER: Wait = { cancel: () => {}, keepAlive: () => {} };

export class LiveRun {
  /** The scenario that replays this run. It is complete only after {@link finish}. */
  readonly scenario: Scenario;
  readonly run: Run;
  readonly world: Simulation;
  beforeRequest: (request: ScriptedOperation) => void = () => {};
  /** True once the run has finished. Later calls of the program do nothing and never settle. */
  isOver = false;
  /** The number of requests and timers that the program has started so far. */
  waits = 0;
  /** Maps each fault that was ended early to a copy with the duration that it really had. */
  readonly shortened = new Map<Fault, Fault>();
  /** The number of unfinished calls of `Process.run`. They keep the run alive. */
  openCalls = 0;
  /** The ids of all machines: the founding nodes, then the spares. */
  readonly ids: readonly string[];
  private readonly faults: Fault[];
  private readonly operations: ScriptedOperation[] = [];
  /** The callbacks of the requests in flight, by each request's start time in µs. */
  private readonly requests = new Map<number, OnEnded>();
  /** The program's timers. They have their own queue, because a replay runs without them. */
  private readonly timers = new EventQueue<() => void>();
  private readonly pendingTimers = new Set<() => void>();
  /** The pending timers that are only a client's deadline for a promise of the program. */
  private readonly deadlines = new Set<() => void>();
  /** The pending timers and requests that do not keep the run alive. */
  private readonly unreferenced = new Set<OnEnded>();
  private clients = 0;

  constructor(given: Scenario, readonly warnings: Warnings) {
    const { valueBytes, graceMs } = given.workload;
    const { operations } = this;
    this.faults = [...given.faults];
    this.ids = [...given.nodes, ...given.spares].map(({ id }) => id);
    const workload = { kind: "script", clients: 1, valueBytes, graceMs, operations } as const;
    this.scenario = { ...given, workload, faults: this.faults, endWhenIdle: false };
    this.run = Run.start(this.scenario, { json: false });
    this.world = this.run.simulation;
    this.run.driver.onEnd = (operation, outcome) => {
      const ended = this.requests.get(operation.startedAt);
      this.requests.delete(operation.startedAt);
      if (this.isOver || ended === undefined) return;
      const wakeUp = this.at(this.world.now, () => ended(operation, outcome));
      const wasUnreferenced = this.unreferenced.delete(ended);
      wakeUp.keepAlive(!wasUnreferenced);
    };
  }

  /** True if the program has no request in flight, and no pending timer but clients' deadlines. */
  get isIdle(): boolean {
    return this.requests.size + this.pendingTimers.size === this.deadlines.size;
  }

  /** The number of requests, timers and `Process.run` calls that keep the run alive. */
  get openWaits(): number {
    return this.requests.size + this.pendingTimers.size - this.unreferenced.size + this.openCalls;
  }

  get hasDeadlines(): boolean {
    return this.deadlines.size > 0;
  }

  /** The earliest virtual time at which an answer or a timer can wake the program, in µs. */
  get nextWakeUs(): number {
    return this.requests.size > 0 ? this.world.now : this.nextTimerUs;
  }

  get nextTimerUs(): number {
    return this.timers.nextAt ?? Infinity;
  }

  /** Runs the simulation until a timer or an answer is due. Returns true if any time passed. */
  passTime(): boolean {
    const { now } = this.world;
    this.runThrough(() => this.nextTimerUs);
    return this.world.now > now;
  }

  /** Calls the program's next due timer or answer callback. Returns false if it was cancelled. */
  wakeNext(): boolean {
    const callback = this.timers.pop() as () => void;
    this.deadlines.delete(callback);
    this.unreferenced.delete(callback);
    const isOpen = this.pendingTimers.delete(callback);
    if (isOpen) callback();
    return isOpen;
  }

  after(ms: number, callback: () => void, isDeadline = false): Wait {
    if (this.isTooLate()) return NEVER;
    this.waits++;
    return this.at(this.world.now + Math.max(0, usOf(ms)), callback, isDeadline);
  }

  newClient(): number {
    return this.clients++;
  }

  /** Sends a request in the next microsecond. Throws `ScenarioError` if the request is invalid. */
  request(given: Untimed<ScriptedOperation>, ended: OnEnded): Wait {
    if (this.isTooLate()) return NEVER;
    const atUs = this.world.now + 1;
    const fields = new Fields("", { atUs, ...given });
    const operation = readScripted(fields, this.ids, this.scenario.config, this.clients);
    this.beforeRequest(operation);
    this.waits++;
    this.requests.set(atUs, ended);
    this.operations.push(operation);
    this.world.scheduleRequest(atUs, this.operations.length - 1);
    this.runThrough(() => atUs);
    return {
      ...NEVER,
      keepAlive: (isKept) => this.keepAlive(ended, isKept, this.requests.has(atUs)),
    };
  }

  /** Adds a fault to the scenario, and schedules it to begin at its `atMs`. */
  schedule(given: Fault): Fault {
    if (this.faults.length >= FAULTS_MAX) {
      throw new RangeError(`A run can have at most ${FAULTS_MAX} faults`);
    }
    const fault = readFault(new Fields(given.kind, given), this.ids);
    this.faults.push(fault);
    this.world.scheduleFault(fault, this.faults.length - 1);
    return fault;
  }

  begin(given: Untimed<Fault>): Fault {
    if (this.isTooLate()) return { ...given, atMs: 0 };
    const atUs = this.world.now + 1;
    const fault = this.schedule({ ...given, atMs: atUs / US_PER_MS });
    this.runThrough(() => atUs);
    return fault;
  }

  /** Cancels each of the given faults that has not begun yet, and returns the cancelled faults. */
  cancel(faults: readonly Fault[]): Fault[] {
    const { world } = this;
    const cancelled = faults.filter(({ atMs }) => usOf(atMs) > world.now);
    for (const fault of cancelled) this.faults.splice(this.faults.indexOf(fault), 1);
    world.dropActs();
    world.scheduleActs({ faults: this.faults }, world.now);
    return cancelled;
  }

  /**
   * Ends the active faults that `matches` selects, and records their shorter durations in the
   * scenario. Returns how many faults were ended.
   */
  end(matches: (fault: Fault) => boolean): number {
    if (this.isTooLate()) return 0;
    const { world } = this;
    const atUs = this.freeMoment();
    // A `priorities` fault is never ended early. Its random course depends on its duration, so a
    // shortened copy would replay differently.
    const ending = [...world.faults.active].filter(([, fault]) =>
      ("forMs" in fault || "downMs" in fault) && fault.kind !== "priorities" && matches(fault)
    );
    world.now = atUs;
    for (const [act, fault] of ending) {
      this.shortened.set(fault, this.shorten(fault, atUs));
      world.faults.lift(world, act);
    }
    this.runThrough(() => atUs);
    return ending.length;
  }

  /**
   * Ends a fault at `atUs`, the time of a request, without using up a microsecond of its own.
   * Returns the fault as the scenario then records it. Returns null, and ends nothing, if other
   * tasks are due by that time, because a replay might run them in a different order.
   */
  endAt(atUs: number, fault: Fault): Fault | null {
    const { world } = this;
    const [act] = [...world.faults.active].find(([, each]) => each === fault) ?? [];
    if (act === undefined) return fault;
    if ((world.nextAt ?? Infinity) <= atUs) return null;
    world.schedule(atUs, { kind: "lift", act });
    return this.shorten(fault, atUs);
  }

  /** Heals the cluster, lets it converge, and checks the run. The program is never woken again. */
  finish(): RunResult {
    const { run, world, scenario } = this;
    if (!run.isDone) {
      this.cancel(this.faults);
      this.end(() => true);
      run.driver.endSafetyAt(world, this.freeMoment());
    }
    this.isOver = true;
    const text = JSON.stringify(this.faults);
    Object.assign(scenario, {
      durationMs: (world.nextAt ?? world.now) / US_PER_MS,
      spares: scenario.spares.filter(({ id }) =>
        text.includes(`"${id}"`) || this.operations.some(({ node }) => node === id)
      ),
      // The extra client is for requests that the user sends by hand in the time machine.
      workload: { ...scenario.workload, clients: this.clients + 1 },
    });
    return run.finish();
  }

  private shorten(fault: Fault, endUs: number): Fault {
    const lastedMs = (endUs - usOf(fault.atMs)) / US_PER_MS;
    const field = "forMs" in fault ? "forMs" : "downMs";
    const shorter: Fault = { ...fault, [field]: lastedMs };
    this.faults[this.faults.indexOf(fault)] = shorter;
    return shorter;
  }

  private at(atUs: number, callback: () => void, isDeadline = false): Wait {
    const timer = () => callback();
    this.pendingTimers.add(timer);
    if (isDeadline) this.deadlines.add(timer);
    this.timers.push(atUs, timer);
    return {
      cancel: () => {
        for (const set of [this.pendingTimers, this.deadlines, this.unreferenced]) {
          set.delete(timer);
        }
      },
      keepAlive: (isKept) => this.keepAlive(timer, isKept, this.pendingTimers.has(timer)),
    };
  }

  private keepAlive(wait: OnEnded, isKept: boolean, isOpen: boolean): void {
    if (isKept || !isOpen) this.unreferenced.delete(wait);
    else this.unreferenced.add(wait);
  }

  /**
   * Advances to a microsecond in which no other task is due, and returns it. A fault that ends
   * there ends at the same point in a replay, which could otherwise order the tasks differently.
   */
  private freeMoment(): number {
    while (this.world.nextAt !== undefined && this.world.nextAt <= this.world.now + 1) this.step();
    return this.world.now + 1;
  }

  private runThrough(lastUs: () => number): void {
    const { world } = this;
    while (world.nextAt !== undefined && world.nextAt <= lastUs()) this.step();
    world.now = Math.max(world.now, lastUs());
  }

  private step(): void {
    this.run.step();
    if (!this.run.isDone) return;
    throw new Error(`The simulated store has failed: ${this.run.findingsSoFar([])[0]?.message}`);
  }

  private isTooLate(): boolean {
    if (!this.isOver) return false;
    this.warnings.add(
      "late-call",
      `Seed ${this.scenario.seed} has used its cluster after the simulation was over, and that call ` +
        "never settles. Look for a missing await, real I/O, or a real timer" +
        (routerOf() === undefined ? ', which import "dynamo-simulator/globals" makes virtual' : ""),
    );
    return true;
  }
}
