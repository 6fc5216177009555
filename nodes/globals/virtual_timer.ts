/**
 * The handle that `setTimeout`, `setInterval` and `setImmediate` return inside a run. It has the
 * methods of a Node.js timer.
 */
import type { Wait } from "../../lib/own_code/live_run.ts";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { scopeIn } from "./routing.ts";

/** The first numeric id of a virtual timer, far above the ids of real and fake timers. */
const FIRST_NUMBER = 2 ** 50;
/** For each sandbox, the timers that were converted to a numeric id, in the order of those ids. */
const numbered = new WeakMap<Surroundings, VirtualTimer[]>();

export class VirtualTimer {
  readonly #run: Surroundings;
  readonly #ms: number;
  /** The time at which this timer is due if it is a one-shot timer of 1 ms. Otherwise -1. */
  readonly #briefDueUs: number;
  readonly #fire: () => void;
  /** The timer's entry in the run's queue. Null once the timer has been cleared. */
  #wait: Wait | null;
  #hasRef = true;
  #number: number | undefined;

  constructor(run: Surroundings, ms: number, act: () => void, repeats = false) {
    this.#run = run;
    this.#ms = ms;
    this.#briefDueUs = !repeats && ms === 1 ? run.readClockUs() + 1_000 : -1;
    const scope = scopeIn(run);
    this.#fire = () => {
      if (repeats) this.refresh();
      scope(act);
    };
    this.#wait = run.after(ms, this.#fire);
  }

  /** Returns the virtual timer for a handle or a numeric id, or undefined for a real timer. */
  static of(handle: unknown, run: Surroundings | undefined): VirtualTimer | undefined {
    if (handle instanceof VirtualTimer) return handle;
    if (run === undefined || typeof handle === "object") return undefined;
    return numbered.get(run)?.[Number(handle) - FIRST_NUMBER];
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  ref(): this {
    this.#wait?.keep(this.#hasRef = true);
    return this;
  }

  unref(): this {
    this.#wait?.keep(this.#hasRef = false);
    const { main } = this.#run;
    main.tidiedAtUs = Math.max(main.tidiedAtUs, this.#briefDueUs);
    return this;
  }

  refresh(): this {
    if (this.#wait === null || this.#run.isOver) return this;
    this.#wait.cancel();
    this.#wait = this.#run.after(this.#ms, this.#fire);
    this.#wait.keep(this.#hasRef);
    return this;
  }

  close(): this {
    this.#wait?.cancel();
    this.#wait = null;
    return this;
  }

  [Symbol.toPrimitive](): number {
    const timers = numbered.get(this.#run) ?? [];
    numbered.set(this.#run, timers);
    return this.#number ??= FIRST_NUMBER + timers.push(this) - 1;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
