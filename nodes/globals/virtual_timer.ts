/** What `setTimeout`, `setInterval` and `setImmediate` return in a run: a handle like those of Node.js. */
import type { Wait } from "../../lib/own_code/live_run.ts";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { scopeIn } from "./routing.ts";

/** Far from the numbers of real and fake timers. */
const FIRST_NUMBER = 2 ** 50;
/** For each run, the timers whose number was asked for. */
const numbered = new WeakMap<Surroundings, VirtualTimer[]>();

export class VirtualTimer {
  readonly #run: Surroundings;
  readonly #ms: number;
  /** When it is due, if that is within a millisecond; otherwise -1. */
  readonly #briefDueUs: number;
  readonly #fire: () => void;
  /** Null once it is cleared. */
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

  /** The timer that this handle or number stands for, unless it is a real one. */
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
