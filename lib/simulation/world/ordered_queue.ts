/**
 * The event queue of an *ordered run*, in which only the order of events matters, and not how long
 * they take.
 *
 * Messages and disk accesses come first, in the order in which they began. Time stands still
 * meanwhile. When none is left, time moves on to the next timer, request or fault. So there are few
 * different moments, and two runs that differ only in the order of independent events end in the
 * same state. `explore/` searches such runs, and `event_order.ts` repeats one.
 */
import { isInFlight, type Task } from "./tasks.ts";
import { copyFields } from "../../copy_fields.ts";

interface Planned {
  readonly at: number;
  /**
   * Breaks ties between tasks that are planned for the same moment: the lower number comes first.
   */
  readonly order: number;
  readonly task: Task;
}

/**
 * The `order` of every task that the scenario does not list. Such tasks come last in their moment.
 */
const AS_PLANNED = Infinity;

/**
 * The step by which time moves, in µs. Rounding to whole milliseconds keeps the number of earlier
 * events from showing in the time.
 */
const MOMENT_US = 1_000;

export class OrderedQueue {
  /**
   * The time that the nodes' clocks show, in µs. It stands still while messages and disk accesses
   * are in progress.
   */
  moment = 0;
  /**
   * The time of the last event in the history. Each event is recorded at least 1 µs after the one
   * before, even within a moment.
   */
  private lastAt = 0;
  private inFlight: Task[] = [];
  /**
   * The tasks that are planned for a certain time, other than timers, in the order in which they
   * will happen.
   */
  private planned: Planned[] = [];
  /** Each node's only timer, indexed by node. */
  private timers: (Planned | undefined)[] = [];
  /** The messages and disk accesses that a deviation has delayed. */
  private late: Task[] = [];

  get size(): number {
    return this.inFlight.length + this.planned.length + this.late.length;
  }

  /**
   * True if no message or disk access is in progress, apart from delayed ones, so that time moves
   * on next.
   */
  get isQuiet(): boolean {
    return this.inFlight.length === 0;
  }

  get nextAt(): number | undefined {
    const at = this.inFlight.length > 0 ? this.moment : this.earliest()?.at;
    return at === undefined ? undefined : Math.max(at, this.lastAt + 1);
  }

  /** The task that happens next; undefined if there is none. */
  get next(): Task | undefined {
    return this.inFlight[0] ?? this.earliest()?.task;
  }

  /** The messages and disk accesses in progress, in the order in which they will arrive. */
  get inProgress(): readonly Task[] {
    return this.inFlight;
  }

  get delayed(): readonly Task[] {
    return this.late;
  }

  /** The tasks that are planned for a certain time, without the nodes' timers. */
  get plans(): readonly Planned[] {
    return this.planned;
  }

  push(at: number, task: Task): void {
    if (isInFlight(task)) this.inFlight.push(task);
    else if (task.kind === "timer") {
      this.timers[task.node] = { at: this.momentFor(at), order: AS_PLANNED, task };
    } else this.pushEarly(at, AS_PLANNED, task);
  }

  /**
   * Plans a task that comes before the timers and unlisted tasks of its moment, such as a fault of
   * the scenario. `order` ranks such tasks.
   */
  pushEarly(at: number, order: number, task: Task): void {
    const plan = { at: this.momentFor(at), order, task };
    const index = this.planned.findIndex((other) =>
      other.at > plan.at || (other.at === plan.at && other.order > order)
    );
    this.planned.splice(index < 0 ? this.planned.length : index, 0, plan);
  }

  private momentFor(at: number): number {
    return Math.max(this.moment, Math.ceil(at / MOMENT_US) * MOMENT_US);
  }

  /** Drops the planned tasks for which `isNeeded` is false. */
  keep(isNeeded: (task: Task) => boolean): void {
    this.planned = this.planned.filter(({ task }) => isNeeded(task));
  }

  pop(): Task | undefined {
    const { nextAt } = this;
    if (nextAt === undefined) return undefined;
    this.lastAt = nextAt;
    const inFlight = this.inFlight.shift();
    if (inFlight !== undefined) return inFlight;
    const { at, task } = this.earliest() as Planned;
    this.moment = Math.max(this.moment, at);
    if (task.kind === "timer") this.timers[task.node] = undefined;
    else this.planned.shift();
    return task;
  }

  waiting(): Task[] {
    const timers = this.timers.flatMap((timer) => timer?.task ?? []);
    return [...this.inFlight, ...this.late, ...timers, ...this.planned.map(({ task }) => task)];
  }

  clone(): OrderedQueue {
    return copyFields<OrderedQueue>(this, new OrderedQueue());
  }

  // Deviations from the default order -------------------------------------------------------------

  /** Delays the next message or disk access until it is released, and returns it. */
  delay(): Task {
    const task = this.inFlight.shift();
    if (task === undefined) throw new Error("Only a message or a disk access can be delayed");
    this.late.push(task);
    return task;
  }

  /** Releases a delayed task, so that it happens next. */
  release(task: Task): void {
    this.late.splice(this.late.indexOf(task), 1);
    this.inFlight.unshift(task);
  }

  /** Makes a planned task happen next, ahead of its time. */
  bringForward(task: Task): void {
    this.planned = this.planned.filter((plan) => plan.task !== task);
    this.inFlight.unshift(task);
  }

  /** Replaces the next message or disk access by `task`, or drops it if `task` is null. */
  replaceNext(task: Task | null): void {
    this.inFlight.splice(0, 1, ...(task === null ? [] : [task]));
  }

  /**
   * Returns the task that happens first when time moves on. Within one moment, the scenario's
   * faults and requests come first, then the nodes' timers by node index, then the rest.
   */
  private earliest(): Planned | undefined {
    let first: Planned | undefined;
    for (const timer of this.timers) {
      if (timer !== undefined && (first === undefined || timer.at < first.at)) first = timer;
    }
    const plan = this.planned[0];
    if (first === undefined || plan === undefined) return first ?? plan;
    return plan.at < first.at || (plan.at === first.at && plan.order < AS_PLANNED) ? plan : first;
  }
}
