/**
 * Describes the exact order of a run's events, so that a run that needs a rare order can be
 * repeated and read.
 *
 * An ordered run has a default order (`ordered_queue.ts`). A *deviation* makes something else
 * happen before a named event. An event's name says what it is and how often that has happened:
 * `n1>n3 replica.put 2` is the second such call that n3 gets from n1. These names stay the same in
 * runs that differ elsewhere, so an order stays valid when the shrinker removes unrelated faults
 * and requests.
 */
import type { Fault } from "../../faults/faults.ts";
import { Dice } from "./dice.ts";
import type { OrderedQueue } from "./ordered_queue.ts";
import type { Delivery, Task } from "./tasks.ts";
import type { World } from "./world.ts";
import { copyFields } from "../../copy_fields.ts";

interface DeviationPoint {
  /**
   * The name of the event at which the deviation applies: the one that would otherwise come next.
   */
  readonly next: string;
}

export type Deviation =
  /**
   * Delays the next message or disk access until just before the event `until`, or else until
   * healing begins.
   */
  | DeviationPoint & { readonly do: "delay"; readonly until?: string }
  | DeviationPoint & { readonly do: "lose" }
  | DeviationPoint & { readonly do: "duplicate" }
  /** Begins the scenario's request or fault named `event` now, ahead of its time. */
  | DeviationPoint & { readonly do: "begin"; readonly event: string }
  /** Begins this fault now, whatever its `atMs` says. */
  | DeviationPoint & { readonly do: "fault"; readonly fault: Fault }
  /** Adds `by` to one random number that the next event draws. `index` counts its draws from 0. */
  | DeviationPoint & { readonly do: "draw"; readonly index: number; readonly by: number };

export const DEVIATION_KINDS: readonly Deviation["do"][] = [
  "delay",
  "lose",
  "duplicate",
  "begin",
  "fault",
  "draw",
];

interface Late {
  readonly task: Task;
  readonly deviation: Deviation & { readonly do: "delay" };
}

/**
 * Applies the deviations of one ordered run. Counts the events so far, so that each new event can
 * be named.
 */
export class EventOrder {
  private readonly counts = new Map<string, number>();
  private readonly toCome: Deviation[];
  private readonly late: Late[] = [];
  /** The names of events that a deviation needed, but that did not happen when they were needed. */
  private readonly missed: string[] = [];
  private change: (Deviation & { readonly do: "draw" }) | null = null;

  constructor(
    private readonly deviations: readonly Deviation[],
    private readonly nameWake: (token: number) => string,
    readonly dice: Dice = new Dice(),
  ) {
    this.toCome = [...deviations];
  }

  clone(): EventOrder {
    return copyFields<EventOrder>(this, new EventOrder(this.deviations, this.nameWake, this.dice));
  }

  /** The names of the events that deviations refer to, but that have not happened. */
  get missing(): readonly string[] {
    return [...this.toCome.map(({ next }) => next), ...this.missed, ...this.awaited];
  }

  private get awaited(): string[] {
    return this.late.flatMap(({ deviation }) => deviation.until ?? []);
  }

  /** Returns the name that the task's event gets if it happens next. */
  nameOf(world: World, task: Task): string {
    const kind = kindOf(world, task, this.nameWake);
    return `${kind} ${(this.counts.get(kind) ?? 0) + 1}`;
  }

  /**
   * Applies all deviations that are due before the next task, and then counts the task that comes
   * next.
   */
  arrange(world: World, queue: OrderedQueue): void {
    while (this.toCome.length > 0 || this.late.length > 0) {
      const { next } = queue;
      if (next === undefined) break;
      const name = this.nameOf(world, next);
      if (!this.release(queue, name) && !this.deviate(world, queue, name)) break;
    }
    const { next } = queue;
    if (next !== undefined) {
      const kind = kindOf(world, next, this.nameWake);
      this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    }
    this.dice.reset(this.change);
    this.change = null;
  }

