/**
 * The handle that `setTimeout`, `setInterval` and `setImmediate` return inside a run. It has the
 * methods of a Node.js timer.
 */
import type { Wait } from "../../lib/own_code/live_run.ts";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { scopeIn } from "./routing.ts";

/** The first numeric id of a virtual timer, far above the ids of real and fake timers. */
const FIRST_NUMBER = 2 ** 50;
/** For each sandbox, the timers that were converted to a numeric id, in the order of those ids. */
const numbered = new WeakMap<Sandbox, VirtualTimer[]>();

export class VirtualTimer {
  readonly #sandbox: Sandbox;
  readonly #ms: number;
  /** The time at which this timer is due if it is a one-shot timer of 1 ms. Otherwise -1. */
  readonly #resetDueUs: number;
  readonly #fire: () => void;
  /** The timer's entry in the run's queue. Null once the timer has been cleared. */
  #wait: Wait | null;
  #hasRef = true;
  #number: number | undefined;

  constructor(sandbox: Sandbox, ms: number, callback: () => void, repeats = false) {
    this.#sandbox = sandbox;
    this.#ms = ms;
    this.#resetDueUs = !repeats && ms === 1 ? sandbox.readClockUs() + 1_000 : -1;
    const scope = scopeIn(sandbox);
    this.#fire = () => {
      if (repeats) this.refresh();
      scope(callback);
    };
    this.#wait = sandbox.after(ms, this.#fire);
  }

  /** Returns the virtual timer for a handle or a numeric id, or undefined for a real timer. */
  static of(handle: unknown, sandbox: Sandbox | undefined): VirtualTimer | undefined {
    if (handle instanceof VirtualTimer) return handle;
    if (sandbox === undefined || typeof handle === "object") return undefined;
    return numbered.get(sandbox)?.[Number(handle) - FIRST_NUMBER];
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  ref(): this {
    this.#hasRef = true;
    this.#wait?.keepAlive(true);
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    this.#wait?.keepAlive(false);
    const { main } = this.#sandbox;
    main.resetTimersDueUs = Math.max(main.resetTimersDueUs, this.#resetDueUs);
    return this;
  }

  refresh(): this {
    if (this.#wait === null || this.#sandbox.isOver) return this;
    this.#wait.cancel();
    this.#wait = this.#sandbox.after(this.#ms, this.#fire);
    this.#wait.keepAlive(this.#hasRef);
    return this;
  }

  close(): this {
    this.#wait?.cancel();
    this.#wait = null;
    return this;
  }

  [Symbol.toPrimitive](): number {
    const timers = numbered.get(this.#sandbox) ?? [];
    numbered.set(this.#sandbox, timers);
    if (this.#number === undefined) {
      this.#number = FIRST_NUMBER + timers.length;
      timers.push(this);
    }
    return this.#number;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
