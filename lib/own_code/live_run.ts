/**
 * A run whose script a program writes while it goes on. Each act of the program takes a microsecond of
 * its own and is added to the scenario, so the scenario repeats the run without the program.
 */
import { EventQueue } from "../dynamo/util/event_queue.ts";
import { type Fault, FAULTS_MAX, readFault } from "../simulation/faults/faults.ts";
import { US_PER_MS, usOf } from "../simulation/faults/link_rules.ts";
import { Run, type RunResult } from "../simulation/run.ts";
import { Fields } from "../simulation/scenario/fields.ts";
import type { Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { readScripted, type ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import type { Simulation } from "../simulation/world/simulation.ts";
import type { ClientOutcome } from "../simulation/world/tasks.ts";

type Ended = (operation: Operation, outcome: ClientOutcome | null) => void;
type Untimed<T> = T extends unknown ? Omit<T, "atMs" | "atUs"> : never;

export class LiveRun {
  /** Complete after {@link finish}. */
  readonly scenario: Scenario;
  readonly run: Run;
  readonly world: Simulation;
  /** Is told the number and the time of each request, before it is sent. */
  beforeRequest: (index: number, atUs: number) => void = () => {};
  /** The requests and timers so far. */
  waits = 0;
  /** For each fault that was ended early, the one that the scenario has in its place. */
  readonly shortened = new Map<Fault, Fault>();
  private readonly ids: readonly string[];
  private readonly faults: Fault[];
  private readonly operations: ScriptedOperation[] = [];
  /** By their start. */
  private readonly requests = new Map<number, Ended>();
  /** The program's timers stay out of the simulation, where a replay would lack them. */
  private readonly timers = new EventQueue<() => void>();
  private readonly uncancelled = new Set<() => void>();
  /** Those of them that only limit a client's wait for the program's own promise. */
  private readonly limits = new Set<() => void>();
  private clients = 0;
  private isOver = false;

  constructor(given: Scenario) {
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
      if (!this.isOver) this.at(this.world.now, () => ended?.(operation, outcome));
    };
  }

  /** The program waits for nothing in the simulation, though a client's limit may end its wait. */
  get isIdle(): boolean {
    return this.requests.size + this.uncancelled.size === this.limits.size;
  }

  get hasLimits(): boolean {
    return this.limits.size > 0;
  }

  /** The earliest time at which the program can be woken, µs. */
  get nextWakeUs(): number {
    return this.requests.size > 0 ? this.world.now : this.timers.nextAt ?? Infinity;
  }

  /** Lets time pass until one timer or answer is due, and hands it over. False if it was cancelled. */
  wakeNext(): boolean {
    this.runThrough(() => this.timers.nextAt ?? Infinity);
    const act = this.timers.pop() as () => void;
    this.limits.delete(act);
    const isOpen = this.uncancelled.delete(act);
    if (isOpen) act();
    return isOpen;
  }

  /** Returns what cancels the timer. */
  after(ms: number, act: () => void, isLimit = false): () => void {
    this.requireRunning();
    this.waits++;
    return this.at(this.world.now + Math.max(0, usOf(ms)), act, isLimit);
  }

  newClient(): number {
    return this.clients++;
  }

  /** Throws `ScenarioError` if no node would take the request. */
  request(given: Untimed<ScriptedOperation>, ended: Ended): void {
    this.requireRunning();
    const atUs = this.world.now + 1;
    const fields = new Fields("", { atUs, ...given });
    const operation = readScripted(fields, this.ids, this.scenario.config, this.clients);
    this.beforeRequest(this.operations.length, atUs);
    this.waits++;
    this.requests.set(atUs, ended);
    this.world.scheduleRequest(atUs, this.operations.push(operation) - 1);
    this.runThrough(() => atUs);
  }

  /** Adds a fault that begins later. */
  schedule(given: Fault): Fault {
    this.requireRunning();
    if (this.faults.length >= FAULTS_MAX) {
      throw new RangeError(`A run can have at most ${FAULTS_MAX} faults`);
    }
    const fault = readFault(new Fields(given.kind, given), this.ids);
    this.world.scheduleFault(fault, this.faults.push(fault) - 1);
    return fault;
  }

  begin(given: Untimed<Fault>): Fault {
    const atUs = this.world.now + 1;
    const fault = this.schedule({ ...given, atMs: atUs / US_PER_MS });
    this.runThrough(() => atUs);
    return fault;
  }

  /** Takes back those of the faults that have not begun, and returns them. */
  cancel(faults: readonly Fault[]): Fault[] {
    const { world } = this;
    const cancelled = faults.filter(({ atMs }) => usOf(atMs) > world.now);
    for (const fault of cancelled) this.faults.splice(this.faults.indexOf(fault), 1);
    world.dropActs();
    world.scheduleActs({ faults: this.faults }, world.now);
    return cancelled;
  }

  /** Ends the active faults that `isMeant`, and shortens them in the scenario. Returns their number. */
  end(isMeant: (fault: Fault) => boolean): number {
    this.requireRunning();
    const { world } = this;
    const atUs = this.freeMoment();
    // The course of `priorities` is drawn from its duration, so a shorter one would not repeat it.
    const ending = [...world.faults.active].filter(([, fault]) =>
      ("forMs" in fault || "downMs" in fault) && fault.kind !== "priorities" && isMeant(fault)
    );
    world.now = atUs;
    for (const [act, fault] of ending) {
      const lastedMs = (atUs - usOf(fault.atMs)) / US_PER_MS;
      const field = "forMs" in fault ? "forMs" : "downMs";
      const shorter = this.faults[this.faults.indexOf(fault)] = { ...fault, [field]: lastedMs };
      this.shortened.set(fault, shorter);
      world.faults.lift(world, act);
    }
    this.runThrough(() => atUs);
    return ending.length;
  }

  /** Heals the cluster, lets it converge, and checks the run. The program is not woken again. */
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
      // One client more, for requests by hand in the time machine.
      workload: { ...scenario.workload, clients: this.clients + 1 },
    });
    return run.finish();
  }

  private at(atUs: number, act: () => void, isLimit = false): () => void {
    const timer = () => act();
    this.uncancelled.add(timer);
    if (isLimit) this.limits.add(timer);
    this.timers.push(atUs, timer);
    return () => {
      this.uncancelled.delete(timer);
      this.limits.delete(timer);
    };
  }

  /** A replay ends a fault among the other tasks of its moment. Without any, the order is the same. */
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

  private requireRunning(): void {
    if (!this.isOver) return;
    throw new Error(
      "The simulation is over: use its cluster and clients only inside your function",
    );
  }
}
