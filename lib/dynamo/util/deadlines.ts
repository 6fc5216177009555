/**
 * Keeps all deadlines of a replica in one queue, so that the host needs only one timer. A deadline
 * is never cancelled. If its conversation has ended, the deadline has no effect, and an occasional
 * sweep removes such deadlines.
 */
import type { Micros } from "../types/ids.ts";
import { EventQueue } from "./event_queue.ts";

export class Deadlines<T> {
  private readonly queue = new EventQueue<T>();

  get size(): number {
    return this.queue.size;
  }

  get next(): Micros | undefined {
    return this.queue.nextAt;
  }

  add(at: Micros, what: T): void {
    this.queue.push(at, what);
  }

  /** Removes and returns the earliest deadline if it is at or before `now`; else undefined. */
  takeDue(now: Micros): T | undefined {
    const { nextAt } = this.queue;
    return nextAt === undefined || nextAt > now ? undefined : this.queue.pop();
  }

  /** Keeps only the deadlines that satisfy `needed`. This takes a pass over all deadlines. */
  keep(needed: (what: T) => boolean): void {
    this.queue.keep(needed);
  }
}