  /** Releases all delayed tasks, so that they happen next. */
  releaseAll(queue: OrderedQueue): void {
    this.missed.push(...this.awaited);
    for (const { task } of this.late.splice(0).reverse()) queue.release(task);
  }

  /** Releases this delayed task, so that it happens next. */
  releaseNow(queue: OrderedQueue, task: Task): void {
    this.late.splice(this.late.findIndex((each) => each.task === task), 1);
    queue.release(task);
  }

  /**
   * Returns a copy of the deviations in which the delayed task arrives just before the event
   * `until`.
   */
  arrivingBefore(deviations: readonly Deviation[], task: Task, until: string): Deviation[] {
    const late = this.late.find((each) => each.task === task);
    if (late === undefined) throw new Error("The task is not late");
    // The changed deviation goes to the end of the list, because tasks that are delayed until the
    // same event arrive in the order of the list.
    const others = deviations.filter((each) => each !== late.deviation);
    return [...others, { ...late.deviation, until }];
  }

  private release(queue: OrderedQueue, next: string): boolean {
    const due = this.late.findIndex(({ deviation }) => deviation.until === next);
    if (due < 0) return false;
    for (const { task } of this.late.splice(due, 1)) queue.release(task);
    return true;
  }

  private deviate(world: World, queue: OrderedQueue, next: string): boolean {
    const index = this.toCome.findIndex((deviation) => deviation.next === next);
    if (index < 0) return false;
    for (const deviation of this.toCome.splice(index, 1)) this.apply(world, queue, deviation);
    return true;
  }

  /** Carries out a deviation whose event is the next one. */
  apply(world: World, queue: OrderedQueue, deviation: Deviation): void {
    switch (deviation.do) {
      case "delay":
        this.late.push({ task: queue.delay(), deviation });
        // Tasks that are delayed until the same event must arrive in the order of their deviations.
        this.late.sort((a, b) =>
          this.deviations.indexOf(a.deviation) - this.deviations.indexOf(b.deviation)
        );
        break;
      case "lose":
        queue.replaceNext(null);
        break;
      case "duplicate":
        queue.replaceNext({ ...queue.next as Delivery, copyAfterUs: 0 });
        break;
      case "begin": {
        const plan = queue.plans.find(({ task }) => this.nameOf(world, task) === deviation.event);
        if (plan === undefined) this.missed.push(deviation.event);
        else queue.bringForward(plan.task);
        break;
      }
      case "fault":
        world.inject(deviation.fault);
        break;
      case "draw":
        this.change = deviation;
        break;
    }
  }
}

/** True if the task is a call between nodes or its reply, and so can be lost or duplicated. */
export function isCallOrReply(task: Task): task is Delivery {
  return task.kind === "delivery" && task.event.kind !== "client";
}

function kindOf(world: World, task: Task, nameWake: (token: number) => string): string {
  switch (task.kind) {
    case "delivery":
    case "arrival": {
      const { event } = task;
      const { id } = world.machine(task.node);
      switch (event.kind) {
        case "client": {
          const key = "key" in event.request ? event.request.key : "*";
          return `client>${id} ${event.request.method} ${key}`;
        }
        case "peer":
          return `${event.from}>${id} ${event.request.method}`;
        case "reply":
          return `reply>${id} ${event.reply.status}`;
        default:
          return `${event.kind}>${id}`;
      }
    }
    case "answer":
      return `answer>client ${task.outcome.kind}`;
    case "disk":
      return `${world.machine(task.node).id} disk ${task.operation.request.kind}`;
    case "timer":
      return `${world.machine(task.node).id} timer`;
    case "wake":
      return nameWake(task.token);
    case "request":
      return `request ${task.index}`;
    case "fault":
    case "backup":
      return `${task.kind} ${task.fault.kind}`;
    case "renew-disk":
      return `${world.machine(task.node).id} gets an empty disk`;
    case "reboot":
      return `${world.machine(task.node).id} starts again`;
    case "lift":
      return `end of fault ${task.act}`;
    case "order":
      return `order ${task.order}`;
  }
}
