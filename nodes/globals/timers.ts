/**
 * Runs timers in virtual time inside a run: the global timers, those of `node:timers` and
 * `node:timers/promises`, and `AbortSignal.timeout`.
 */
import { promisify } from "node:util";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { promises, timers } from "./builtins.ts";
import { warnOfOverflow } from "./early_readings.ts";
import { liveRun, type Real, routed, wrap } from "./routing.ts";
import { undiciTimer } from "./sockets/undici.ts";
import { VirtualTimer } from "./virtual_timer.ts";

interface TimerOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

/**
 * The virtual time that `setImmediate` takes. At 0, a loop that yields until a deadline would hang.
 */
const IMMEDIATE_MS = 0.05;

/** Returns a timer's delay as Node.js reads it: whole milliseconds, and 1 if out of range. */
function delayOf(run: Surroundings, given: unknown): number {
  const ms = Math.trunc(Number(given));
  if (ms >= 2 ** 31 && ms < Infinity) warnOfOverflow(run, ms);
  return ms >= 1 && ms < 2 ** 31 ? ms : 1;
}

function timer(
  run: Surroundings,
  ms: number,
  act: unknown,
  args: unknown[],
  repeats = false,
): VirtualTimer {
  if (typeof act !== "function") throw new TypeError("A timer's callback must be a function");
  const started: VirtualTimer = new VirtualTimer(run, ms, () => act.apply(started, args), repeats);
  return started;
}

function pause(
  run: Surroundings,
  ms: number,
  value: unknown,
  options: TimerOptions = {},
): Promise<unknown> {
  const { signal, ref = true } = options;
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      started.close();
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const started = new VirtualTimer(run, ms, () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    if (!ref) started.unref();
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

async function* ticks(
  run: Surroundings,
  ms: number,
  value: unknown,
  options?: TimerOptions,
): AsyncGenerator {
  for (let dueMs = run.readClockUs() / 1_000 + ms;; dueMs += ms) {
    yield await pause(run, dueMs - run.readClockUs() / 1_000, value, options);
  }
}

/** Makes `util.promisify` of a timer function return the wrapped promise form, not the real one. */
function promisified(name: "setTimeout" | "setImmediate"): ProxyHandler<Real> {
  return { get: (real, key) => key === promisify.custom ? promises[name] : Reflect.get(real, key) };
}

/**
 * Wraps the functions that clear timers. A virtual timer can be cleared even from outside its run.
 */
const CLEAR: ProxyHandler<Real> = {
  apply(real, self, args) {
    const virtual = VirtualTimer.of(args[0], liveRun());
    return virtual === undefined ? Reflect.apply(real, self, args) : void virtual.close();
  },
};

const TIMEOUT = routed((run, [act, ms, ...args]: unknown[]) =>
  timer(run, delayOf(run, ms), act, args)
);

const WITH_CALLBACKS = Object.entries<ProxyHandler<Real>>({
  setTimeout: {
    apply: (real, self, args) => undiciTimer(args) ?? TIMEOUT.apply?.(real, self, args),
    ...promisified("setTimeout"),
  },
  setImmediate: {
    ...routed((run, [act, ...args]: unknown[]) => timer(run, IMMEDIATE_MS, act, args)),
    ...promisified("setImmediate"),
  },
  setInterval: routed((run, [act, ms, ...args]: unknown[]) =>
    timer(run, delayOf(run, ms), act, args, true)
  ),
  clearTimeout: CLEAR,
  clearImmediate: CLEAR,
  clearInterval: CLEAR,
});

type Paused = [ms: unknown, value: unknown, options?: TimerOptions];

const WITH_PROMISES = Object.entries({
  setTimeout: routed((run, [ms, ...rest]: Paused) => pause(run, delayOf(run, ms), ...rest)),
  setInterval: routed((run, [ms, ...rest]: Paused) => ticks(run, delayOf(run, ms), ...rest)),
  setImmediate: routed((run, args: [unknown, TimerOptions?]) =>
    pause(run, IMMEDIATE_MS, args[0], args[1])
  ),
});
const WAIT = routed((run, [ms, options]: [unknown, TimerOptions?]) =>
  pause(run, delayOf(run, ms), undefined, options)
);
const YIELD = routed((run) => pause(run, IMMEDIATE_MS, undefined));

const SIGNAL = routed((run, [ms]: [number], real) => {
  if (!Number.isSafeInteger(ms) || ms < 0) return real(ms);
  const controller = new AbortController();
  const reason = () => new DOMException("The operation was aborted due to timeout", "TimeoutError");
  new VirtualTimer(run, Math.max(1, ms), () => controller.abort(reason())).unref();
  return controller.signal;
});

/**
 * Queues a microtask with a promise. Some fake timers would hold the microtask back, and if a
 * native microtask throws, Node.js forgets which run it belonged to.
 */
const MICROTASK = routed((run, [act, ...args]: [Real, ...unknown[]]) => {
  Promise.resolve().then(() => void act(...args)).catch((error) => {
    if (!run.fail(error)) throw error;
  });
});

export function routeTimers(): void {
  const { process } = globalThis;
  for (const [name, handler] of WITH_CALLBACKS) {
    wrap(globalThis, name, handler);
    wrap(timers, name, handler);
  }
  for (const [name, handler] of WITH_PROMISES) wrap(promises, name, handler);
  wrap(promises.scheduler, "wait", WAIT);
  wrap(promises.scheduler, "yield", YIELD);
  wrap(AbortSignal, "timeout", SIGNAL);
  wrap(globalThis, "queueMicrotask", MICROTASK);
  if ("clock" in process.nextTick) wrap(process, "nextTick", MICROTASK);
}
