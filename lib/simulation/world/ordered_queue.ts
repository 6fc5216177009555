/**
 * The queue of an ordered run, in which the order of events counts and not their duration.
 *
 * Messages and disk accesses come first, in the order in which they began. Time stands still
 * meanwhile: it moves on when none is left, to the next timer, request or fault. So there are few
 * different moments, and two runs that differ only in the order of independent events end in the
 * same state. `explore/` searches such runs, and `event_order.ts` repeats one.
 */
import { isMoving, type Task } from "./tasks.ts";
import { copyFields } from "../../copy_fields.ts";

interface Planned {
  readonly at: number;
  /** Of two plans of one moment, the lower one comes first. */
  readonly order: number;
  readonly task: Task;
}

/** The order of all plans that are no acts of the scenario. */
const AS_PLANNED = Infinity;

/** Time moves in whole milliseconds, so that no difference of single events is left in it. */
const MOMENT_US = 1_000;

export class OrderedQueue {
  /** The time that clocks show, µs. Within one moment it does not pass. */
  moment = 0;
  /** Each event has a time of its own in the history, 1 µs after the one before. */
  private lastAt = 0;
  private moving: Task[] = [];
  /** In the order in which they come. */
  private planned: Planned[] = [];
  /** Each node's only timer, by node. */
  private timers: (Planned | undefined)[] = [];
  /** Messages and disk accesses that are taking long. */
  private late: Task[] = [];

  get size(): number {
    return this.moving.length + this.planned.length + this.late.length;
  }

  /** Whether only time is left to pass: no message is on its way and no disk is busy, except for the late ones. */
  get isQuiet(): boolean {
    return this.moving.length === 0;
  }

  get nextAt(): number | undefined {
    const at = this.moving.length > 0 ? this.moment : this.earliest()?.at;
    return at === undefined ? undefined : Math.max(at, this.lastAt + 1);
  }

  /** The next task; undefined if there is none. */
  get next(): Task | undefined {
    return this.moving[0] ?? this.earliest()?.task;
  }

  /** What is on its way, in order. */
  get inProgress(): readonly Task[] {
    return this.moving;
  }

  get delayed(): readonly Task[] {
    return this.late;
  }

  /** What will happen at a later moment, without the nodes' timers. */
  get plans(): readonly Planned[] {
    return this.planned;
  }

  push(at: number, task: Task): void {
    if (isMoving(task)) this.moving.push(task);
    else if (task.kind === "timer") {
      this.timers[task.node] = { at: this.momentFor(at), order: AS_PLANNED, task };
    } else this.pushEarly(at, AS_PLANNED, task);
  }

  /** An act of the scenario comes before everything else of its moment. */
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

  /** Drops plans that are not needed any more. */
  keep(isNeeded: (task: Task) => boolean): void {
    this.planned = this.planned.filter(({ task }) => isNeeded(task));
  }

  pop(): Task | undefined {
    const { nextAt } = this;
    if (nextAt === undefined) return undefined;
    this.lastAt = nextAt;
    const moving = this.moving.shift();
    if (moving !== undefined) return moving;
    const { at, task } = this.earliest() as Planned;
    this.moment = Math.max(this.moment, at);
    if (task.kind === "timer") this.timers[task.node] = undefined;
    else this.planned.shift();
    return task;
  }

  waiting(): Task[] {
    const timers = this.timers.flatMap((timer) => timer?.task ?? []);
    return [...this.moving, ...this.late, ...timers, ...this.planned.map(({ task }) => task)];
  }

  clone(): OrderedQueue {
    return copyFields<OrderedQueue>(this, new OrderedQueue());
  }

  // Other orders ----------------------------------------------------------------------------------

  /** The next message or disk access takes long: others come before it. */
  delay(): Task {
    const task = this.moving.shift();
    if (task === undefined) throw new Error("Only a message or a disk access can be delayed");
    this.late.push(task);
    return task;
  }

  /** The late task happens next. */
  release(task: Task): void {
    this.late.splice(this.late.indexOf(task), 1);
    this.moving.unshift(task);
  }

  /** The planned task happens next, ahead of its time. */
  bringForward(task: Task): void {
    this.planned = this.planned.filter((plan) => plan.task !== task);
    this.moving.unshift(task);
  }

  /** Replaces the next task, which is on its way; null: it is lost. */
  replaceNext(task: Task | null): void {
    this.moving.splice(0, 1, ...(task === null ? [] : [task]));
  }

  /** What happens first when time moves on: acts, then the timers of the nodes in order, then the rest. */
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
